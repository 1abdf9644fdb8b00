package import APITypes
import Access
import Basics
import HTTPServer
import JSON
import Jute
import Monitoring
import Node
import NodeCore
import PeerTransport
package import Pipeline
import Replica
import Routes
import Synchronization
import Zab
import ZnodeTree

/// `/v1/cluster` and `/v1/node`.
package struct ClusterResource: Sendable {
    let node: any NodeInterface
    package let watch: ClusterStateProvider
    let members: ClusterMonitor
    let metrics: RequestMetrics
    let authenticator: Authenticator

    /// `GET /v1/cluster`. It also works without a quorum. A client that wants to wait gets the
    /// answer when something changes.
    package func readCluster(_ call: Call) throws(Problem) -> Reply {
        if AcceptHeader(call.headers).listsExplicitly("text/event-stream") {
            return .now(call.streamed(try ClusterStream.open(self, call), "text/event-stream"))
        }
        let condition = try ReadCondition(headers: call.headers)
        let plan = LongPoll.Plan(kind: ClusterStateProvider.clusterWaits, interests: []) {
            trigger throws(Problem) in
            trigger.resultIfModified(try self.clusterResponse(condition, call))
        }
        return try .answerOrWait(call, plan)
    }

    /// `GET /v1/cluster/timeline`.
    package func readTimeline(_ call: Call) throws(Problem) -> Reply {
        let isMember = call.credentials.areOfMember
        let since = try time("since", call) ?? (isMember ? 0 : nil)
        let until = try time("until", call)
        return .queue(.reading) { () throws(Problem) in
            .now(
                call.json(zxid: node.servedZxid) {
                    watch.past.timeline.write(
                        to: &$0, now: node.wallClock, since: since, until: until,
                        detail: isMember ? .whole : .reduced)
                })
        }
    }

    private func time(_ name: String, _ call: Call) throws(Problem) -> Int64? {
        switch try call.query.zxidOrTime(name, now: node.wallClock) {
        case nil: return nil
        case .milliseconds(let time): return time
        case .zxid:
            throw Problem(
                .badParameter, "The parameter \(name) must be a time or an age, such as 1d.")
        }
    }

    private func clusterResponse(
        _ condition: ReadCondition, _ call: Call
    ) throws(Problem) -> HTTPResponse {
        let state = call.wait == nil ? watch.clusterState() : watch.recentClusterState()
        let zxid = state.view.zxid
        let body = state.body(forAdministrator: call.credentials.role == .admin)
        if let known = try call.notModifiedResponse(body.tag, condition, zxid: zxid) {
            return known
        }
        return call.response(zxid: zxid, tag: body.tag, body.json + "\n".utf8)
    }
}

extension ClusterResource {
    /// `GET /v1/node`: the state of this node. Other members read it too, see `PeerReport`.
    package func readNode(_ call: Call) -> Reply {
        let status = node.status
        let disk = DiskSpace(of: call.context.options.cluster.dataDirectory)
        let (zxid, znodes, dataBytes) = node.served.read { tree in
            (tree.lastApplied, tree.nodeCount, tree.dataBytes)
        }
        return .now(
            call.json(zxid: zxid, reserving: 1_536) { json in
                json.member("id", status.id)
                json.member("role", status.role.rawValue)
                json.member("phase", status.protocolStatus.phase.rawValue)
                json.member("leader", status.protocolStatus.leader)
                json.member("synchronized", status.isSynchronized)
                json.member("serving", status.hasServed)
                let replication = members.replication
                json.member("lagMs", replication.lag.milliseconds)
                json.member("behind", replication.isLeftBehind)
                json.member("epoch", status.protocolStatus.epoch)
                json.member("acceptedEpoch", status.acceptedEpoch)
                json.member("currentEpoch", status.currentEpoch)
                json.member("configVersion", status.membership.version.rawValue)
                json.member("zxid", zxid)
                json.member("logged", status.logged)
                json.member("durable", status.durable)
                let server = call.context.serverStatistics
                json.object("queues") { json in
                    json.member("writesPending", status.pendingWrites)
                    json.member("writesParked", status.parkedWrites)
                    json.member("requestsWaiting", server?.waiting)
                    json.member("connections", server?.connections)
                }
                json.objects("learners", elements: status.learners) { json, learner in
                    json.member("id", learner.id)
                    json.member("acknowledged", learner.acknowledged)
                    json.member("active", learner.isActive)
                }
                json.member("sessions", status.sessions)
                json.member("znodes", znodes)
                json.member("dataBytes", dataBytes)
                json.member("history", members.historyReport)
                json.member("ensemble", node.served.lineage?.name)
                var setUp = call.context.setUp
                // Only administrators and members get the digests. A client that knows all values
                // except a secret one could use a digest to find the secret value.
                if call.credentials.role == .admin || call.credentials.isMember {
                    json.object("digests") { json in
                        for (zxid, digest) in node.digests.sorted(by: { $0.key < $1.key }) {
                            json.key(text: "\(zxid)")
                            json.string("\(Zxid(rawValue: Int64(bitPattern: digest)))")
                        }
                    }
                } else {
                    setUp.tokensDigest = nil
                    setUp.clientNotices = []
                }
                json.member("setUp", setUp)
                json.member("disk", disk)
                json.member("traffic", metrics.traffic)
                json.member("process", ifPresent: watch.meter.usage)
                json.member("alarms", members.alarms(status, disk).map(\.rawValue))
                json.member("wouldLose", ifPresent: node.recovery.report.map(PendingLoss.init))
                members.writeHealth(to: &json)
                json.member("time", WallClock.now.milliseconds)
                json.member("version", call.context.options.version)
                json.object("libraries") { json in
                    for library in call.context.options.libraryVersions {
                        json.key(text: library.name)
                        json.string(library.version)
                    }
                }
                json.member("startedAt", node.startedAt)
                json.member("uptimeMs", (.now - call.context.startedAt).milliseconds)
            })
    }
}

/// Sends the state of the cluster as Server-Sent Events: one event at every change, and one event
/// every second. A dashboard needs only this connection.
final class ClusterStream: Sendable {
    private struct State {
        var wait: WaitService.ID?
        var isDrained = false
        var tag: EntityTag?
        var isOver = false
    }

    private static let interval = Duration.seconds(1)

    private let cluster: ClusterResource
    private let credentials: Credentials
    private let stream: HTTPBodyStream
    /// Keeps the client's session alive.
    private let use: SessionUse?
    private let state = Mutex(State())

    private init(_ cluster: ClusterResource, _ call: Call) {
        let stream = HTTPBodyStream()
        self.cluster = cluster
        self.stream = stream
        credentials = call.credentials
        use = cluster.node.sessionUses.begin(call.session, silence: { stream.peerSilence })
    }

    /// Opens a stream.
    ///
    /// - Throws: `busy` if too many requests are waiting.
    static func open(_ cluster: ClusterResource, _ call: Call) throws(Problem) -> HTTPBodyStream {
        let opened = ClusterStream(cluster, call)
        let id = try cluster.node.beginWait(
            call, kind: ClusterStateProvider.clusterWaits, interests: [], for: interval,
            signal: opened.handleSignal)
        opened.begin(id)
        return opened.stream
    }

    private func begin(_ id: WaitService.ID) {
        state.withLock { $0.wait = id }
        stream.onClosed { self.end() }
        stream.onStopping {
            var message: [UInt8] = []
            message.append(event: "bye", data: Array("{}".utf8))
            self.stream.write(message, flush: false)
            self.end()
        }
        stream.onDrained {
            self.state.withLock { state in
                state.isDrained = true
                if state.tag == nil {
                    self.send(self.body(of: self.cluster.watch.clusterState()), &state)
                }
            }
        }
    }

    private func end() {
        state.withLock { state in
            state.isOver = true
            if let wait = state.wait { cluster.node.waits.end(wait) }
        }
    }

    private func handleSignal(_ signal: WaitService.Signal) {
        guard cluster.authenticator.isCurrent(credentials) else {
            stream.finish(flush: false)
            return end()
        }
        state.withLock { state in
            guard !state.isOver, let wait = state.wait else { return }
            // If the client has not received the last state yet, send nothing now. The next signal
            // comes after one second at the latest, and then this method sends the newest state.
            if state.isDrained {
                let cluster = body(of: self.cluster.watch.recentClusterState())
                if signal.isLast || cluster.tag != state.tag { send(cluster, &state) }
            }
            if signal.isLast { cluster.node.waits.resetDeadline(wait, by: ClusterStream.interval) }
        }
    }

    private func body(of cluster: ClusterState) -> ClusterState.Body {
        cluster.body(forAdministrator: credentials.role == .admin)
    }

    private func send(_ cluster: ClusterState.Body, _ state: inout State) {
        state.tag = cluster.tag
        state.isDrained = false
        var message: [UInt8] = []
        message.append(event: "cluster", data: cluster.json)
        stream.write(message, flush: false)
    }
}

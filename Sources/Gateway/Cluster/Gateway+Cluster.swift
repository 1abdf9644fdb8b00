import HTTPServer
import JSON
import Jute
import Node
import PeerTransport
import Replica
import Storage
import Synchronization
import Zab
import ZnodeTree

extension Gateway {
    /// The name in `/v1/watchers` for requests that wait for a change of the cluster.
    static let clusterWaits = "cluster"

    /// `GET /v1/cluster`. It also works without a quorum. A client that wants to wait gets the
    /// answer when something changes.
    func readCluster(_ call: Call) throws(Problem) -> HTTPResponse? {
        if Accept(call.headers).names("text/event-stream") {
            return streamed(try ClusterStream.open(self, call), "text/event-stream", call)
        }
        let condition = try ReadCondition(headers: call.headers)
        return try hold(call, Gateway.clusterWaits, []) { occasion throws(Problem) in
            occasion.ifNew(try self.cluster(condition, call))
        }
    }

    private func cluster(
        _ condition: ReadCondition, _ call: Call
    ) throws(Problem) -> HTTPResponse {
        let state = call.wait == nil ? clusterState() : recentClusterState()
        let zxid = state.view.zxid
        if let known = try known(state.tag, condition, call, zxid: zxid) { return known }
        return response(call, zxid: zxid, tag: state.tag, state.json + "\n".utf8)
    }

    /// The state of the cluster now.
    func clusterState() -> ClusterState {
        let time = ContinuousClock.now
        let view = clusterView()
        let state = ClusterState(view: view, tag: view.tag, json: view.json, time: time)
        lastClusterState.withLock { last in
            if last.map({ $0.time < time }) ?? true { last = state }
        }
        return state
    }

    /// A state of the cluster that is at most `age` old. This method is for requests and streams
    /// that wait for a change. Thousands of them can need a state at the same time, and it takes
    /// long to make a new state.
    ///
    /// The state always contains the change that woke the request, because `watchCluster` stores
    /// the new state before it wakes the requests. The state is never older than a state that a
    /// client has already received.
    func recentClusterState(within age: Duration = .milliseconds(100)) -> ClusterState {
        if let last = lastClusterState.withLock({ $0 }), ContinuousClock.now - last.time < age {
            return last
        }
        return clusterState()
    }

    private func clusterView() -> ClusterView {
        let status = node.status
        let (zxid, announcements, znodes) = node.served.read { tree in
            (tree.lastApplied, self.members.announcements(in: tree), tree.nodeCount)
        }
        let reports = members.datedReports
        let detector = members.watch.detector
        let now = ContinuousClock.now
        let longestSilence = min(options.cluster.quorumPatience, .seconds(4))
        // A removed member is shown while it runs. Its announcement stays a little longer.
        let announced = announcements.keys.filter {
            !status.allowsChanges || detector.health(of: $0).isUp
        }
        let ids = Set(announced).union(status.otherMembers).union([status.id])
        let disk = DiskSpace(of: options.cluster.dataDirectory)
        let ownAlarms = self.members.alarms(status, disk).map(\.rawValue)
        let members = ids.sorted().map { id in
            let entry = status.membership[id]
            var member = ClusterMember(
                id: id, isVoter: status.quorum.voters.contains(id))
            member.isRemoved = status.allowsChanges && entry == nil
            member.quorumAddress = entry?.quorumAddress.description
            member.electionAddress = entry?.electionAddress.description
            member.httpAddress = announcements[id].map { self.members.reachable($0.http, id) }
            member.url =
                announcements[id].map { self.members.url(of: id, $0) } ?? gate.lastURL(of: member)
            member.version = announcements[id]?.version
            if id == status.id {
                member.role = status.role.rawValue
                member.phase = status.protocolStatus.phase.rawValue
                member.zxid = zxid
                member.lastContactMs = 0
                member.version = options.version
                member.alarms = ownAlarms
                member.disk = disk
                member.traffic = metrics.traffic
                member.isUp = true
            } else {
                if let dated = reports[id] {
                    // The last report of a leader that was given up would show it as the leader.
                    let isOutdated =
                        status.silentLeaders[id].map {
                            ContinuousClock.Instant(nodeTime: $0) >= dated.receivedAt
                        } == true
                    member.fill(
                        from: dated.report, age: now - dated.receivedAt,
                        longestSilence: isOutdated ? .zero : longestSilence)
                }
                member.fill(from: status)
                member.fill(from: detector.health(of: id), now: now)
            }
            return member
        }
        let leader =
            status.isSynchronized
            ? status.protocolStatus.leader ?? (status.role == .leading ? status.id : nil)
            : members.first { $0.role == "leader" && $0.phase == "broadcast" }?.id
        let alarms = Set(members.flatMap(\.alarms)).sorted()
        let name = node.served.lineage?.name
        return ClusterView(
            id: options.clusterID ?? name, name: name, epoch: status.protocolStatus.epoch,
            leader: leader, zxid: zxid, members: members, quorum: status.quorum,
            alarms: alarms, historyFloor: node.history.floor, recovery: recoveryView(),
            znodes: znodes, sessions: status.sessions)
    }

    /// Starts the periodic checks of the cluster and of the file `flags/force_recovery`.
    package func start() {
        tasks.start(pause: .milliseconds(200), of: self) { $0.watchCluster() }
        tasks.start(pause: .seconds(1), of: self) {
            $0.metrics.endInterval(waiting: $0.node.waits.count)
        }
        tasks.start(pause: Self.confirmationInterval, of: self) { $0.keepAgeLow() }
        members.start()
    }

    package func stop() async {
        await tasks.stop()
        await members.stop()
        audit.flush()
    }

    /// Checks whether the state of the cluster has changed. If so, wakes the requests that wait for
    /// such a change. The node calls this method regularly, because the sources of the state do not
    /// report changes.
    private func watchCluster() {
        members.updateHealth()
        let state = clusterState()
        gate.note(members: state.view.members)
        gate.note(hosts: node.status.membership.servers.map(\.host))
        let full = state.view.members.filter { $0.alarms.contains(Alarm.noSpace.rawValue) }
        node.note(full: Set(full.map(\.id)))
        let last = watchedClusterTag.withLock { exchange(&$0, with: state.tag) }
        if last != state.tag { node.waits.recheck(Self.clusterWaits) }
    }
}

extension Gateway {
    /// `GET /v1/node`: the state of this node. Other members read it too, see `PeerReport`.
    func readNode(_ call: Call) -> HTTPResponse {
        let status = node.status
        let disk = DiskSpace(of: options.cluster.dataDirectory)
        let (zxid, znodes, dataBytes) = node.served.read { tree in
            (tree.lastApplied, tree.nodeCount, tree.dataBytes)
        }
        return json(call, zxid: zxid, reserving: 1_536) { json in
            json.member("id", status.id)
            json.member("role", status.role.rawValue)
            json.member("phase", status.protocolStatus.phase.rawValue)
            json.member("leader", status.protocolStatus.leader)
            json.member("synchronized", status.isSynchronized)
            json.member("serving", status.hasServed)
            json.member("epoch", status.protocolStatus.epoch)
            json.member("acceptedEpoch", status.acceptedEpoch)
            json.member("currentEpoch", status.currentEpoch)
            json.member("configVersion", status.membership.version.rawValue)
            json.member("zxid", zxid)
            json.member("logged", status.logged)
            json.member("durable", status.durable)
            let server = serverStatistics
            json.object("queues") { json in
                json.member("writesPending", status.pendingWrites)
                json.member("writesParked", status.parkedWrites)
                json.member("requestsWaiting", server?.waiting)
                json.member("connections", server?.connections)
            }
            json.objects("learners", status.learners) { json, learner in
                json.member("id", learner.id)
                json.member("acknowledged", learner.acknowledged)
                json.member("active", learner.isActive)
            }
            json.member("sessions", status.sessions)
            json.member("znodes", znodes)
            json.member("dataBytes", dataBytes)
            json.object("history") { json in
                json.member("oldest", node.history.floor)
            }
            // Only administrators and members get the digests. A client that knows all values
            // except a secret one could use a digest to find the secret value.
            if call.credentials.role == .admin || call.credentials.isMember {
                json.object("digests") { json in
                    for (zxid, digest) in node.digests.sorted(by: { $0.key < $1.key }) {
                        json.key(text: "\(zxid)")
                        json.string("\(Zxid(rawValue: Int64(bitPattern: digest)))")
                    }
                }
            }
            json.member("disk", disk)
            json.member("traffic", metrics.traffic)
            json.member("alarms", members.alarms(status, disk).map(\.rawValue))
            members.writeHealth(to: &json)
            json.member("time", WallClock.now.milliseconds)
            json.member("version", options.version)
            json.object("libraries") { json in
                for library in options.libraryVersions {
                    json.key(text: library.name)
                    json.string(library.version)
                }
            }
            json.member("startedAt", node.startedAt)
            json.member("uptimeMs", (.now - startedAt).milliseconds)
        }
    }
}

extension DiskSpace: JSONWritable {
    func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("totalBytes", totalBytes)
            json.member("freeBytes", freeBytes)
        }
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

    private let gateway: Gateway
    private let credentials: Credentials
    private let stream: HTTPBodyStream
    /// Keeps the client's session alive.
    private let use: SessionUse?
    private let state = Mutex(State())

    private init(_ gateway: Gateway, _ call: Call) {
        let stream = HTTPBodyStream()
        self.gateway = gateway
        self.stream = stream
        credentials = call.credentials
        use = gateway.node.sessionUses.begin(call.session, silence: { stream.peerSilence })
    }

    /// Opens a stream.
    ///
    /// - Throws: `busy` if too many requests are waiting.
    static func open(_ gateway: Gateway, _ call: Call) throws(Problem) -> HTTPBodyStream {
        let opened = ClusterStream(gateway, call)
        let id = try gateway.beginWait(call, Gateway.clusterWaits, [], for: interval, opened.take)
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
                if state.tag == nil { self.send(self.gateway.clusterState(), &state) }
            }
        }
    }

    private func end() {
        state.withLock { state in
            state.isOver = true
            if let wait = state.wait { gateway.node.waits.end(wait) }
        }
    }

    private func take(_ signal: WaitService.Signal) {
        guard gateway.authenticator.isCurrent(credentials) else {
            stream.finish(flush: false)
            return end()
        }
        state.withLock { state in
            guard !state.isOver, let wait = state.wait else { return }
            // If the client has not received the last state yet, send nothing now. The next signal
            // comes after one second at the latest, and then this method sends the newest state.
            if state.isDrained {
                let cluster = gateway.recentClusterState()
                if signal.isLast || cluster.tag != state.tag { send(cluster, &state) }
            }
            if signal.isLast { gateway.node.waits.postpone(wait, by: ClusterStream.interval) }
        }
    }

    private func send(_ cluster: ClusterState, _ state: inout State) {
        state.tag = cluster.tag
        state.isDrained = false
        var message: [UInt8] = []
        message.append(event: "cluster", data: cluster.json)
        stream.write(message, flush: false)
    }
}

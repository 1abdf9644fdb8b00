import APITypes
import Basics
import History
import Jute
import Monitoring
package import Node
import NodeCore
import Pipeline
import Replica
import Synchronization
import Zab
import ZnodeTree

/// This node's view of all members.
package final class ClusterStateProvider: Sendable {
    private let node: any NodeInterface
    private let context: GatewayContext
    private let options: GatewayOptions
    private let members: ClusterMonitor
    private let gate: OriginCheck
    private let metrics: RequestMetrics
    package let meter: ProcessMeter
    package let past: TimelineKeeper
    private let keyRetention: Mutex<KeyRetention> = Mutex(KeyRetention())
    /// The newest result of `clusterState`, for `recentClusterState`.
    private let lastClusterState = Mutex<ClusterState?>(nil)
    /// The entity tag of the cluster's state at the last call of `checkForClusterChange`.
    private let watchedClusterTag = Mutex<EntityTag?>(nil)

    /// The name in `/v1/watchers` for requests that wait for a change of the cluster.
    static let clusterWaits = "cluster"

    init(
        context: GatewayContext, members: ClusterMonitor, gate: OriginCheck,
        metrics: RequestMetrics,
        past: TimelineKeeper
    ) {
        self.context = context
        node = context.node
        options = context.options
        self.members = members
        self.gate = gate
        self.metrics = metrics
        self.past = past
        meter = ProcessMeter(context.node, members, startedAt: context.startedAt)
    }

    /// The state of the cluster now.
    func clusterState() -> ClusterState {
        let time = ContinuousClock.now
        let view = clusterView()
        let state = ClusterState(view, time: time)
        lastClusterState.withLock { last in
            if last.map({ $0.time < time }) ?? true { last = state }
        }
        return state
    }

    /// A state of the cluster that is at most `age` old. This method is for requests and streams
    /// that wait for a change. Thousands of them can need a state at the same time, and it takes
    /// long to make a new state.
    ///
    /// The state always contains the change that woke the request, because `checkForClusterChange`
    /// stores the new state before it wakes the requests. The state is never older than a state
    /// that a client has already received.
    func recentClusterState(within age: Duration = .milliseconds(100)) -> ClusterState {
        if let last = lastClusterState.withLock({ $0 }), ContinuousClock.now - last.time < age {
            return last
        }
        return clusterState()
    }

    private func clusterView() -> ClusterView {
        let status = node.status
        let (zxid, announcements, znodes) = node.served.read { tree in
            (tree.lastApplied, self.members.announcements(in: tree), tree.clientZnodeCount)
        }
        let reports = members.datedReports
        let detector = members.watch.detector
        let now = ContinuousClock.now
        let maxSilence = min(options.cluster.quorumTimeout, .seconds(4))
        // A removed member is shown while it runs. Its announcement stays a little longer.
        let announced = announcements.keys.filter {
            !status.allowsChanges || detector.health(of: $0).isUp
        }
        let ids = Set(announced).union(status.otherMembers).union([status.id])
        let disk = DiskSpace(of: options.cluster.dataDirectory)
        let ownAlarms = self.members.alarms(status, disk).map(\.rawValue)
        let name = node.served.lineage?.name
        let withoutHTTP = self.members.withoutHTTP
        let members = ids.sorted().map { id in
            let entry = status.membership[id]
            var member = ClusterMember(
                id: id, isVoter: status.quorum.voters.contains(id))
            member.isRemoved = status.allowsChanges && entry == nil
            member.quorumAddress = entry?.quorumAddress.description
            member.electionAddress = entry?.electionAddress.description
            member.httpAddress = announcements[id].map {
                self.members.reachableAddress($0.http, id)
            }
            member.url =
                announcements[id].map { self.members.url(of: id, $0) } ?? gate.lastURL(of: member)
            member.version = announcements[id]?.version
            if id == status.id {
                member.role = status.role.rawValue
                member.phase = status.protocolStatus.phase.rawValue
                member.zxid = zxid
                let replication = self.members.replication
                member.lagMs = replication.lag.milliseconds
                member.isLeftBehind = replication.isLeftBehind
                member.unheard = Set(
                    status.otherMembers.filter { detector.health(of: $0).failure != nil })
                member.lastContactMs = 0
                member.version = options.version
                member.alarms = ownAlarms
                member.disk = disk
                member.traffic = metrics.traffic
                member.process = meter.usage
                member.wouldLose = context.node.recovery.report.map(PendingLoss.init)
                member.setUp = context.setUp
                member.history = self.members.historyReport
                member.webURLs = member.setUp?.webURLs ?? []
                member.isUp = true
            } else {
                if let dated = reports[id] {
                    // The last report of a leader that was given up would show it as the leader.
                    let isOutdated =
                        status.silentLeaders[id].map {
                            ContinuousClock.Instant(nodeTime: $0) >= dated.receivedAt
                        } == true
                    // The report can be a poll older than the last packet. It stays valid until
                    // the detector can call its member silent.
                    member.fill(
                        from: dated.report, age: now - dated.receivedAt,
                        maxSilence: isOutdated ? .zero : maxSilence + .milliseconds(1_500),
                        ensemble: status.isSynchronized ? name : nil)
                    // A leader that stops closes its HTTP port before it hands over.
                    let hasHandedOver =
                        status.isSynchronized
                        && dated.report.isFromEarlierLeader(of: name, than: status.currentEpoch)
                    // A leader that has just died is not yet known to have failed.
                    let mayBeDead =
                        status.role == .looking
                        && status.leaderlessFor.map { now - dated.receivedAt > $0 } == true
                    if member.role == "leader", hasHandedOver || mayBeDead {
                        member.role = Status.Role.looking.rawValue
                        member.phase = Status.Phase.election.rawValue
                    }
                }
                member.refusesHTTP =
                    withoutHTTP.contains(id) && node.served.read { $0.hasRecord(ofMember: id) }
                member.fill(from: status)
                member.fill(
                    from: detector.health(of: id),
                    isOverdue: detector.silence(of: id) >= maxSilence, now: now)
            }
            return member
        }
        let leader =
            status.isSynchronized
            ? status.protocolStatus.leader ?? (status.role == .leading ? status.id : nil)
            : members.first { $0.role == "leader" && $0.phase == "broadcast" }?.id
        let alarms = Set(members.flatMap(\.alarms)).sorted()
        var view = ClusterView(
            id: options.clusterID ?? name, name: name, epoch: status.protocolStatus.epoch,
            leader: leader, zxid: zxid, members: members, quorum: status.quorum,
            alarms: alarms, historyFloor: node.history.floor,
            recovery: RecoveryResource(node: node, options: options).nodeHealth(),
            znodes: znodes, sessions: status.sessions)
        if status.isSynchronized, let leader {
            var acknowledged: [PeerID: Zxid] = reports[leader]?.report.acknowledged ?? [:]
            for learner in status.learners where learner.isActive {
                acknowledged[learner.id] = learner.acknowledged
            }
            view.catchUp(with: status.id, acknowledged: acknowledged)
        }
        view.leaderlessFor = status.leaderlessFor
        view.keyRetentionMs = context.keyRetentionMs.load(ordering: .relaxed)
        view.findings = view.collectFindings(
            now: node.wallClock, expectsBackups: options.expectsBackups)
        return view
    }

    private func updateKeyRules() {
        let announcements = node.served.read { members.announcements(in: $0) }
        let present =
            announcements.values.compactMap(\.keyRetentionMs) + [options.keyRetention.milliseconds]
        let shortest = keyRetention.withLock {
            $0.retentionToAnnounce(of: present, now: .now - context.startedAt)
        }
        context.keyRetentionMs.store(shortest, ordering: .relaxed)
    }

    /// Checks whether the state of the cluster has changed. If so, wakes the requests that wait for
    /// such a change. The node calls this method regularly, because the sources of the state do not
    /// report changes.
    package func checkForClusterChange() {
        members.updateHealth()
        updateKeyRules()
        let state = clusterState()
        past.record(state.view)
        gate.note(members: state.view.members)
        context.ensembleHeaders.note(members: state.view.members)
        gate.note(hosts: node.status.membership.servers.map(\.host))
        let full = state.view.members.filter { $0.alarms.contains(Alarm.noSpace.rawValue) }
        node.setMembersWithFullDisks(full: Set(full.map(\.id)))
        let tag = state.body(forAdministrator: true).tag
        let last = watchedClusterTag.withLock { exchange(&$0, with: tag) }
        if last != tag { node.waits.recheck(Self.clusterWaits) }
    }
}

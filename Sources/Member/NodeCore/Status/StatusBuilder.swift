import Basics
import Jute
import Replica
import Storage
import Zab
import ZnodeTree

/// Remembers who was heard when, and makes the node's status.
struct StatusBuilder {
    private var nextPublication: Milliseconds = 0
    private(set) var hasServed = false
    /// The limit in the last status.
    private(set) var extraBytes: Int = 0
    /// As in the last status.
    private var wasOnlyVoter: Bool = false
    private var leaderlessSince: Milliseconds?
    private var synchronizations: SyncPoints?
    /// When the last message arrived from each server (in an election, or as an earlier leader),
    /// from each learner, and from the leader.
    private var heardFromServers: [PeerID: Milliseconds] = [:]
    private var heardFromLearners = SmallMap<LearnerConnection, Milliseconds>()
    private var heardFromLeader: Milliseconds?
    /// See `NodeStatus.silentLeaders`.
    private var silentLeaders: [PeerID: Milliseconds] = [:]
    var leaderFailures: LeaderFailures = LeaderFailures()

    var learnerConnections: [LearnerConnection] { heardFromLearners.keys }

    func isDue(_ now: Milliseconds) -> Bool { now >= nextPublication }

    /// Whether the last status says that this node is the only voter, and that is no longer true.
    func hasStoppedBeingOnlyVoter(_ replica: Replica, _ participation: Participation) -> Bool {
        wasOnlyVoter && !isOnlyVoter(replica, participation)
    }

    /// An observer could hear of a commit before this node's readers do, so a leader that has
    /// learners confirms its reads. That also covers the time before a promotion is logged.
    private func isOnlyVoter(_ replica: Replica, _ participation: Participation) -> Bool {
        hasServed && replica.status.hold == nil && replica.peer.isOnlyVoter
            && (!participation.isActive || !replica.status.isSynchronized
                || replica.peer.learners.isEmpty)
    }

    mutating func heard(server: PeerID, at time: Milliseconds) { heardFromServers[server] = time }

    /// Nil when the connection ends.
    mutating func heard(learner: LearnerConnection, at time: Milliseconds?) {
        heardFromLearners[learner] = time
    }

    /// Nil when a connection begins.
    mutating func heardLeader(at time: Milliseconds?) { heardFromLeader = time }

    mutating func didAbandon(leader: PeerID, now: Milliseconds) {
        (heardFromServers[leader], silentLeaders[leader]) = (heardFromLeader, now)
    }

    mutating func status(
        of replica: Replica, participation: Participation, space: SpacePolicy,
        settings: NodeSettings, connected: Set<PeerID>, now: Milliseconds
    ) -> NodeStatus {
        let (hasLeft, served) = (!participation.isActive, replica.served)
        (nextPublication, extraBytes) = (now + 250, replica.extraBytes)
        let peer = replica.peer
        var protocolStatus = replica.status
        if hasLeft { protocolStatus.resetToLooking() }
        if protocolStatus.isSynchronized {
            hasServed = true
            leaderlessSince = nil
            synchronizations = SyncPoints(
                after: synchronizations, epoch: protocolStatus.epoch,
                ends: peer.state.log.ends.list)
        } else {
            leaderlessSince = leaderlessSince ?? now
        }
        wasOnlyVoter = isOnlyVoter(replica, participation)
        return NodeStatus(
            id: peer.state.id, protocolStatus: protocolStatus,
            membership: peer.state.memberships?.committed ?? settings.membership,
            quorum: peer.state.memberships?.committed.quorum ?? settings.ensemble.quorum,
            allowsChanges: peer.state.memberships != nil,
            mayStandAlone: settings.mayStandAlone, own: peer.state.memberships?.own,
            committed: served.read { $0.lastApplied },
            logged: peer.state.log.lastLogged, durable: peer.state.log.durable,
            acceptedEpoch: peer.state.acceptedEpoch, currentEpoch: peer.state.currentEpoch,
            hasServed: hasServed,
            isOutOfSpace: space.isFullHere, isTreeFull: space.isMemoryLow,
            treePercent: space.treePercent, waitsForSpace: participation.lacksSpace,
            hasDiskFailed: participation.hasFailed, hasLostFiles: participation == .rewriting,
            maxLostTransactions: peer.state.maxLostTransactions,
            learners: hasLeft ? [] : peer.learners,
            connected: hasLeft ? [] : connected,
            heardAt: lastHeardTimes(replica), silentLeaders: silentLeaders,
            leaderFailures: leaderFailures,
            strangers: peer.state.ensemble.sortedVoters.filter(
                peer.state.strangers.keys.contains),
            leaderlessFor: leaderlessSince.map { .milliseconds(now - $0) },
            isOnlyVoter: wasOnlyVoter,
            receivedBytes: replica.receivedBytes, integrity: peer.state.integrity,
            pendingWrites: replica.pendingCount, parkedWrites: replica.parkedCount,
            sessions: served.read { $0.sessionCount }, counters: replica.counters,
            extraBytes: extraBytes, synchronizations: synchronizations)
    }

    private func lastHeardTimes(
        _ replica: Replica
    ) -> [PeerID: Milliseconds] {
        var latest = heardFromServers
        for (connection, time) in heardFromLearners {
            if let id = replica.peer.peer(of: connection) {
                latest[id] = max(latest[id] ?? 0, time)
            }
        }
        if let leader = replica.status.leader, leader != replica.peer.state.id, let heardFromLeader
        {
            latest[leader] = max(latest[leader] ?? 0, heardFromLeader)
        }
        return latest
    }
}

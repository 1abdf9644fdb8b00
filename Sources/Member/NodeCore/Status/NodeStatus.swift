package import Basics
package import Jute
package import Replica
package import Storage
package import Zab
import ZnodeTree

/// The status of a node and its ensemble, as this node knows it.
package struct NodeStatus: Sendable {
    package var id: PeerID
    package var protocolStatus: Status
    /// The committed members, and their quorum.
    package var membership: Membership
    package var quorum: QuorumVerifier
    package var allowsChanges: Bool
    package var mayStandAlone: Bool
    /// Where this node listens, if the members can change.
    package var own: Server?
    /// The last transaction of the served state.
    package var committed: Zxid
    package var logged: Zxid
    package var durable: Zxid
    package var acceptedEpoch: Epoch
    package var currentEpoch: Epoch
    /// False until the first synchronization after a start.
    package var hasServed: Bool
    /// Whether the node's disk or memory has too little space for writes that make data grow.
    package var isOutOfSpace: Bool
    /// Whether the tree's size is a reason for `isOutOfSpace`.
    package var isTreeFull: Bool
    /// How much of its limit the tree uses.
    package var treePercent: Int
    /// Whether the node has left the ensemble until its disk has space again.
    package var waitsForSpace: Bool
    /// Whether a write or sync has failed. The node has then left the ensemble.
    package var hasDiskFailed: Bool
    /// Whether the node's files were deleted, and it has not written its state again yet.
    package var hasLostFiles: Bool = false
    /// Whether a sync of the log takes too long now, or did so within `cluster.alarmTime`.
    package var isDiskSlow = false
    package var slowSyncs = 0
    /// How long the syncs of the log have taken.
    package var syncTimes: Histogram = Histogram()
    /// How many snapshots were not written because the state in memory was damaged.
    package var damagedViews = 0
    /// See `PeerState.maxLostTransactions`.
    package var maxLostTransactions: Int = 0
    /// The learners of this node, if it leads.
    package var learners: [(id: PeerID, acknowledged: Zxid, isActive: Bool)]
    /// Servers that have an open election connection to this node.
    package var connected: Set<PeerID>
    /// When this node last received a message of the protocol from each other server.
    package var heardAt: [PeerID: Milliseconds]
    /// When this node last gave up each server as its leader, because heartbeats were lost.
    package var silentLeaders: [PeerID: Milliseconds] = [:]
    package var leaderFailures: LeaderFailures
    /// Voters that have the data of another ensemble.
    package var strangers: [PeerID]
    /// How long this node has been without a leader that has a quorum; nil if it has such a leader.
    package var leaderlessFor: Duration?
    /// See `RoleSummary.isOnlyVoter`.
    package var isOnlyVoter: Bool = false
    /// How many bytes of a leader's whole state have arrived; nil if no state is being received.
    package var receivedBytes: Int?
    /// Whether this node's history is complete.
    package var integrity: LogIntegrity
    package var pendingWrites: Int
    package var parkedWrites: Int
    package var sessions: Int
    package var counters: Replica.Counters
    /// See `Replica.extraBytes`.
    package var extraBytes: Int = 0
    /// Nil until `hasServed`.
    package var synchronizations: SyncPoints?

    package var role: Status.Role { protocolStatus.role }
    /// The ids of all members except this node.
    package var otherMembers: [PeerID] { membership.servers.map(\.id).filter { $0 != id } }
    package var isSynchronized: Bool { protocolStatus.isSynchronized }
}

/// The part of the status that every HTTP answer contains.
package struct RoleSummary: Equatable, Sendable {
    package var role: Status.Role
    /// False until the first synchronization after a start.
    package var hasServed: Bool
    /// Whether this node's state is current without a confirmation, because no other member can
    /// acknowledge a write that this node lacks.
    package var isOnlyVoter: Bool

    package init(role: Status.Role, hasServed: Bool, isOnlyVoter: Bool = false) {
        self.role = role
        self.hasServed = hasServed
        self.isOnlyVoter = isOnlyVoter
    }
}

extension HoldReason {
    /// Text for an administrator.
    package var explanation: String {
        switch self {
        case .otherEnsemble(let ensemble):
            "a quorum has the data of another ensemble, \(ensemble.map { Lineage(ensemble: $0).name } ?? "which has no name")"
        case .otherName:
            "the data belong to an ensemble whose name differs from the configured cluster.id"
        case .wouldLose(let lost):
            "\(lost.count) committed transactions would be lost, after \(lost.common) up to \(lost.through)"
        }
    }
}

package import Jute

/// A candidate, and the end of the candidate's log.
package struct Vote: Equatable, Sendable {
    package var leader: PeerID
    /// The last zxid in the candidate's log, committed or not (ZOOKEEPER-2845).
    package var zxid: Zxid
    /// The candidate's currentEpoch.
    package var peerEpoch: Epoch

    package init(leader: PeerID, zxid: Zxid, peerEpoch: Epoch) {
        self.leader = leader
        self.zxid = zxid
        self.peerEpoch = peerEpoch
    }

    init(_ notification: Notification) {
        self.init(
            leader: notification.leader, zxid: notification.zxid, peerEpoch: notification.peerEpoch)
    }

    /// The vote of a server that is not a voter.
    package static let none = Vote(
        leader: .min, zxid: Zxid(rawValue: .min), peerEpoch: .min)

    /// The epoch in the vote of a server with an empty disk, as in ZooKeeper.
    static let emptyEpoch: Epoch = -1
    /// The epoch in the vote of a server that may have lost something. It differs from `emptyEpoch`
    /// for this reason: if all disks are empty, the servers may elect a leader. If all servers have
    /// lost something, they must not.
    static let lostEpoch: Epoch = -2

    /// Whether this vote is better than `other`. The higher epoch wins, then the higher zxid, then
    /// the higher server id.
    ///
    /// - Source: docs/internals/zookeeper/quorum-protocol.md, "Votes"; ZOOKEEPER-1154, -1156.
    package func beats(_ other: Vote, in quorum: QuorumVerifier) -> Bool {
        guard quorum.weight(of: leader) != 0 else { return false }
        if peerEpoch != other.peerEpoch { return peerEpoch > other.peerEpoch }
        if zxid != other.zxid { return zxid > other.zxid }
        return leader > other.leader
    }
}

package import Jute
package import Zab

/// Counts for each member how often it has failed as the leader, as far as this node has seen it. A
/// leader that hands over has not failed, so a clean stop does not count. A successor that never
/// takes over has failed.
package struct LeaderFailures: Sendable {
    /// The member that leads, or has been asked to lead.
    private var expected: PeerID?
    private var records: [PeerID: (count: Int, lastAt: Milliseconds)] = [:]

    /// After this time without a failure, a member's count begins again.
    private static let memory: Milliseconds = 3_600_000

    package init() {}

    package func count(of member: PeerID, now: Milliseconds) -> Int {
        guard let record = records[member], now - record.lastAt < Self.memory else { return 0 }
        return record.count
    }

    package mutating func noteHandover(to successor: PeerID) { expected = successor }

    /// Called when this node has become synchronized with a leader, or has become the leader.
    package mutating func noteEstablished(_ leader: PeerID, now: Milliseconds) {
        if let expected, expected != leader {
            records[expected] = (count(of: expected, now: now) + 1, now)
        }
        expected = leader
    }
}

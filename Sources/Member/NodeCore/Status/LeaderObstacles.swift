package import Jute

/// Why a voter could not use the leadership now.
package enum LeaderObstacle: Sendable {
    /// Its disk or its memory is full. As the leader, it would make all members refuse writes.
    case refusesWrites
    /// The quorum has gone on without it.
    case behind
    /// It no longer answers over HTTP, which is the first thing that a stop ends.
    case stopping
}

/// Decides which voters are no successors of a leader.
///
/// - Source: docs/internals/zab.md, "Handover".
package struct LeaderObstacles: Sendable {
    private let byVoter: [PeerID: LeaderObstacle]

    /// - Parameters:
    ///   - found: What is known of the members, this one included.
    ///   - voters: Those of the committed members.
    package init(_ found: [PeerID: LeaderObstacle], voters: Set<PeerID>) {
        // A tree that is too large fills all members at once. No other leader would do better then.
        let areAllFull = voters.allSatisfy { found[$0] == .refusesWrites }
        byVoter = areAllFull ? [:] : found.filter { voters.contains($0.key) }
    }

    package subscript(voter: PeerID) -> LeaderObstacle? { byVoter[voter] }

    package var unfitVoters: Set<PeerID> { Set(byVoter.keys) }
}

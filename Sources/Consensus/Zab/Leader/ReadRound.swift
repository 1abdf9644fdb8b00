import Jute

/// A linearizable read that waits for a quorum to confirm the leader.
struct ReadRound: Sendable {
    enum Reader: Equatable, Sendable {
        /// A read of one of this server's clients.
        case own(ReadToken)
        /// A SYNC of a learner.
        case learner(LearnerConnection)
    }

    var reader: Reader
    /// The last transaction that was committed when the read arrived.
    var through: Zxid
    /// For each connection, the number of PINGs that must be answered. The last of these PINGs was
    /// sent after the read arrived.
    var expected: [LearnerConnection: Int]
}

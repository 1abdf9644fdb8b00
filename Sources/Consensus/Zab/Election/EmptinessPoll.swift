import Jute

/// A question to all other voters during one election: are their logs empty too?
///
/// If a server's disk is empty, the server is new, or it has lost everything. If no voter has ever
/// logged a transaction, this server has certainly not acknowledged any. An answer counts only if
/// it repeats the number of the question, because servers resend old messages on new connections.
struct EmptinessPoll: Sendable {
    /// The number of the question. Never 0, because 0 means that there is no question.
    let question: UInt64
    /// Voters that have not answered.
    private(set) var missing: Set<PeerID>
    /// The highest epoch that another voter has promised to follow. This server may have made the
    /// same promise before it lost its disk.
    private(set) var highestPromise: Epoch = 0
    /// When to tell the operator which voters are missing.
    private(set) var reportAt: Milliseconds

    /// How long to wait before the operator is told.
    private static let timeout: Milliseconds = 5_000

    init(question: UInt64, of voters: Set<PeerID>, now: Milliseconds) {
        self.question = question
        missing = voters
        reportAt = now + Self.timeout
    }

    var isUnanimous: Bool { missing.isEmpty }

    mutating func receive(_ answer: Notification.Emptiness, from voter: PeerID) {
        guard answer.answer == question, answer.acceptedEpoch <= Leader.maxEpochJump,
            missing.remove(voter) != nil
        else { return }
        highestPromise = max(highestPromise, answer.acceptedEpoch)
    }

    /// Whether the operator must now be told about missing voters. Returns true only once.
    mutating func isReportDue(_ now: Milliseconds) -> Bool {
        guard now >= reportAt else { return false }
        reportAt = .max
        return true
    }
}

import Jute
import Zab

/// Under which sessions of clients this node may write, and when they have moved.
struct SessionOwnership {
    /// Client sessions under which this node writes. Cleared when a new leader is elected, because
    /// a new leader does not know which node uses which session.
    private var owned: [SessionID: SessionOwner] = [:]
    /// The transaction that was last in the log when the current leader took over. After such a
    /// change, this node does not know where a session was used.
    private var lastChange = Zxid.zero
    /// For each open session that changed its owner in the last minutes: the last logged
    /// transaction at that time.
    private(set) var moves: [SessionID: (after: Zxid, at: Milliseconds)] = [:]
    /// If `moves` has more sessions than this, old ones are removed.
    private var maxMoves = 1_024
    /// How many requests about a session the leader has not answered yet.
    private var revalidations: [SessionID: Int] = [:]
    /// The leader's answers that `takeAnswers` has not used yet: whether each session exists.
    private var answered: [SessionID: Bool] = [:]

    subscript(session: SessionID) -> SessionOwner? {
        get { owned[session] }
        set { owned[session] = newValue }
    }

    // MARK: Moves

    /// Called when a role ends or begins. The leader will not answer earlier questions.
    mutating func forgetRevalidations() { (revalidations, answered) = ([:], [:]) }

    mutating func leaderChanged(after logged: Zxid) {
        assert(revalidations.isEmpty && answered.isEmpty, "questions end with their leader")
        (owned, lastChange) = ([:], logged)
    }

    mutating func sessionEnded(_ session: SessionID) {
        (owned[session], moves[session]) = (nil, nil)
    }

    mutating func noteMove(of session: SessionID, _ consensus: SharedPeer) {
        let now = consensus.peer.state.now
        moves[session] = (consensus.peer.state.log.lastLogged, now)
        // No write waits for longer than ten minutes, so older moves are not needed.
        if moves.count > maxMoves {
            moves = moves.filter { now - $0.value.at < 600_000 }
            maxMoves = max(1_024, 2 * moves.count)
        }
    }

    /// If so, a newer write may have brought the session back, just before an older one was read.
    func hasJustMoved(_ session: SessionID, now: Milliseconds) -> Bool {
        moves[session].map { now - $0.at < 10_000 } ?? false
    }

    func mayHaveMoved(_ session: SessionID, after zxid: Zxid) -> Bool {
        zxid < max(lastChange, moves[session]?.after ?? .zero)
    }

    // MARK: Questions to the leader

    var hasAnswers: Bool { !answered.isEmpty }

    func awaitsRevalidation(about session: SessionID) -> Bool { revalidations[session] != nil }

    func hasAnswer(about session: SessionID) -> Bool { answered[session] != nil }

    mutating func didAskLeader(about session: SessionID) { revalidations[session, default: 0] += 1 }

    /// The leader's answers do not say which question they answer. So a positive answer counts only
    /// if all questions about this session are now answered.
    ///
    /// - Returns: Whether it counts.
    mutating func accept(answer lives: Bool, about session: SessionID) -> Bool {
        let unanswered = revalidations[session, default: 1] - 1
        assert(unanswered >= 0, "only open questions are counted")
        revalidations[session] = unanswered > 0 ? unanswered : nil
        if lives, unanswered > 0 { return false }
        answered[session] = lives
        return true
    }

    /// Lets the answers take effect, and returns them.
    mutating func takeAnswers(_ consensus: SharedPeer) -> [SessionID: Bool] {
        // If this node has asked the leader about a session again, the earlier answer does not
        // count, because the session may have moved to another node since then.
        let answers = exchange(&answered, with: [:]).filter { revalidations[$0.key] == nil }
        for (session, valid) in answers {
            if !valid {
                owned[session] = nil
            } else if owned[session] == .asking {
                owned[session] = .owned
                noteMove(of: session, consensus)
            }
        }
        return answers
    }
}

/// Whether this node may write under a client's session.
enum SessionOwner {
    /// The node has asked the leader to make it the owner of the session, and has no answer yet.
    case asking
    /// The leader has confirmed that this node owns the session.
    case owned
}

import Jute
import Zab

/// On a learner: the renewals that wait for the leader to say whether their sessions exist.
///
/// An answer of the leader counts only for renewals that came before the question. Later renewals
/// of the session wait for this answer, and then share the next question.
struct Keepalives {
    struct Waiter {
        var deadline: Milliseconds
        /// Whether the leader was asked after this renewal came.
        var isAsked: Bool
        /// Gets whether the session exists; nil if this is unknown.
        var complete: (Bool?) -> Void
    }

    /// What a client has asked for.
    struct Renewal {
        let session: SessionID
        let deadline: Milliseconds
        let complete: (Bool?) -> Void
    }

    /// Renewals that must begin again, mostly because their leader is gone. A leader has them too.
    private var interrupted: [Renewal] = []
    /// After the loss of a leader: until this time, renewals wait for the next one.
    private var leaderExpectedBy = Milliseconds.min
    private var waiters: [SessionID: [Waiter]] = [:]

    mutating func lostLeader(now: Milliseconds) { leaderExpectedBy = now + 1_000 }

    /// Whether a renewal without an answer may wait for the next leader: only as long as a handover or
    /// a quick election takes. After that, its client should try another node.
    func mayRetry(_ renewal: Renewal, hasLeader: Bool, now: Milliseconds) -> Bool {
        now < renewal.deadline && (hasLeader || now < leaderExpectedBy)
    }

    mutating func retryLater(_ renewal: Renewal) { interrupted.append(renewal) }

    mutating func takeInterrupted() -> [Renewal] { exchange(&interrupted, with: []) }

    mutating func add(_ waiter: Waiter, for session: SessionID) {
        waiters[session, default: []].append(waiter)
    }

    func areWaiting(for session: SessionID) -> Bool { waiters[session] != nil }

    /// Called when the leader is asked about a session.
    mutating func didAskLeader(about session: SessionID) {
        waiters[session] = waiters[session]?.map { waiter in
            Waiter(deadline: waiter.deadline, isAsked: true, complete: waiter.complete)
        }
    }

    /// Removes the renewals of a session that the leader's last answer is for.
    mutating func takeAnswered(_ session: SessionID) -> [Waiter] {
        take(session, where: \.isAsked)
    }

    /// Removes the renewals whose deadline is `time` or earlier.
    mutating func takeExpired(at time: Milliseconds) -> [Waiter] {
        waiters.keys.sorted().flatMap { session in take(session) { $0.deadline <= time } }
    }

    private mutating func take(_ session: SessionID, where isTaken: (Waiter) -> Bool) -> [Waiter] {
        let all = waiters[session] ?? []
        let rest = all.filter { !isTaken($0) }
        waiters[session] = rest.isEmpty ? nil : rest
        return all.filter(isTaken)
    }
}

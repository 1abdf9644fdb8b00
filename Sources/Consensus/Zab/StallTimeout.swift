import Jute

/// How long this server waits for another one before it suspects a fault.
///
/// The limit is four times `silenceLimit`. It grows only if this server's own disk is slow too, or
/// if new elections have not helped. It outlives roles, so that a slow ensemble gets a leader in
/// the end. But once a leader works, the failures of others give it no extra time, unless it must send a
/// whole state too.
///
/// - Source: docs/internals/zab.md, "Doubts".
struct StallTimeout: Sendable {
    /// How many roles this server has given up at the limit, since a leader was last established.
    private var attemptsInARow: Int = 0
    /// How often this server has given up each leader at the limit, since that one or another was calm.
    private var attemptsByLeader: [PeerID: Int] = [:]
    /// The voters that need a leader's whole state, according to their votes in the last election.
    private var awaitingState: Set<PeerID> = []
    /// How long this server needed to save its last epoch.
    private var saveDuration: Milliseconds = 0
    /// Since when a leader works without delays; nil if none does.
    private var calmSince: Milliseconds?

    /// `initLimit` and `syncLimit` apply long before this. It only prevents an overflow.
    private static let maxDoublings: Int = 10

    /// Whether a transfer may have delayed the last leader, and would delay the next one too.
    var expectsTransfer: Bool { !awaitingState.isEmpty }

    /// `awaitsSaves` tells whether `leader` may have to save an epoch first.
    func limit(for leader: PeerID, silenceLimit: Milliseconds, voters: Int, awaitsSaves: Bool)
        -> Milliseconds
    {
        // Each voter of a minority can cause one failed attempt, although the others are fast.
        let doublings = max(0, attemptsInARow - voters / 2, (attemptsByLeader[leader] ?? 0) - 1)
        // A new leader saves two epochs, and the second one can need more syncs.
        return max(
            (4 * silenceLimit) << min(doublings, Self.maxDoublings),
            awaitsSaves ? 4 * saveDuration : 0)
    }

    mutating func noteFailedAttempt(of leader: PeerID) {
        attemptsInARow += 1
        attemptsByLeader[leader, default: 0] += 1
        calmSince = nil
    }

    /// `floor` is that of this server's `RecentLog`.
    mutating func noteCandidate(_ voter: PeerID, at zxid: Zxid, floor: Zxid) {
        awaitingState.remove(voter)
        if zxid == .untrusted || zxid < floor { awaitingState.insert(voter) }
    }

    mutating func noteEstablishedLeader() {
        if !expectsTransfer { attemptsInARow = 0 }
    }

    mutating func noteSave(lasting duration: Milliseconds) {
        saveDuration = duration
        calmSince = nil
    }

    /// Called regularly with the leader that works without delays now; nil if none does. That soon shows
    /// that elections help. Its own failures count until it has been calm for a `syncLimit`.
    mutating func noteCalm(of leader: PeerID?, _ timing: Timing, now: Milliseconds) {
        calmSince = leader == nil ? nil : calmSince ?? now
        guard let calmSince else { return }
        if now - calmSince >= timing.syncPeriod {
            self = StallTimeout()
        } else if now - calmSince >= timing.finalizeWait, !expectsTransfer,
            !attemptsByLeader.isEmpty
        {
            attemptsByLeader = attemptsByLeader.filter { $0.key == leader }
        }
    }
}

extension PeerState {
    /// When a voter stops believing what its candidate has said, unless the candidate speaks again.
    /// Otherwise it would insist on a candidate that other voters have already tried and left.
    func silenceDeadline(ofCandidate candidate: PeerID) -> Milliseconds {
        guard let heardAt = reachability.timeOfStatus(of: candidate),
            let limit = waitLimit(for: candidate, in: .election)
        else { return .max }
        // A healthy candidate is silent between two repeated votes.
        return heardAt + max(limit, timing.maxNotificationInterval + timing.finalizeWait)
    }

    /// The present limit of `stallTimeout`; nil without a `silenceLimit`.
    func waitLimit(for leader: PeerID, in phase: Status.Phase) -> Milliseconds? {
        timing.silenceLimit.map {
            stallTimeout.limit(
                for: leader, silenceLimit: $0, voters: ensemble.voters.count,
                awaitsSaves: phase != .broadcast)
        }
    }
}

package import APITypes
package import HTTPServer
package import Jute
package import Node
import NodeCore
package import Replica
import Synchronization
import Zab
import ZnodeTree

/// Knows how old this node's state may be, and lets reads wait until it is new enough.
package final class Freshness: Sendable {
    private let node: any NodeInterface
    private let stateAge = StateAge()
    private let readsAfterWaiting = InlineWorkBudget()
    private let wasCutOff: Atomic<Bool> = Atomic(false)
    /// The reads whose confirmation takes long, because of an election or because this node is behind.
    private let slowReads: Mutex<(lastID: Int, waiting: [Int: SendableReadCompletion])> = Mutex(
        (0, [:]))

    init(_ node: any NodeInterface) { self.node = node }

    /// Waits until the served tree is new enough for the request, then runs a read.
    ///
    /// - Parameters:
    ///   - call: The request.
    ///   - usual: The consistency if the client has chosen none.
    ///   - earliest: A transaction that the client has already seen. The read waits until this node
    ///     has applied it.
    ///   - isShort: Whether the read is quick enough for an HTTP thread or the replica's thread.
    ///   - read: Makes the reply from the served tree. Called on any thread.
    /// - Returns: The answer, or the next step.
    /// - Throws: `electing` until this node is synchronized for the first time after its start,
    ///   `zxid-diverged` for a zxid that a recovery has discarded, and the errors of `ReadOptions`
    ///   and `read`.
    package func whenFresh(
        _ call: Call, usual: ReadOptions.Consistency = .linearizable, after earliest: Zxid? = nil,
        isShort: @escaping @Sendable () -> Bool = { false }, _ read: @escaping ReplyStep
    ) throws(Problem) -> Reply {
        let wanted = try ReadOptions(headers: call.headers, query: call.query, usual: usual)
        // If a recovery has discarded `earliest`, there is no reason to wait for it.
        let known = earliest.flatMap {
            self.node.served.lineage?.mayContain($0) == false ? nil : $0
        }
        try checkCurrent(wanted.minimum)
        let minimum = [wanted.minimum, known].compactMap { $0 }.max()
        let read: ReplyStep = { () throws(Problem) in
            // Check again: a recovery may have discarded the zxid while the request waited.
            try self.checkCurrent(minimum)
            self.recordStateAge(call)
            return try read()
        }
        let proceed: ReplyStep = { [self] () throws(Problem) in
            guard let minimum, node.servedZxid < minimum else {
                return try readAfterWaiting(isShort, read)
            }
            call.markQuorumWaitStart()
            return node.afterApplying(minimum, timeout: call.timeLeft) { outcome throws(Problem) in
                guard outcome == .ready else { throw Problem(.nodeBehind) }
                try self.node.checkServing()
                return try self.readAfterWaiting(isShort, read)
            }
        }
        if wanted.consistency == .linearizable, !node.roleSummary.isOnlyVoter {
            return .confirmed(proceed)
        }
        if let limit = wanted.maximumAge, age.map({ $0 > limit }) ?? true {
            if node.isCutOff { throw Problem(.tooStale) }
            call.markQuorumWaitStart()
            // Give up early, because the client can ask another node.
            let timeout = min(call.timeLeft, Self.confirmationInterval)
            return .after({ self.confirmState(within: timeout, $0) }) { outcome throws(Problem) in
                guard outcome == .ready else { throw Problem(.tooStale) }
                return try proceed()
            }
        }
        if let minimum, node.servedZxid < minimum { return try proceed() }
        try node.checkServing()
        return try .run(aside: !isShort(), read)
    }

    /// Called just before a request reads the served state.
    package func recordStateAge(_ call: Call) { call.notes.age.withLock { $0 = age } }

    private var age: Duration? { node.roleSummary.isOnlyVoter ? .zero : stateAge.value }

    /// How often `confirmStateIfOld` is called.
    package static let confirmationInterval = Duration.seconds(1)

    /// Confirms the state, unless a read has just done this. Does nothing under a ZooKeeper leader,
    /// where each confirmation is a transaction.
    package func confirmStateIfOld() {
        guard node.status.protocolStatus.isLedByAviary,
            stateAge.value.map({ $0 > Self.confirmationInterval / 2 }) ?? true
        else { return }
        confirmState(within: Self.confirmationInterval) { _ in }
    }

    func confirmState(within timeout: Duration, _ complete: @escaping SendableReadCompletion) {
        let start = Uptime.now
        return node.linearize(timeout: timeout) { [stateAge] outcome in
            if outcome == .ready { stateAge.confirm(start) }
            complete(outcome)
        }
    }

    /// Like `confirmState`, but gives up when this node is cut off.
    package func confirmRead(within timeout: Duration, _ complete: @escaping SendableReadCompletion)
    {
        // Nearly all reads end with this first attempt, and so need no entry in `slowReads`.
        let first = max(.zero, min(timeout, node.patienceForLeader, .seconds(2)))
        let start = Uptime.now
        node.linearize(timeout: first) { [self] outcome in
            if outcome == .ready { stateAge.confirm(start) }
            guard outcome != .ready, first < timeout, !node.isCutOff else {
                return complete(outcome)
            }
            let id = slowReads.withLock { reads in
                reads.lastID += 1
                reads.waiting[reads.lastID] = complete
                return reads.lastID
            }
            confirmState(within: timeout - first) { [self] outcome in
                slowReads.withLock { $0.waiting.removeValue(forKey: id) }?(outcome)
            }
        }
    }

    /// Called periodically. When this node is cut off, all that waits learns it.
    package func endWaitsIfCutOff() {
        let isCutOff = node.isCutOff
        let isNew = !wasCutOff.exchange(isCutOff, ordering: .relaxed)
        guard isCutOff else { return }
        if isNew { node.waits.recheck(nil) }
        let reads = slowReads.withLock { exchange(&$0.waiting, with: [:]) }
        if reads.isEmpty { return }
        node.waits.perform { for complete in reads.values { complete(.unavailable) } }
    }

    /// Refuses a minimum zxid that this node can never reach.
    ///
    /// - Throws: `zxid-diverged` for a zxid that a recovery has discarded.
    private func checkCurrent(_ minimum: Zxid?) throws(Problem) {
        if let minimum, node.served.lineage?.mayContain(minimum) == false {
            throw Problem(.zxidDiverged)
        }
    }

    /// Answers a read that has waited for the replica's thread, and is now on this thread.
    package func readAfterWaiting(_ isShort: () -> Bool, _ read: @escaping ReplyStep)
        throws(Problem)
        -> Reply
    {
        if readsAfterWaiting.isUsedUp || !isShort() { return .queue(.reading, read) }
        let reply = try read()
        if case .now(let response) = reply { readsAfterWaiting.charge(response.body.count) }
        return reply
    }

    /// Like `readAfterWaiting`, for a read that gives nil if it is not short. Also nil if the
    /// thread is busy.
    package func readInlineIfShort(_ read: () throws(Problem) -> HTTPResponse?) throws(Problem)
        -> HTTPResponse?
    {
        guard !readsAfterWaiting.isUsedUp, let response = try read() else { return nil }
        readsAfterWaiting.charge(response.body.count)
        return response
    }

    // MARK: Waiting for changes

    /// Reads the served tree when it is new enough, and lets the request wait for changes.
    ///
    /// With `knowsAbsence`, a missing znode is no news. See `whenFresh` and `Reply.answerOrWait` for the
    /// other parameters.
    package func readOrWait(
        _ call: Call, kind: String, interests: [Interest], after earliest: Zxid? = nil,
        knowsAbsence: Bool = false, isShort: @escaping @Sendable () -> Bool,
        attempt: @escaping PollAttempt
    ) throws(Problem) -> Reply {
        let attempt = knowsAbsence ? Self.waitingWhileMissing(attempt) : attempt
        return try whenFresh(call, after: earliest, isShort: isShort) { () throws(Problem) in
            try self.poll(
                call,
                LongPoll.Plan(
                    kind: kind, interests: interests, pollOptions: .init(isShort: isShort),
                    attempt: attempt))
        }
    }

    private static func waitingWhileMissing(_ attempt: @escaping PollAttempt) -> PollAttempt {
        { trigger throws(Problem) in
            do throws(Problem) {
                return try attempt(trigger)
            } catch  where error.etag == .missing && !trigger.isLast {
                return nil
            }
        }
    }

    /// Answers a read that `whenFresh` has let through, or lets it wait for a change.
    ///
    /// - Throws: `electing` if this node is cut off and has nothing new, unless the client accepts any
    ///   age. Also the errors of the attempt, and `busy`.
    package func poll(_ call: Call, _ plan: LongPoll.Plan) throws(Problem) -> Reply {
        guard let wait = call.wait else { return try .answerOrWait(call, plan) }
        let wanted = try ReadOptions(headers: call.headers, query: call.query)
        var guarded = plan
        guarded.attempt = { [self] trigger throws(Problem) in
            recordStateAge(call)
            if wanted.acceptsAnyAge { return try plan.attempt(trigger) }
            if !trigger.isLast, let found = try plan.attempt(trigger) { return found }
            try node.requireLeader()
            return trigger.isLast ? try plan.attempt(trigger) : nil
        }
        guard wanted.consistency == .local, !node.roleSummary.isOnlyVoter,
            case .tags(let tags) = try ReadCondition(headers: call.headers, ensemble: call.ensemble)
                .ifNoneMatch
        else { return try .answerOrWait(call, guarded) }
        return try pollWithoutGoingBack(call, guarded, from: tags, wait: wait)
    }

    /// The client may have got its tags from a node that is ahead of this one. So before a poll gets
    /// another state, this node must know that its state is not the older one.
    private func pollWithoutGoingBack(
        _ call: Call, _ plan: LongPoll.Plan, from tags: [EntityTag], wait: Duration
    ) throws(Problem) -> Reply {
        let areReached: @Sendable () -> Bool = { [node] in
            tags.allSatisfy { $0.newestZxid.map { $0 <= node.servedZxid } == true }
        }
        if node.roleSummary.role == .looking, areReached() { return try .answerOrWait(call, plan) }
        do throws(Problem) {
            if try plan.attempt(.anything) == nil { return .wait(plan) }
        } catch {
            // A refusal, such as `no-node`, is another state too. The next attempt repeats it.
        }
        try node.requireLeader()
        return .after({ self.confirmRead(within: min(wait, call.timeLeft), $0) }) {
            [self] outcome throws(Problem) in
            guard outcome == .ready || areReached() else { throw node.readFailureProblem(outcome) }
            return try readAfterWaiting({ plan.pollOptions.isShort?() != false }) {
                () throws(Problem) in
                try .answerOrWait(call, plan)
            }
        }
    }
}

/// An upper limit for the age of the served state: the state has every write that any node
/// acknowledged longer ago than that.
///
/// It is the time since the beginning of the last linearizable read that has succeeded. A packet of
/// the leader would prove less: it may have waited in a buffer, or the leader may be replaced.
final class StateAge: Sendable {
    private let confirmed = Mutex<Uptime?>(nil)

    /// Nil if the state was never confirmed.
    var value: Duration? { confirmed.withLock { $0 }.map { .now - $0 } }

    /// Called when a linearizable read that began at `start` has succeeded.
    func confirm(_ start: Uptime) {
        confirmed.withLock { $0 = max($0 ?? start, start) }
    }
}

package import APITypes
package import HTTPServer
package import Node
import Routes
import Synchronization

/// The reason for an attempt to answer a request. If the request does not want to wait, there is
/// only one attempt, and its reason is `deadline`.
package typealias PollTrigger = WaitService.Signal

extension PollTrigger {
    /// Whether the wait is over, so that there is no later attempt.
    package var isLast: Bool {
        if case .deadline = self { true } else { false }
    }

    /// The answer to a waiting read. Nil if nothing has changed (status 304) and the wait is not
    /// over: the read then continues to wait.
    package func resultIfModified(_ response: HTTPResponse) -> PollResult? {
        response.status == 304 && !isLast ? nil : .answer(response)
    }

    /// Combines this trigger with an earlier one, so that one attempt is enough.
    func coalesced(_ earlier: PollTrigger?) -> PollTrigger {
        switch (earlier, self) {
        case (nil, _): self
        case (.deadline, _), (_, .deadline): .deadline(quietThrough: nil)
        case (.changed(let zxid), .changed): .changed(zxid)
        default: .anything
        }
    }
}

/// What an attempt to answer a request has found.
package enum PollResult: Sendable {
    case answer(HTTPResponse)
    /// A closure that makes the answer. `isLong` tells whether this takes long. If so, and if the
    /// request has waited, the closure runs on another queue.
    case maker(isLong: Bool = false, ReplyStep)

    package func makeReply() throws(Problem) -> Reply {
        switch self {
        case .answer(let response): .now(response)
        case .maker(_, let make): try make()
        }
    }
}

/// Tries to answer a request. Returns nil if the request has to continue waiting. The last attempt
/// must not return nil.
package typealias PollAttempt = @Sendable (PollTrigger) throws(Problem) -> PollResult?

extension Reply {
    /// Answers now, or lets the request wait until there is an answer.
    ///
    /// - Throws: The errors of the attempt.
    package static func answerOrWait(_ call: Call, _ plan: LongPoll.Plan) throws(Problem) -> Reply {
        let trigger: PollTrigger = call.wait == nil ? .deadline(quietThrough: nil) : .anything
        if let found = try plan.attempt(trigger) { return try found.makeReply() }
        // The changes to wait for can depend on the first attempt. `LongPoll.begin` registers them and
        // then makes another attempt, so the request misses no change.
        var plan = plan
        plan.interests = plan.pollOptions.next?() ?? plan.interests
        return .wait(plan)
    }
}

/// A request that waits for a change. It is answered exactly once: when an attempt succeeds, when
/// the wait is over, or when the client disconnects.
package final class LongPoll: Sendable {
    /// Optional behaviour of a wait.
    package struct Options: Sendable {
        /// Returns whether an attempt is quick enough for the waits thread. If this is nil, every
        /// attempt is quick enough.
        var isShort: (@Sendable () -> Bool)?
        /// Returns the changes to wait for. Called after each attempt that has found no answer. If
        /// this is nil, the request always waits for the same changes.
        var next: (@Sendable () -> [Interest])?
        /// Called if the client disconnects before the answer, or if `begin` throws.
        var onLeave: (@Sendable () -> Void)?

        package init(
            isShort: (@Sendable () -> Bool)? = nil, next: (@Sendable () -> [Interest])? = nil,
            onLeave: (@Sendable () -> Void)? = nil
        ) {
            self.isShort = isShort
            self.next = next
            self.onLeave = onLeave
        }
    }

    private struct State {
        var interests: [Interest] = []
        var wait: WaitService.ID?
        var isAnswered = false
        /// Whether new signals must be postponed, because an attempt is running on another thread.
        /// True at first, because `begin` makes an attempt.
        var isTrying = true
        /// The signals that came during an attempt, combined into one. They are handled when the
        /// attempt has ended, because two attempts never run at the same time.
        var postponed: PollTrigger?
    }

    /// What a request waits for.
    package struct Plan: Sendable {
        /// The name of this kind of wait in `/v1/watchers`.
        let kind: String
        /// The changes after which there may be an answer.
        var interests: [Interest]
        var pollOptions: Options
        /// Reads the served state and tries to answer. It is called on different threads, but never on
        /// two threads at the same time.
        var attempt: PollAttempt

        package init(
            kind: String, interests: [Interest], pollOptions: Options = Options(),
            attempt: @escaping PollAttempt
        ) {
            self.kind = kind
            self.interests = interests
            self.pollOptions = pollOptions
            self.attempt = attempt
        }
    }

    private let pending: PendingReply
    private var call: Call { pending.call }
    private var node: any NodeInterface { call.context.node }
    private let attempt: PollAttempt
    private let pollOptions: Options
    private let state = Mutex(State())

    private init(_ plan: Plan, _ pending: PendingReply) {
        self.pending = pending
        pollOptions = plan.pollOptions
        attempt = plan.attempt
    }

    /// - Returns: Nil if the request waits now.
    static func begin(_ plan: Plan, _ pending: PendingReply) throws(Problem) -> Reply? {
        do throws(Problem) {
            return try LongPoll(plan, pending).begin(plan.kind, plan.interests)
        } catch {
            plan.pollOptions.onLeave?()
            throw error
        }
    }

    /// Begins to wait.
    ///
    /// `Reply.answerOrWait` has already made an attempt, but something may have changed
    /// since. So this method registers the request for changes, and then makes another attempt.
    /// Later, each change causes an attempt. Long attempts run on the queue for long reads, short
    /// ones on the waits thread.
    ///
    /// - Parameters:
    ///   - kind: The name of this kind of wait in `/v1/watchers`.
    ///   - interests: The changes after which there may be an answer.
    /// - Returns: The answer, if the attempt has found one.
    /// - Throws: `busy` if too many requests are waiting, and the errors of the attempt.
    private func begin(_ kind: String, _ interests: [Interest]) throws(Problem) -> Reply? {
        // A client with a session learns the members when it renews that. A wait with `until` cannot
        // begin again, because it would miss a change that is undone in between.
        let followsMembers =
            call.method == .get && call.session == nil && call.headers["Aviary-Members"] != nil
            && !call.query.contains("until")
        let id = try node.beginWait(
            call, kind: kind, interests: interests, for: call.wait, followsMembers: followsMembers,
            signal: handleTrigger)
        state.withLock { ($0.wait, $0.interests) = (id, interests) }
        do throws(Problem) {
            try call.requireCurrentRights()
            if let found = try attemptAndUpdateInterests(.anything) {
                claimAnswer()
                return try found.makeReply()
            }
        } catch {
            claimAnswer()
            throw error
        }
        attemptEnded()
        call.client.onGone { self.handleDisconnect() }
        return nil
    }

    /// Ends the wait.
    ///
    /// - Returns: Whether the caller has to answer. False if the request is already answered.
    @discardableResult
    private func claimAnswer() -> Bool {
        let (isFirst, wait) = state.withLock { (!exchange(&$0.isAnswered, with: true), $0.wait) }
        if let wait { node.waits.end(wait) }
        return isFirst
    }

    private func handleTrigger(_ trigger: PollTrigger) {
        let mayTry = state.withLock { state in
            if state.isAnswered { return false }
            if state.isTrying { state.postponed = trigger.coalesced(state.postponed) }
            return !state.isTrying
        }
        if mayTry { answer(trigger) }
    }

    private func attemptEnded() {
        let mustTryAgain = state.withLock { state in
            state.isTrying = state.postponed != nil
            return state.isTrying
        }
        // `isTrying` stays true until `runPostponedAttempt` runs. So signals that arrive before
        // `runPostponedAttempt` are added to `postponed`.
        if mustTryAgain { node.waits.perform { self.runPostponedAttempt() } }
    }

    private func runPostponedAttempt() {
        let trigger = state.withLock { state in
            state.isTrying = false
            return state.isAnswered ? nil : state.postponed.take()
        }
        if let trigger { answer(trigger) }
    }

    /// Ends the wait, because the client has stopped sending on the connection. The client may
    /// still be able to receive, so it gets an answer with the present state. In two cases the
    /// client gets an error instead: if it takes long to make this answer, and if `pollOptions.onLeave`
    /// is set.
    private func handleDisconnect() {
        node.waits.perform {
            guard let onLeave = self.pollOptions.onLeave else {
                return self.handleTrigger(.deadline(quietThrough: nil))
            }
            guard self.claimAnswer() else { return }
            onLeave()
            // The client may still be connected, because `handleDisconnect` also runs when the
            // server stops.
            self.pending.fail(Problem(self.call.client.hasLeft ? .abandoned : .stopping))
        }
    }

    /// Tries to answer. If there is no answer, `pollOptions.next` tells which changes the request must
    /// wait for now. If these changes are not the same as before, the method registers them. Then
    /// it tries again, because one of them may already have happened.
    private func attemptAndUpdateInterests(_ trigger: PollTrigger) throws(Problem) -> PollResult? {
        if let found = try attempt(trigger) { return found }
        while let interests = pollOptions.next?() {
            let id = state.withLock { state -> WaitService.ID? in
                if state.interests == interests { return nil }
                state.interests = interests
                return state.wait
            }
            guard let id else { break }
            node.waits.setInterests(id, to: interests)
            if let found = try attempt(.anything) { return found }
        }
        return nil
    }

    private func answer(_ trigger: PollTrigger) {
        guard let isShort = pollOptions.isShort, !isShort() else {
            return answerOnThisThread(trigger)
        }
        state.withLock { $0.isTrying = true }
        pending.continueOn(.reading) {
            // Do no work for a client that has disconnected while its request was in the queue.
            // There can be thousands of such clients.
            if self.call.client.hasLeft {
                guard self.claimAnswer() else { return }
                self.pollOptions.onLeave?()
                self.pending.fail(Problem(.abandoned))
            } else {
                self.answerOnThisThread(trigger)
                self.attemptEnded()
            }
        }
    }

    private func answerOnThisThread(_ trigger: PollTrigger) {
        do {
            try call.requireCurrentRights()
        } catch {
            guard claimAnswer() else { return }
            pollOptions.onLeave?()
            return pending.fail(error)
        }
        do throws(Problem) {
            guard let found = try attemptAndUpdateInterests(trigger) else {
                precondition(!trigger.isLast, "the last attempt answers")
                return
            }
            guard claimAnswer() else { return }
            switch found {
            case .answer(let response): pending.resume { .now(response) }
            case .maker(let isLong, let make):
                let step: ReplyStep = {
                    [call, pollOptions] () throws(Problem) in
                    if isLong, call.client.hasLeft {
                        pollOptions.onLeave?()
                        throw Problem(.abandoned)
                    }
                    return try make()
                }
                pending.resume { () throws(Problem) in try .run(aside: isLong, isBegun: true, step)
                }
            }
        } catch {
            if claimAnswer() { pending.fail(error) }
        }
    }
}

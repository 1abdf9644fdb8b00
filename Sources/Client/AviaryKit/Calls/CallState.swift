/// Decides each step of one call: the next request, pause or result. `EnsembleClient` performs it.
///
/// **After a lost response, when may the key change? Never within the call.** A lost copy may still
/// be applied, and only its key makes a node recognize the next copy. Keys belong to a token's name,
/// so the token stays too. When the time is over, the call cancels the key to learn the outcome.
/// When the key is too old even for that, the call ends with the outcome `unknown`. Only the
/// program's next call has another key.
///
/// - Source: docs/internals/calls.md.
struct CallState {
    enum Input {
        case begin
        case replied(Result<Answer, TransportFailure>)
        /// The sleep is over, or was ended by the call's cancellation.
        case awoke
    }

    enum Action {
        case send(Request, to: Endpoint, timeout: Duration)
        case sleep(Duration)
        case finish(Result<Answer, AviaryError>)
    }

    /// Whether a copy of the request has had no clear answer, and so may be applied.
    enum LostCopy: Equatable {
        case none
        /// The first one: when its attempt began, and the file's token that it carried.
        case lost(since: ContinuousClock.Instant, token: String?)
    }

    /// What the call wants from the nodes. Only a write with a key gets past `deliver`.
    private enum Goal {
        case deliver
        /// Make sure that no copy is applied later, and then report this error.
        case cancel(AviaryError)
        /// The cancellation has found the write applied. One more copy gets its answer.
        case fetchAnswer

        /// The part of the retention in which the key may be sent.
        var share: Double { if case .deliver = self { 0.5 } else { 0.75 } }
    }

    /// What the call waits for.
    private enum Phase {
        case beginning
        case reply(to: Exchange, in: Attempt)
        case nextRound
        /// The rounds have failed, and `persistence` waits for an outage to end, or for a token.
        case endOfTrouble
        case nothing
    }

    /// The time after a limit in which a call may learn a write's outcome, or leave a queue.
    static let allowance: Duration = .seconds(3)

    private static let keyTooOld: AviaryError = AviaryError(
        .unavailable, "its key is too old for another attempt (idempotency.retention)")

    /// It has the key, which therefore cannot change.
    private let request: Request
    private let limit: Duration?
    private let settings: ClientSettings
    private var persistence: Persistence
    private var keyExpiry: IdempotencyKeyExpiry?
    private var lostCopy: LostCopy = .none
    private var goal: Goal = .deliver
    private var phase: Phase = .beginning
    private var rounds: Rounds
    /// When the call stops asking for the outcome of its write.
    private var endOfAllowance: ContinuousClock.Instant

    /// `limit` replaces the client's timeout. With zero, each address is asked once.
    init(
        _ request: Request, limit: Duration?, persistence: Persistence, settings: ClientSettings,
        now: ContinuousClock.Instant
    ) {
        let keyLifetime = IdempotencyKeyExpiry.usualRetention * Goal.deliver.share
        let outlastsKey = request.key != nil && limit ?? settings.timeout > keyLifetime
        self.request = request
        self.limit = outlastsKey ? keyLifetime : limit
        self.persistence = persistence
        self.settings = settings
        keyExpiry = request.key.map { IdempotencyKeyExpiry($0, now: now) }
        rounds = Rounds(request, limit: self.limit, settings: settings, now: now)
        endOfAllowance = now + (self.limit ?? settings.timeout) + Self.allowance
    }

    mutating func step(_ input: Input, _ context: inout CallContext) -> Action {
        let lostBefore = lostCopy
        let action = decide(input, &context)
        assert(
            lostBefore == .none || lostCopy == lostBefore,
            "the first lost copy is forgotten")
        assertInvariants(of: action, now: context.now)
        return action
    }

    private mutating func decide(_ input: Input, _ context: inout CallContext) -> Action {
        switch (exchange(&phase, with: .nothing), input) {
        case (.beginning, .begin):
            return request.refusal.map { missGoal(CallFailure($0), &context) } ?? goOn(&context)
        case (.reply(let exchange, let attempt), .replied(let reply)):
            return receive(reply, to: exchange, in: attempt, &context)
        case (.nextRound, .awoke):
            return context.isCancelled
                ? missGoal(CallFailure(.cancelled), &context) : goOn(&context)
        case (.endOfTrouble, .awoke):
            return follow(persistence.nextAfterSleep(context), &context)
        default:
            preconditionFailure("a call has got an input that it does not wait for")
        }
    }

    // MARK: Rounds and attempts

    private mutating func beginRounds(
        _ request: Request, limit: Duration?, _ context: inout CallContext
    ) -> Action {
        rounds = Rounds(request, limit: limit, settings: settings, now: context.now)
        return goOn(&context)
    }

    private mutating func follow(_ next: Persistence.Next, _ context: inout CallContext) -> Action {
        switch next {
        case .sleep(let duration):
            phase = .endOfTrouble
            return .sleep(duration)
        case .beginAgain(let request):
            return beginRounds(request, limit: limit, &context)
        case .end(let error):
            return .finish(.failure(error))
        }
    }

    private mutating func goOn(_ context: inout CallContext) -> Action {
        switch rounds.next(&context) {
        case .attempt(let attempt):
            let exchange = attempt.firstExchange(key: keyStatus(context.now), context)
            return send(exchange, in: attempt, &context)
        case .pause(let duration):
            phase = .nextRound
            return .sleep(duration)
        case .giveUp:
            // A write with a key reports this error only after its cancellation.
            let isHarmless = lostCopy == .none || cancelsKey || request.method == .GET
            let isUnchanged = if case .deliver = goal { isHarmless } else { false }
            let error = rounds.failures.outageError(
                rounds.request, isUnchanged: isUnchanged, settings.wording)
            return missGoal(CallFailure(error), &context)
        }
    }

    private mutating func send(
        _ exchange: Exchange, in attempt: Attempt, _ context: inout CallContext
    )
        -> Action
    {
        var exchange = exchange
        exchange.sentAt = context.now
        if exchange.request.headers["Authorization"] == nil {
            exchange.token = tokenOfLostCopy ?? context.tokenFile?.token
        }
        var signed = exchange.signedRequest(headers: settings.headers)
        context.nodes.addHeaders(for: exchange.endpoint, to: &signed.headers)
        if let obstacle = obstacle(to: signed, context) {
            return proceed(after: exchange, .failure(CallFailure(obstacle)), in: attempt, &context)
        }
        phase = .reply(to: exchange, in: attempt)
        return .send(signed, to: exchange.endpoint, timeout: exchange.timeout)
    }

    /// Why a request must not leave.
    private func obstacle(to request: Request, _ context: CallContext) -> AviaryError? {
        guard
            request.headers.allSatisfy({
                $0.utf8.allSatisfy { $0 >= 0x20 } && $1.utf8.allSatisfy { $0 >= 0x20 }
            })
        else {
            return AviaryError(.usage, "a token, a user, a tag or a fence must be one line")
        }
        if isKeyTooOld(context.now) { return Self.keyTooOld }
        return context.isCancelled ? .cancelled : nil
    }

    private mutating func receive(
        _ reply: Result<Answer, TransportFailure>, to exchange: Exchange, in attempt: Attempt,
        _ context: inout CallContext
    ) -> Action {
        if case .success(let answer) = reply, answer.isFromNode {
            if !answer.isFromStranger { keyExpiry?.noteRetention(in: answer, now: context.now) }
            context.notes += context.nodes.note(answer, from: exchange.endpoint).map {
                .report("warning: " + $0)
            }
        }
        let result = exchange.result(
            of: reply, settings: settings, &context)
        // After a 401, the node gets one more request if the token file has changed.
        if case .failure(let failure) = result, let refused = failure.refusedToken,
            refused != context.tokenFile?.token, !exchange.isRepetition, request.file == nil
        {
            var repetition = exchange
            repetition.isRepetition = true
            return send(repetition, in: attempt, &context)
        }
        return proceed(after: exchange, result, in: attempt, &context)
    }

    private mutating func proceed(
        after exchange: Exchange, _ result: Result<Answer, CallFailure>, in attempt: Attempt,
        _ context: inout CallContext
    ) -> Action {
        switch attempt.next(after: exchange, result, key: keyStatus(context.now), &context) {
        case .send(let next):
            return send(next, in: attempt, &context)
        case .end(.success(let answer)):
            rounds.noteAnswer(answer, at: attempt.endpoint, &context)
            return reachGoal(answer, &context)
        case .end(.failure(let failure)):
            if failure.error.outcome != .notApplied, lostCopy == .none {
                lostCopy = .lost(since: attempt.startedAt, token: exchange.token)
            }
            guard let last = rounds.noteFailure(failure, at: attempt.endpoint, &context) else {
                return goOn(&context)
            }
            return missGoal(last, &context)
        }
    }

    // MARK: The outcome of a write

    private var cancelsKey: Bool { keyExpiry != nil && !request.hasBorrowedKey }

    private func keyStatus(_ now: ContinuousClock.Instant, share: Double? = nil)
        -> IdempotencyKeyExpiry.Status?
    {
        keyExpiry?.status(after: lostCopy, share: share ?? goal.share, now: now)
    }

    private func isKeyTooOld(_ now: ContinuousClock.Instant, share: Double? = nil) -> Bool {
        keyStatus(now, share: share).map { $0.left < .zero } ?? false
    }

    /// A token with another name has other keys.
    private var tokenOfLostCopy: String? {
        if keyExpiry != nil, case .lost(_, let token) = lostCopy { token } else { nil }
    }

    private mutating func reachGoal(_ answer: Answer, _ context: inout CallContext) -> Action {
        // The machine may have slept while the last request was connecting. A node that has
        // forgotten an applied write applies its copy, and accepts its cancellation.
        let mayBeForgotten =
            lostCopy != .none && answer.header("Idempotency-Replayed") == nil
            && isKeyTooOld(context.now, share: Goal.fetchAnswer.share)
        switch goal {
        case .deliver where mayBeForgotten, .cancel where mayBeForgotten:
            return missGoal(CallFailure(Self.keyTooOld), &context)
        case .fetchAnswer where mayBeForgotten:
            let text = "it may have happened twice, because its key has expired; check the data"
            return missGoal(CallFailure(AviaryError(.unavailable, text)), &context)
        case .cancel(let error):
            return .finish(.failure(error))
        case .deliver, .fetchAnswer:
            var answer = answer
            answer.followsLostCopy = lostCopy != .none
            return .finish(.success(answer))
        }
    }

    private mutating func missGoal(_ failure: CallFailure, _ context: inout CallContext) -> Action {
        let now = context.now
        var failure = failure
        switch (goal, keyStatus(now)) {
        // A lost slot has no record that a cancellation could use.
        case (.deliver, let key?)
        where lostCopy != .none && cancelsKey && failure.error.knownCode != .slotLost:
            failure.error.outcome = .notApplied
            goal = .cancel(failure.error)
            // The last attempt may have been one that is not cut short.
            endOfAllowance = max(endOfAllowance, now + .seconds(2))
            let cancellation = Request(.DELETE, key.target).repeatable().withCredentials(
                of: request)
            return beginRounds(cancellation, limit: restOfAllowance(now), &context)
        case (.deliver, _):
            if lostCopy != .none, failure.error.outcome == .notApplied, request.method != .GET {
                failure.error.outcome = .unknown
            }
            return follow(persistence.next(after: failure, &context), &context)
        case (.cancel, _) where failure.error.knownCode == .alreadyCommitted:
            goal = .fetchAnswer
            let deadline = max(endOfAllowance, now + .milliseconds(100))
            return beginRounds(request.ending(at: deadline), limit: restOfAllowance(now), &context)
        case (.cancel, let key):
            let text =
                "the write may or may not have happened (\(key?.advice ?? "")): \(failure.error)"
            return .finish(.failure(AviaryError(.outcomeUnknown, text)))
        case (.fetchAnswer, _):
            let text = "the write has happened, but \(failure.error)"
            return .finish(.failure(AviaryError(.outcomeUnknown, text, outcome: .applied)))
        }
    }

    private func restOfAllowance(_ now: ContinuousClock.Instant) -> Duration {
        limit ?? settings.timeout > .zero ? max(endOfAllowance - now, .milliseconds(100)) : .zero
    }

    // MARK: Invariants

    private func assertInvariants(of action: Action, now: ContinuousClock.Instant) {
        switch (action, phase) {
        case (.send(let sent, _, _), .reply(let exchange, let attempt)):
            assert(sent.key == nil || sent.key == request.key, "the key has changed")
            assert(
                tokenOfLostCopy == nil || exchange.token == tokenOfLostCopy,
                "the token has changed after a lost copy")
            assert(!isKeyTooOld(now), "a request leaves after its key has expired")
            assert(attempt.endsInTime(exchange), "a request may outlast its call")
        case (.sleep(let duration), .nextRound):
            assert(now + duration <= rounds.end, "a pause outlasts its call")
        case (.sleep, .endOfTrouble), (.finish(.success), .nothing):
            break
        case (.finish(.failure(let error)), .nothing):
            let isCancelled = if case .cancel = goal { true } else { false }
            let isCertain = lostCopy == .none || request.method == .GET || isCancelled
            assert(error.outcome != .notApplied || isCertain, "a lost copy is called not applied")
        default:
            assertionFailure("a call does not wait for the result of its action")
        }
    }
}

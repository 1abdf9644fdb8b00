/// Decides whether a call whose rounds have failed waits for the trouble to pass, and begins again.
struct Persistence {
    enum Next {
        case sleep(Duration)
        case beginAgain(Request)
        case end(AviaryError)
    }

    private enum Wait {
        case endOfOutage
        /// No node has room for the wait of a subscription, so the client waits instead.
        case nextPoll
        case newToken(refusal: CallFailure, until: ContinuousClock.Instant)
    }

    private var request: Request
    /// Whether the call goes on after its timeout, until a node answers or its deadline has come.
    private let outlastsOutages: Bool
    private var reportsOutage: Bool
    private var wait: Wait?

    init(_ request: Request, outlastsOutages: Bool, reportsOutage: Bool) {
        assert(request.key == nil || !outlastsOutages, "a key would expire during an outage")
        self.request = request
        self.outlastsOutages = outlastsOutages
        self.reportsOutage = reportsOutage
    }

    mutating func next(after failure: CallFailure, _ context: inout CallContext) -> Next {
        let error = failure.error
        if request.isOfSubscription, error.knownCode == .busy { return awaitNextPoll(&context) }
        guard outlastsOutages else { return .end(error) }
        if error.kind == .unavailable, !context.isCancelled {
            return awaitEndOfOutage(error, &context)
        }
        guard let refused = failure.refusedToken, let file = context.tokenFile, file.hasWorked
        else { return .end(error) }
        if file.canChange { context.notes.append(.awaitsReplacement(ofToken: refused)) }
        let end = request.cappedAtDeadline(context.now + TokenFile.maxWait)
        return awaitToken(failure, until: end, context)
    }

    mutating func nextAfterSleep(_ context: CallContext) -> Next {
        switch wait.take() {
        case .endOfOutage:
            return .beginAgain(request)
        case .nextPoll:
            var poll = request
            poll.headers["Prefer"] = nil
            return context.isCancelled ? .end(.cancelled) : .beginAgain(poll)
        case .newToken(let refusal, let end):
            return context.isCancelled
                ? .end(refusal.error) : awaitToken(refusal, until: end, context)
        case nil:
            preconditionFailure("a call has awoken without a sleep")
        }
    }

    private mutating func awaitNextPoll(_ context: inout CallContext) -> Next {
        if !exchange(&context.memory.hasReportedCrowd, with: true) {
            let text =
                "a node has no room for more waiting requests, so changes may arrive 10 s late"
            context.notes.append(.report(text))
        }
        wait = .nextPoll
        return .sleep(.seconds(8) + .seconds(2) * context.random.fraction())
    }

    private mutating func awaitEndOfOutage(_ error: AviaryError, _ context: inout CallContext)
        -> Next
    {
        request.backoff = .slowest
        let pause = request.backoff.next(chance: context.random.fraction())
        if let deadline = request.deadline, context.now + pause >= deadline { return .end(error) }
        if exchange(&reportsOutage, with: false) {
            context.notes.append(.report("no node is available; still trying"))
        }
        wait = .endOfOutage
        return .sleep(pause)
    }

    private mutating func awaitToken(
        _ refusal: CallFailure, until end: ContinuousClock.Instant, _ context: CallContext
    ) -> Next {
        if context.tokenFile?.token != refusal.refusedToken { return .beginAgain(request) }
        guard context.tokenFile?.canChange == true, context.now < end else {
            return .end(refusal.error)
        }
        wait = .newToken(refusal: refusal, until: end)
        return .sleep(.milliseconds(250))
    }
}

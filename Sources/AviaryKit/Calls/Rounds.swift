/// Goes through the addresses with one request, with pauses between the rounds, until its time is over.
struct Rounds {
    enum Next {
        case attempt(Attempt)
        case pause(Duration)
        case giveUp
    }

    private enum Position {
        case beforeRound
        /// `mayReconnect`: one address in a round gets a second attempt, if an old connection fails.
        case inRound(waiting: ArraySlice<Int>, mayReconnect: Bool)
        case over
    }

    let request: Request
    /// No pause lasts beyond this time.
    let end: ContinuousClock.Instant
    private let start: ContinuousClock.Instant
    /// Cuts an attempt short.
    private let cutoff: ContinuousClock.Instant?
    /// After this time, a round is not completed.
    private let lastStart: ContinuousClock.Instant?
    /// Whether this is a command without `--timeout`.
    private let hasDefaultLimit: Bool
    private let settings: ClientSettings
    private var position: Position = .beforeRound
    private var round: Int = 0
    private var backoff: Backoff
    /// Nil after the first attempt.
    private var firstWait: Duration?
    private(set) var failures: AddressFailures

    /// `limit` replaces the client's timeout. With zero, each address is asked once.
    init(
        _ request: Request, limit: Duration?, settings: ClientSettings, now: ContinuousClock.Instant
    ) {
        self.request = request
        self.settings = settings
        start = now
        end = request.cappedAtDeadline(now + (limit ?? settings.timeout))
        hasDefaultLimit = limit == nil && settings.statedTimeout == nil
        let isOneRound = limit ?? settings.timeout <= .zero
        let takesItsTime = isOneRound || request.hasOwnPace || hasDefaultLimit && request.isPlanned
        cutoff = takesItsTime ? request.deadline : end
        lastStart = limit == nil || isOneRound ? cutoff : end
        backoff = request.backoff
        firstWait = request.firstWait
        failures = AddressFailures(settings.endpoints)
    }

    mutating func next(_ context: inout CallContext) -> Next {
        if case .beforeRound = position {
            let order = context.memory.order.nextRound(random: context.random)
            position = .inRound(waiting: order[...], mayReconnect: true)
        }
        guard case .inRound(var waiting, let mayReconnect) = position else { return .giveUp }
        guard let index = waiting.popFirst() else { return pause(context) }
        position = .inRound(waiting: waiting, mayReconnect: mayReconnect)
        let attempted = firstWait.take().map(request.waiting) ?? request
        return .attempt(
            Attempt(
                attempted, at: index, round: round, cutoff: cutoff, settings: settings,
                now: context.now))
    }

    func noteAnswer(_ answer: Answer, at index: Int, _ context: inout CallContext) {
        context.memory.order.prefer(index)
        // A node without a leader learns of no changes. So do not wait there again.
        if answer.header("Aviary-Role") == "looking" { context.memory.order.failOver(index) }
    }

    /// - Returns: The failure that ends the rounds; nil if they go on.
    mutating func noteFailure(_ failure: CallFailure, at index: Int, _ context: inout CallContext)
        -> CallFailure?
    {
        guard case .inRound(let waiting, let mayReconnect) = position else {
            preconditionFailure("an attempt has ended outside a round")
        }
        guard failure.error.isTemporary else {
            if failure.error.code != nil { context.memory.order.prefer(index) }
            return failure
        }
        if context.isCancelled { return CallFailure(.cancelled) }
        if failure.isOfOldConnection, mayReconnect {
            position = .inRound(waiting: [index] + waiting, mayReconnect: false)
        } else {
            // Otherwise a frozen node would use up the time of each short call.
            context.memory.order.failOver(index)
        }
        if request.hasOneAttempt
            || failure.contact > .nothing && request.isFinal(failure.error, context.now - start)
        {
            return failure
        }
        failures.add(failure, at: index)
        if let lastStart, context.now >= lastStart - .milliseconds(5) {
            position = .inRound(waiting: [], mayReconnect: false)
        }
        return failures.certificateError.map(CallFailure.init)
    }

    private mutating func pause(_ context: CallContext) -> Next {
        // If nothing accepts a command's connection, the address is probably wrong.
        let isHopeless = hasDefaultLimit && !failures.hasConnected
        let left = (isHopeless ? min(end, start + .seconds(2)) : end) - context.now
        guard left > .zero else { return .giveUp }
        // The last round begins early enough to get an answer.
        guard left >= .milliseconds(300) else {
            position = .over
            return .pause(left)
        }
        position = .beforeRound
        round += 1
        let wanted = backoff.next(chance: context.random.fraction())
        return .pause(min(wanted, left - .milliseconds(250)))
    }
}

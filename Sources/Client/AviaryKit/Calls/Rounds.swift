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
        case inRound(waiting: ArraySlice<Endpoint>, mayReconnect: Bool)
        /// The time has ended before each address was asked.
        case cutShort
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
    /// The addresses of this round, and the ensemble that the client has expected at its beginning.
    private var addresses: [Endpoint] = []
    private var ensemble: String?
    private var hasChangedEnsemble: Bool = false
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
            let nodes = context.nodes
            addresses =
                settings.onlyNode.map { [$0] }
                ?? context.memory.order.nextRound(of: nodes, random: context.random)
                .filter { nodes.mayAsk($0, for: request.target) }
            ensemble = nodes.ensemble
            position = .inRound(waiting: addresses[...], mayReconnect: true)
        }
        if case .cutShort = position { return pause(context) }
        guard case .inRound(var waiting, let mayReconnect) = position else { return .giveUp }
        guard let node = waiting.popFirst() else { return endRound(&context) }
        position = .inRound(waiting: waiting, mayReconnect: mayReconnect)
        let attempted = firstWait.take().map(request.waiting) ?? request
        return .attempt(
            Attempt(
                attempted, at: node, round: round, cutoff: cutoff, settings: settings,
                now: context.now))
    }

    func noteAnswer(_ answer: Answer, at node: Endpoint, _ context: inout CallContext) {
        context.memory.order.prefer(node)
        // A node without a leader learns of no changes. So do not wait there again.
        if answer.header("Aviary-Role") == "looking" { context.memory.order.failOver(node) }
    }

    /// - Returns: The failure that ends the rounds; nil if they go on.
    mutating func noteFailure(
        _ failure: CallFailure, at node: Endpoint, _ context: inout CallContext
    )
        -> CallFailure?
    {
        guard case .inRound(let waiting, let mayReconnect) = position else {
            preconditionFailure("an attempt has ended outside a round")
        }
        guard failure.error.isTemporary else {
            if failure.error.code != nil { context.memory.order.prefer(node) }
            return failure
        }
        if context.isCancelled { return CallFailure(.cancelled) }
        if failure.isOfOldConnection, mayReconnect {
            position = .inRound(waiting: [node] + waiting, mayReconnect: false)
        } else {
            // Otherwise a frozen node would use up the time of each short call.
            context.memory.order.failOver(node)
        }
        let isOfOwnNode =
            failure.contact > .nothing && failure.error.response?.isFromStranger != true
        if request.hasOneAttempt
            || isOfOwnNode && request.isFinal(failure.error, context.now - start)
        {
            return failure
        }
        failures.add(failure, at: node)
        if isLate(context), case .inRound(let rest, _) = position, !rest.isEmpty {
            position = .cutShort
        }
        return failures.certificateError(of: addresses).map(CallFailure.init)
    }

    private func isLate(_ context: CallContext) -> Bool {
        lastStart.map { context.now >= $0 - .milliseconds(5) } ?? false
    }

    /// If the nodes have refused only the name of the ensemble, they are asked again at once.
    private mutating func endRound(_ context: inout CallContext) -> Next {
        if settings.onlyNode == nil {
            context.nodes.noteFailedRound(hasMetMember: failures.hasMetMember)
        }
        guard context.nodes.ensemble != ensemble, failures.hasMetStranger, !isLate(context),
            !exchange(&hasChangedEnsemble, with: true)
        else { return pause(context) }
        position = .beforeRound
        return next(&context)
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

/// The exchanges with one address: perhaps a probe and a question for the retention, then the
/// request, and its redirects.
struct Attempt {
    enum Next {
        case send(Exchange)
        case end(Result<Answer, CallFailure>)
    }

    private static let maxRedirects: Int = 3

    let endpoint: Endpoint
    let startedAt: ContinuousClock.Instant
    private let request: Request
    private let round: Int
    /// Nil if the attempt must not be cut short.
    private let cutoff: ContinuousClock.Instant?
    private let settings: ClientSettings

    init(
        _ request: Request, at endpoint: Endpoint, round: Int, cutoff: ContinuousClock.Instant?,
        settings: ClientSettings, now: ContinuousClock.Instant
    ) {
        self.request = request
        self.endpoint = endpoint
        self.round = round
        self.cutoff = cutoff
        self.settings = settings
        startedAt = now
    }

    private var isWrite: Bool { !request.isRepeatable || request.key != nil }

    func firstExchange(key: IdempotencyKeyExpiry.Status?, _ context: CallContext) -> Exchange {
        let hasJustWritten = context.memory.lastWrite.map {
            $0.endpoint == endpoint && context.now - $0.time < .seconds(1)
        }
        let isProven = request.key != nil && hasJustWritten == true
        guard isWrite && !isProven || request.isSlow, settings.endpoints != [endpoint] else {
            return exchangeAfterProbe(key: key, now: context.now)
        }
        return Exchange(
            purpose: .probe, request: Request(.GET, isWrite ? "/readyz" : "/livez"),
            endpoint: endpoint, timeout: cutShort(.seconds(1 + round), now: context.now),
            sentAt: context.now)
    }

    func next(
        after exchange: Exchange, _ result: Result<Answer, CallFailure>,
        key: IdempotencyKeyExpiry.Status?, _ context: inout CallContext
    ) -> Next {
        let now = context.now
        switch (exchange.purpose, result) {
        case (.probe, .failure(var failure))
        where failure.error.isTemporary || failure.error.kind != .other:
            failure.error.outcome = .notApplied
            return .end(.failure(failure))
        case (.probe, _):
            return .send(exchangeAfterProbe(key: key, now: now))
        case (.retention, .failure) where key?.needsRetention == true, (.request, .failure):
            return .end(result)
        case (.retention, _):
            return .send(mainExchange(request, to: endpoint, redirects: 0, key: key, now: now))
        case (.request(let redirects), .success(let answer)):
            if isWrite { context.memory.lastWrite = (exchange.endpoint, now) }
            if request.method != .GET, !request.isAboutSession {
                context.notes.append(.writeConfirmed)
            }
            guard answer.status == 307 else { return .end(result) }
            guard redirects < Self.maxRedirects, let (other, target) = redirect(of: answer) else {
                // Behind a proxy, the other members may be out of reach. But a node usually gets
                // its missing history within seconds.
                let error = AviaryError(.unavailable, "its redirect cannot be followed")
                return .end(.failure(CallFailure(temporary: error, contact: .node)))
            }
            var moved = request
            moved.target = target
            return .send(
                mainExchange(moved, to: other, redirects: redirects + 1, key: key, now: now))
        }
    }

    /// Whether the exchange ends in time. The extra second of a write is for learning its outcome.
    func endsInTime(_ exchange: Exchange) -> Bool {
        exchange.isRepetition
            || timeLeft(exchange.sentAt).map { exchange.timeout <= $0 + .seconds(1) } ?? true
    }

    /// Another node has an older part of the history. The credentials go there too, so the
    /// connection must not be less secure.
    private func redirect(of answer: Answer) -> (endpoint: Endpoint, target: String)? {
        guard let location = answer.header("Location"),
            let (_, origin, target) = location.wholeMatch(of: /(\w+:\/\/[^\/]+)(.*)/)?.output,
            let other = Endpoint(origin), other.hasTLS == endpoint.hasTLS
        else { return nil }
        return (other, String(target))
    }

    private func exchangeAfterProbe(key: IdempotencyKeyExpiry.Status?, now: ContinuousClock.Instant)
        -> Exchange
    {
        guard let key, key.needsRetention else {
            return mainExchange(request, to: endpoint, redirects: 0, key: key, now: now)
        }
        let timeout = cutShort(.seconds(2 + round), now: now)
        let question = Request(.GET, key.target).withCredentials(of: request)
        return Exchange(
            purpose: .retention,
            request: question.with(header: "Request-Timeout", (timeout / 2).text),
            endpoint: endpoint, timeout: timeout, sentAt: now)
    }

    private func mainExchange(
        _ request: Request, to endpoint: Endpoint, redirects: Int,
        key: IdempotencyKeyExpiry.Status?, now: ContinuousClock.Instant
    ) -> Exchange {
        let request = request.waitingForRest(now: now)
        let time = AttemptTimeout(
            request, round: round, left: timeLeft(now), timeout: settings.timeout, key: key)
        return Exchange(
            purpose: .request(redirects: redirects),
            request: request.with(header: "Request-Timeout", time.nodeTimeout?.text),
            endpoint: endpoint, timeout: time.attemptTimeout, sentAt: now)
    }

    private func timeLeft(_ now: ContinuousClock.Instant) -> Duration? {
        cutoff.map { max($0 - now, .milliseconds(10)) }
    }

    private func cutShort(_ timeout: Duration, now: ContinuousClock.Instant) -> Duration {
        min(timeout, timeLeft(now) ?? .seconds(60))
    }
}

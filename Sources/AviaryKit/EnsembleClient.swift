import Synchronization

/// Sends requests to whichever node can serve them.
///
/// A write goes to another node only if it certainly had no effect, if it has an idempotency key,
/// or if it is marked as repeatable.
public final class EnsembleClient: Sendable {
    public let endpoints: [AviaryEndpoint]
    /// Added to every request.
    private let credentials: [String: String]
    private let tokenFile: TokenFile?
    private let transport: any AviaryTransport
    private let wording: (any ErrorWording)?
    /// Hears of trouble that the client deals with by itself.
    let report: @Sendable (String) -> Void
    private let environment: CallEnvironment
    /// For how long a request is tried again.
    var timeout: Duration { statedTimeout ?? .seconds(10) }
    /// Nil for a command without `--timeout`.
    private let statedTimeout: Duration?
    private let route: AddressOrder
    private let keepsOrder: Bool
    /// The default of `values` for documents; nil if none is set.
    let defaultForm: DocumentValue.Form?
    /// The node that has last served a write, and when.
    private let lastWrite: Mutex<(endpoint: Endpoint, time: ContinuousClock.Instant)?> = Mutex(nil)
    let writes: WriteCount
    private let keySlots: KeySlots = KeySlots()
    private let hasReportedWarning: Atomic<Bool> = Atomic(false)
    private let hasReportedCrowd: Atomic<Bool> = Atomic(false)
    let spellings: NumberSpellings = NumberSpellings()
    let idleSessions: IdleSessions = IdleSessions()

    /// A client with a transport of your own. The module `AviaryClient` has a simpler initializer.
    ///
    /// - Parameters:
    ///   - endpoints: The addresses, in the order in which they are tried.
    ///   - token: The token, or `@FILE` for a file that is read again when it changes.
    ///   - transport: Sends single requests.
    ///   - timeout: The limit of a call. With zero, each address is asked once.
    ///   - keepsOrder: Subscriptions and registrations use this order too, and not a random one.
    ///   - values: The default of `values` for documents.
    ///   - onTrouble: Hears of outages that are waited out.
    /// - Throws: `usage` if the token file cannot be read.
    public convenience init(
        _ endpoints: [AviaryEndpoint], token: String?, transport: any AviaryTransport,
        timeout: Duration = .seconds(10), keepsOrder: Bool = false,
        values: DocumentValue.Form? = nil,
        onTrouble: @escaping @Sendable (String) -> Void
    ) throws(AviaryError) {
        let token = withoutBlanks(token ?? "")
        let file = token.hasPrefix("@") ? try TokenFile(String(token.dropFirst())) : nil
        self.init(
            endpoints,
            credentials: token.isEmpty || file != nil ? [:] : ["Authorization": "Bearer " + token],
            tokenFile: file, transport: transport, timeout: timeout, keepsOrder: keepsOrder,
            values: values,
            wording: nil, report: onTrouble)
    }

    package init(
        _ endpoints: [Endpoint], credentials: [String: String], tokenFile: TokenFile? = nil,
        transport: any AviaryTransport,
        timeout: Duration?, keepsOrder: Bool = false, values: DocumentValue.Form? = nil,
        route: AddressOrder? = nil,
        writes: WriteCount = WriteCount(),
        wording: (any ErrorWording)?, report: @escaping @Sendable (String) -> Void,
        environment: CallEnvironment = CallEnvironment()
    ) {
        self.endpoints = endpoints
        self.credentials = credentials
        self.environment = environment
        self.transport = transport
        self.wording = wording
        self.report = report
        statedTimeout = timeout
        self.tokenFile = tokenFile
        self.writes = writes
        self.route = route ?? AddressOrder(Array(endpoints.indices))
        self.keepsOrder = keepsOrder
        defaultForm = values
    }

    /// A client for one subscription or registration. It shares the connections, and tries the nodes
    /// in a random order of its own.
    package func withRandomNodeOrder() -> EnsembleClient {
        if keepsOrder || route.isRandom { return self }
        var random = environment.random()
        return EnsembleClient(
            endpoints, credentials: credentials, tokenFile: tokenFile, transport: transport,
            timeout: statedTimeout,
            route: AddressOrder(endpoints.indices.shuffled(using: &random), isRandom: true),
            writes: writes,
            wording: wording, report: report, environment: environment)
    }

    /// A client whose writes have this message.
    package func withWriteMessage(_ message: String) -> EnsembleClient {
        var headers = credentials
        // A node stores less than this, and refuses a very long header.
        headers["Aviary-Message"] = Request.escaped(String(message.unicodeScalars.prefix(300)).utf8)
        return EnsembleClient(
            endpoints, credentials: headers, tokenFile: tokenFile, transport: transport,
            timeout: statedTimeout, keepsOrder: keepsOrder, wording: wording, report: report,
            environment: environment)
    }

    private func now() -> ContinuousClock.Instant { environment.now() }

    /// The nodes in a random order, unless the client keeps the given one.
    var spreadEndpoints: [Endpoint] { keepsOrder ? endpoints : endpoints.shuffled() }

    func valueForm(_ stated: DocumentValue.Form?) -> DocumentValue.Form {
        stated ?? defaultForm ?? .text
    }

    var hasTokenFile: Bool { tokenFile?.canChange == true }

    /// The node that the next request goes to.
    var preferredEndpoint: Endpoint? {
        route.round(environment.random()).first.map { endpoints[$0] }
    }

    /// A client for one node, perhaps with another token.
    package func pinned(_ endpoint: Endpoint, token: String? = nil) -> EnsembleClient {
        var credentials = credentials
        if let token { credentials["Authorization"] = "Bearer " + token }
        return EnsembleClient(
            [endpoint], credentials: credentials, tokenFile: token == nil ? tokenFile : nil,
            transport: transport, timeout: timeout,
            wording: wording, report: report, environment: environment)
    }

    /// Returns the first answer that is not a temporary failure.
    ///
    /// - Parameters:
    ///   - request: The request.
    ///   - limit: Replaces the timeout of the client. With zero, each address is asked once.
    /// - Returns: A node's answer with a status below 400.
    /// - Throws: The node's problem, or the reasons why no node could answer.
    public func send(_ request: AviaryRequest, within limit: Duration? = nil)
        async throws(AviaryError) -> AviaryAnswer
    {
        if let refusal = request.refusal { throw refusal }
        if request.isOfSubscription { return try await waitOrPoll(request, within: limit) }
        var (request, mayBeApplied) = (request, false)
        if let key = request.key {
            request.keyExpiry = IdempotencyKeyExpiry(
                key, isOfSlot: request.isOfSlot, now: environment.now)
        }
        let isTooLong = request.key != nil && limit ?? timeout > Self.keyLifetime
        let limit = isTooLong ? Self.keyLifetime : limit
        var end = now() + (limit ?? timeout) + Self.allowance
        var rest: Duration {
            limit ?? timeout > .zero ? max(end - now(), .milliseconds(100)) : .zero
        }
        do {
            var answer = try await firstAnswer(to: request, within: limit, &mayBeApplied)
            if mayBeApplied { answer.followsLostCopy = true }
            // The pause may have come while the last copy was connecting.
            if mayBeApplied, answer.header("Idempotency-Replayed") == nil {
                request.keyExpiry?.extendForOutcomeLookup()
                try requireValidKey(request)
            }
            return answer
        } catch var error {
            if mayBeApplied, error.outcome == .notApplied, request.method != .GET {
                error.outcome = .unknown
            }
            guard mayBeApplied, request.key != nil, let key = request.keyExpiry,
                error.code != "slot-lost"
            else { throw error }
            key.extendForOutcomeLookup()
            error.outcome = .notApplied
            // The last attempt may have been one that is not cut short.
            end = max(end, now() + .seconds(2))
            if try await cancelWrite(key, within: rest) { throw error }
        }
        do {
            (request.deadline, request.isAboutEarlierWrite) = (
                max(end - .seconds(1), now() + .milliseconds(100)), true
            )
            return try await firstAnswer(to: request, within: rest, &mayBeApplied)
        } catch {
            throw AviaryError(
                .outcomeUnknown, "the write has happened, but \(error)", outcome: .applied)
        }
    }

    /// Like `send`, for a write of znodes that gets an idempotency key, or the next write of a slot.
    package func sendOnce(_ request: Request) async throws(AviaryError) -> Answer {
        let slot = keySlots.take(token: tokenFile?.token, now: now())
        let answer = try await send(request.once(through: slot))
        keySlots.keepIfOffered(slot, in: answer, now: now())
        return answer
    }

    /// If a node has no capacity for the wait, waits here instead, and then asks without a wait.
    private func waitOrPoll(_ request: Request, within limit: Duration?) async throws(AviaryError)
        -> Answer
    {
        var request = request
        var hasLostCopy = false
        repeat {
            do {
                return try await firstAnswer(to: request, within: limit, &hasLostCopy)
            } catch  where error.code == "busy" {
                if !hasReportedCrowd.exchange(true, ordering: .relaxed) {
                    report(
                        "a node has no room for more waiting requests, so changes may arrive 10 s late"
                    )
                }
                request.headers["Prefer"] = nil
            }
        } while await environment.sleep(.seconds(8) + .seconds(2) * environment.random().fraction())
        throw .cancelled
    }

    /// The time after a limit in which a call may learn a write's outcome, or leave a queue.
    static let allowance: Duration = .seconds(3)

    /// For how long a write with a key is repeated at most.
    private static let keyLifetime: Duration = IdempotencyKeyExpiry.usualRetention / 2

    /// Makes sure that no copy of a write is applied later.
    ///
    /// - Returns: False if a copy is applied already.
    private func cancelWrite(_ key: IdempotencyKeyExpiry, within limit: Duration)
        async throws(AviaryError) -> Bool
    {
        var request = Request(.DELETE, key.target).repeatable()
        request.keyExpiry = key
        request.isAboutEarlierWrite = true
        do {
            _ = try await send(request, within: limit)
            // A node that has forgotten an applied write also accepts its cancellation.
            try requireValidKey(request)
            return true
        } catch  where error.code == "already-committed" {
            return false
        } catch {
            throw AviaryError(
                .outcomeUnknown,
                "the write may or may not have happened (\(key.advice)): \(error)")
        }
    }

    private func requireValidKey(_ request: Request) throws(AviaryError) {
        guard let key = request.keyExpiry, key.left < .zero else { return }
        throw AviaryError(
            .unavailable, "its key is too old for another attempt (idempotency.retention)")
    }

    /// Any answer of a node states the retention, also a refusal.
    private func fetchKeyRetention(
        of key: IdempotencyKeyExpiry, _ endpoint: Endpoint, attemptTimeout: Duration
    )
        async throws(AviaryError)
    {
        var question = Request(.GET, key.target).with(
            header: "Request-Timeout", (attemptTimeout / 2).text)
        question.keyExpiry = key
        do throws(AviaryError) {
            let answer = try await sendWithFileToken(
                question, endpoint, attemptTimeout: attemptTimeout)
            if !answer.isFromNode {
                throw AviaryError(foreign: answer, from: endpoint, to: question)
            }
        } catch {
            if key.needsRetention { throw error }
        }
    }

    /// Asks the nodes in turn. Sets `mayBeApplied` if the outcome of an attempt is unknown.
    private func firstAnswer(
        to request: Request, within limit: Duration?, _ mayBeApplied: inout Bool
    ) async throws(AviaryError) -> Answer {
        let start = now()
        let end = request.cappedAtDeadline(start + (limit ?? timeout))
        let isOneRound = limit ?? timeout <= .zero
        let isDefault = limit == nil && statedTimeout == nil
        let takesItsTime = isOneRound || request.hasOwnPace || isDefault && request.isPlanned
        let cutoff = takesItsTime ? request.deadline : end
        let lastStart = limit == nil || isOneRound ? cutoff : end
        var (failures, backoff) = (AddressFailures(endpoints), request.backoff)
        for round in 0... {
            var (waiting, mayReconnect) = (route.round(environment.random())[...], true)
            while let index = waiting.popFirst() {
                let sentAt = now()
                do throws(AviaryError) {
                    let answer = try await attempt(
                        request, endpoints[index], round: round, until: cutoff)
                    // A node without a leader learns of no changes. So do not wait there again.
                    let isCutOff = answer.header("Aviary-Role") == "looking"
                    route.prefer(index)
                    if isCutOff { route.failOver(index) }
                    return answer
                } catch {
                    if error.outcome != .notApplied {
                        mayBeApplied = true
                        request.keyExpiry?.noteUnknownOutcome(sentAt: sentAt)
                    }
                    guard error.isTemporary else {
                        if error.code != nil { route.prefer(index) }
                        throw error
                    }
                    if Task.isCancelled { throw .cancelled }
                    if error.isOfOldConnection, exchange(&mayReconnect, with: false) {
                        waiting = [index] + waiting
                    } else {
                        // Otherwise a frozen node would use up the time of each short call.
                        route.failOver(index)
                    }
                    if request.hasOneAttempt || request.isOfSubscription && error.code == "busy" {
                        throw error
                    }
                    failures.add(error, at: index)
                    if let refusal = failures.certificateError { throw refusal }
                    if let lastStart, now() >= lastStart - .milliseconds(5) { break }
                }
            }
            // If nothing accepts a command's connection, the address is probably wrong.
            let left =
                (isDefault && !failures.hasConnected ? min(end, start + .seconds(2)) : end) - now()
            guard left > .zero else { break }
            // The last round begins early enough to get an answer.
            let isOver = left < .milliseconds(300)
            guard
                await environment.sleep(
                    isOver
                        ? left
                        : min(
                            backoff.next(chance: environment.random().fraction()),
                            left - .milliseconds(250)))
            else {
                throw .cancelled
            }
            if isOver { break }
        }
        throw failures.outageError(request, mayBeApplied: mayBeApplied, wording)
    }

    /// Like `send`, but continues until a node answers, or until the request's deadline. Unless
    /// `isQuiet`, reports an outage once.
    package func sendUntilAnswered(_ request: Request, isQuiet: Bool = false)
        async throws(AviaryError)
        -> Answer
    {
        var (request, hasWarned, hasLostCopy) = (request, isQuiet, false)
        while true {
            do {
                var answer = try await send(request)
                if hasLostCopy { answer.followsLostCopy = true }
                return answer
            } catch  where error.kind == .unavailable && !Task.isCancelled {
                if error.outcome != .notApplied { hasLostCopy = true }
                request.backoff = .slowest
                let delay = request.backoff.next(chance: environment.random().fraction())
                if let deadline = request.deadline, now() + delay >= deadline { throw error }
                if !exchange(&hasWarned, with: true) {
                    report("no node is available; still trying")
                }
                _ = await environment.sleep(delay)
            } catch  where error.code == "unauthenticated" {
                guard let tokenFile, let refused = error.refusedToken, tokenFile.hasWorked else {
                    throw error
                }
                if error.outcome != .notApplied { hasLostCopy = true }
                if tokenFile.isNewRefusal(refused) {
                    report("the token in \(tokenFile.path) is refused; waiting 30 s for a new one")
                }
                let end = request.cappedAtDeadline(now() + TokenFile.maxWait)
                guard await tokenFile.waitForChange(from: refused, before: end, in: environment)
                else { throw error }
            }
        }
    }

    private func attempt(
        _ request: Request, _ endpoint: Endpoint, round: Int, until cutoff: ContinuousClock.Instant?
    ) async throws(AviaryError) -> Answer {
        var left: Duration? { cutoff.map { max($0 - now(), .milliseconds(10)) } }
        // If a write goes to a node that hangs, its outcome is unknown. So check the node first.
        // And a slow request would wait for such a node for a long time.
        let isWrite = !request.isRepeatable || request.key != nil
        let isProven =
            request.key != nil
            && lastWrite.withLock {
                $0.map { $0.endpoint == endpoint && now() - $0.time < .seconds(1) } ?? false
            }
        if isWrite && !isProven || request.isSlow, endpoints.count > 1 {
            var probe = Request(.GET, isWrite ? "/readyz" : "/livez")
            probe.keyExpiry = request.keyExpiry
            do {
                _ = try await sendWithFileToken(
                    probe, endpoint,
                    attemptTimeout: min(.seconds(1 + round), left ?? .seconds(60)))
            } catch var error {
                error.outcome = .notApplied
                // A proxy may pass on only /v1.
                if error.isTemporary || error.kind != .other { throw error }
            }
        }
        if let key = request.keyExpiry, key.needsRetention {
            try await fetchKeyRetention(
                of: key, endpoint, attemptTimeout: min(.seconds(2 + round), left ?? .seconds(60)))
        }
        var (request, endpoint) = (request, endpoint)
        for _ in 0..<4 {
            let time = AttemptTimeout(request, round: round, left: left, timeout: timeout)
            request = request.with(header: "Request-Timeout", time.nodeTimeout?.text)
            let answer = try await sendWithFileToken(
                request, endpoint, attemptTimeout: time.attemptTimeout)
            guard answer.isFromNode else {
                throw AviaryError(foreign: answer, from: endpoint, to: request)
            }
            if isWrite { lastWrite.withLock { [endpoint] in $0 = (endpoint, now()) } }
            writes.countIfWrite(request)
            guard answer.status == 307 else { return answer }
            // Another node has an older part of the history. The credentials go there too, so the
            // connection must not be less secure.
            guard let location = answer.header("Location"),
                let (_, origin, target) = location.wholeMatch(of: /(\w+:\/\/[^\/]+)(.*)/)?.output,
                let other = Endpoint(origin), other.hasTLS == endpoint.hasTLS
            else { break }
            (request.target, endpoint) = (String(target), other)
        }
        // Behind a proxy, the other members may be out of reach. But a node usually gets its
        // missing history within seconds.
        var failure = AviaryError(.unavailable, "its redirect cannot be followed")
        (failure.isTemporary, failure.contact) = (true, .node)
        throw failure
    }

    /// Adds the token of the file. After a 401, repeats the request once if the file has changed.
    private func sendWithFileToken(
        _ request: Request, _ endpoint: Endpoint, attemptTimeout: Duration, mayRepeat: Bool = true
    ) async throws(AviaryError) -> Answer {
        guard request.headers["Authorization"] == nil, let tokenFile,
            case let token = request.keyExpiry?.token(newest: tokenFile.token) ?? tokenFile.token,
            !token.isEmpty
        else { return try await transmit(request, endpoint, attemptTimeout: attemptTimeout) }
        do {
            let signed = request.with(header: "Authorization", "Bearer " + token)
            let answer = try await transmit(signed, endpoint, attemptTimeout: attemptTimeout)
            if answer.isFromNode { tokenFile.noteSuccess() }
            return answer
        } catch var error {
            if error.kind == .notFound { tokenFile.noteSuccess() }
            guard error.code == "unauthenticated", error.outcome == .notApplied else { throw error }
            error.refusedToken = token.hashValue
            guard mayRepeat, request.file == nil, tokenFile.token != token else { throw error }
            return try await sendWithFileToken(
                request, endpoint, attemptTimeout: attemptTimeout, mayRepeat: false)
        }
    }

    private func transmit(
        _ request: Request, _ endpoint: Endpoint, attemptTimeout: Duration
    ) async throws(AviaryError) -> Answer {
        var request = request
        request.headers.merge(credentials) { own, _ in own }
        guard request.headers.allSatisfy({ ($0 + $1).utf8.allSatisfy { $0 >= 0x20 } }) else {
            throw AviaryError(.usage, "a token, a user, a tag or a fence must be one line")
        }
        try requireValidKey(request)
        if Task.isCancelled { throw .cancelled }
        var failure: AviaryError
        let sentAt = now()
        switch await transport.send(request, to: endpoint, patience: attemptTimeout) {
        case .success(var answer):
            answer.endpoint = endpoint
            answer.sentAt = sentAt
            if answer.isFromNode { request.keyExpiry?.noteRetention(in: answer) }
            if request.headers["Aviary-Message"] != nil,
                let warning = answer.header("Aviary-Warning"),
                !hasReportedWarning.exchange(true, ordering: .relaxed)
            {
                report("warning: \(warning)")
            }
            // The caller judges other pages, because they are harmless as answers to a probe.
            if answer.status < (answer.isFromNode ? 400 : 500) { return answer }
            guard answer.isFromNode else {
                throw AviaryError(foreign: answer, from: endpoint, to: request)
            }
            failure = AviaryError(answer, wording)
            if failure.kind == .outcomeUnknown {
                failure.isTemporary = request.isRepeatable && failure.code != "slot-lost"
            }
            if request.keyExpiry?.isOfSlot == true, KeySlots.isRefusalOfOlderNode(answer) {
                // A proxy may have passed the write on to a newer node before.
                failure = AviaryError(.unavailable, "it went back to 0.6", outcome: .unknown)
                failure.isTemporary = true
                failure.contact = .node
            }
            // The write is applied, and another node has its answer.
            if request.key != nil, failure.code == "node-behind" { failure.isTemporary = true }
            if request.file != nil { failure.isTemporary = false }
        case .failure(let error) where error.stage == .refusedCertificate:
            failure = AviaryError(.denied, code: "certificate", error.reason)
            failure.isTemporary = true
        case .failure(let error)
        where error.stage == .connecting || error.stage == .sent && request.isRepeatable:
            failure = AviaryError(.unavailable, error.reason)
            failure.isTemporary = true
            failure.isOfOldConnection = error.isOfOldConnection
            if error.stage == .sent { (failure.outcome, failure.contact) = (.unknown, .silence) }
        case .failure(let error) where request.isRepeatable:
            failure = AviaryError(.unavailable, "\(endpoint): \(error.reason)")
            failure.outcome = .unknown
        case .failure(let error):
            failure = AviaryError(
                .outcomeUnknown,
                "\(endpoint): \(error.reason); the write may or may not have happened")
        }
        throw failure
    }
}

import Synchronization

/// Sends requests to whichever node can serve them.
///
/// A write goes to another node only if it certainly had no effect, if it has an idempotency key,
/// or if it is marked as repeatable.
public final class EnsembleClient: Sendable {
    public let endpoints: [AviaryEndpoint]
    /// Added to every request.
    private let credentials: [String: String]
    private let transport: any AviaryTransport
    private let wording: (any Wording)?
    /// Hears of trouble that the client deals with by itself.
    let report: @Sendable (String) -> Void
    /// The clock for the age of keys. It goes on while the process is stopped or the machine sleeps.
    private let now: @Sendable () -> ContinuousClock.Instant
    /// For how long a request is tried again.
    private let timeout: Duration
    /// The same, if no node accepts a connection. The address is then probably wrong.
    private let timeoutWithoutNodes: Duration
    /// The index of the endpoint that is asked first: the last one that has worked.
    private let preferred = Atomic(0)
    /// The node that has last served a write, and when.
    private let lastWrite: Mutex<(endpoint: Endpoint, time: ContinuousClock.Instant)?> = Mutex(nil)

    /// A client with a transport of your own. The module `AviaryClient` has a simpler initializer.
    public convenience init(
        _ endpoints: [AviaryEndpoint], token: String?, transport: any AviaryTransport,
        timeout: Duration = .seconds(10), onTrouble: @escaping @Sendable (String) -> Void
    ) throws(AviaryError) {
        let token = withoutBlanks(token ?? "")
        guard !token.hasPrefix("@") else {
            throw AviaryError(.usage, "pass the token itself, and not @FILE")
        }
        self.init(
            endpoints, credentials: token.isEmpty ? [:] : ["Authorization": "Bearer " + token],
            transport: transport, timeout: timeout, wording: nil, report: onTrouble)
    }

    package init(
        _ endpoints: [Endpoint], credentials: [String: String], transport: any AviaryTransport,
        timeout: Duration?, wording: (any Wording)?, report: @escaping @Sendable (String) -> Void,
        now: @escaping @Sendable () -> ContinuousClock.Instant = { .now }
    ) {
        (self.endpoints, self.credentials, self.now) = (endpoints, credentials, now)
        (self.transport, self.wording, self.report) = (transport, wording, report)
        self.timeout = timeout ?? .seconds(10)
        timeoutWithoutNodes = timeout ?? .seconds(2)
    }

    /// A client for one node, perhaps with another token.
    package func only(_ endpoint: Endpoint, token: String? = nil) -> EnsembleClient {
        var credentials = credentials
        if let token { credentials["Authorization"] = "Bearer " + token }
        return EnsembleClient(
            [endpoint], credentials: credentials, transport: transport, timeout: timeout,
            wording: wording, report: report, now: now)
    }

    /// Returns the first answer that is not a temporary failure.
    ///
    /// - Parameters:
    ///   - request: The request.
    ///   - limit: Replaces the timeout of the client.
    /// - Returns: A node's answer with a status below 400.
    /// - Throws: The node's problem, or the reasons why no node could answer.
    public func send(_ request: AviaryRequest, within limit: Duration? = nil)
        async throws(AviaryError) -> AviaryAnswer
    {
        var (request, mayBeApplied) = (request, false)
        if request.key != nil { request.keyExpiry = now() + Self.keyLifetime * 1.5 }
        let isTooLong = request.key != nil && limit ?? timeout > Self.keyLifetime
        let limit = isTooLong ? Self.keyLifetime : limit
        do {
            let answer = try await firstAnswer(to: request, within: limit, &mayBeApplied)
            // The pause may have come while the last copy was connecting.
            if mayBeApplied, answer.header("Idempotency-Replayed") == nil {
                try requireValidKey(request)
            }
            return answer
        } catch var error {
            if mayBeApplied, error.outcome == .notApplied, request.method != .GET {
                error.outcome = .unknown
            }
            guard mayBeApplied, let key = request.key else { throw error }
            error.outcome = .notApplied
            if try await cancel(key, before: request.keyExpiry) { throw error }
        }
        do {
            return try await firstAnswer(to: request, within: limit, &mayBeApplied)
        } catch {
            throw AviaryError(
                .outcomeUnknown, "the write has happened, but \(error)", outcome: .applied)
        }
    }

    /// For how long a write with a key is repeated at most. The last round and the cancellation get
    /// half as much time again. Nodes keep a key for ten minutes.
    private static let keyLifetime = Duration.seconds(300)

    /// Makes sure that no copy of a write is applied later.
    ///
    /// - Returns: False if a copy is applied already.
    private func cancel(_ key: String, before expiry: ContinuousClock.Instant?)
        async throws(AviaryError) -> Bool
    {
        var request = Request(.DELETE, "/v1/outcomes/" + key).repeatable()
        request.keyExpiry = expiry
        do {
            _ = try await send(request, within: min(timeout, .seconds(5)))
            // A node that has forgotten an applied write also accepts its cancellation.
            try requireValidKey(request)
            return true
        } catch  where error.code == "already-committed" {
            return false
        } catch {
            throw AviaryError(
                .outcomeUnknown,
                "the write may or may not have happened (see /v1/outcomes/\(key)): \(error)")
        }
    }

    private func requireValidKey(_ request: Request) throws(AviaryError) {
        guard let expiry = request.keyExpiry, now() > expiry else { return }
        throw AviaryError(
            .unavailable, "the write began too long ago to be sent safely; was this program paused?"
        )
    }

    /// Asks the nodes in turn. Sets `mayBeApplied` if the outcome of an attempt is unknown.
    private func firstAnswer(
        to request: Request, within limit: Duration?, _ mayBeApplied: inout Bool
    ) async throws(AviaryError) -> Answer {
        let start = ContinuousClock.now
        var reasons = [String?](repeating: nil, count: endpoints.count)
        var (hasReachedNode, lacksLeader) = (false, false)
        for round in 0... {
            let first = preferred.load(ordering: .relaxed)
            for index in endpoints.indices.map({ ($0 + first) % endpoints.count }) {
                do throws(AviaryError) {
                    let answer = try await attempt(request, endpoints[index], round: round)
                    // A node without a leader learns of no changes. So do not wait there again.
                    let isCutOff = answer.header("Aviary-Role") == "looking"
                    preferred.store(isCutOff ? index + 1 : index, ordering: .relaxed)
                    return answer
                } catch {
                    if error.outcome != .notApplied { mayBeApplied = true }
                    guard error.isTemporary, !Task.isCancelled else {
                        if error.code != nil { preferred.store(index, ordering: .relaxed) }
                        throw error
                    }
                    reasons[index] = "\(endpoints[index]): \(error)"
                    hasReachedNode = hasReachedNode || error.hasReachedNode
                    lacksLeader = lacksLeader || ["electing", "no-quorum"].contains(error.code)
                    if let limit, .now - start > limit { break }
                }
            }
            let allowed = limit ?? (hasReachedNode ? timeout : timeoutWithoutNodes)
            guard .now - start < allowed, await pause(.milliseconds(200)) else { break }
        }
        let lines = reasons.compactMap { $0.map { "\n  " + $0 } }.joined()
        // If an attempt may be applied, `send` reports this failure only after it has cancelled it.
        let isUnchanged = !mayBeApplied || request.key != nil || request.method == .GET
        let summary =
            lacksLeader
            ? "no leader" + (isUnchanged ? ", nothing was changed" : "")
            : "no node can serve the request"
        let advice =
            wording.map { "\n" + $0.advice(for: request, hasReachedNode: hasReachedNode) } ?? ""
        throw AviaryError(.unavailable, "\(summary):\(lines)\(advice)")
    }

    /// Like `send`, but continues until a node answers. Unless `isQuiet`, reports an outage once.
    package func persist(_ request: Request, isQuiet: Bool = false) async throws(AviaryError)
        -> Answer
    {
        var hasWarned = isQuiet
        while true {
            do {
                return try await send(request)
            } catch  where error.kind == .unavailable && !Task.isCancelled {
                if !exchange(&hasWarned, with: true) {
                    report("no node is available; still trying")
                }
                _ = await pause(.milliseconds(200))
            }
        }
    }

    private func attempt(
        _ request: Request, _ endpoint: Endpoint, round: Int
    ) async throws(AviaryError) -> Answer {
        // If a write goes to a node that hangs, its outcome is unknown. So check the node first.
        // And a slow request would wait for such a node for a long time.
        let isWrite = !request.isRepeatable || request.key != nil
        let isProven =
            request.key != nil
            && lastWrite.withLock {
                $0.map { $0.endpoint == endpoint && .now - $0.time < .seconds(1) } ?? false
            }
        if isWrite && !isProven || request.isSlow, endpoints.count > 1 {
            do {
                _ = try await ask(
                    Request(.GET, isWrite ? "/readyz" : "/livez"), endpoint,
                    patience: .seconds(1 + round))
            } catch var error {
                error.outcome = .notApplied
                // A proxy may pass on only /v1.
                if error.isTemporary || error.kind != .other { throw error }
            }
        }
        // A node answers a write within its own deadline, which is 10 s by default.
        let usual = request.isRepeatable ? .seconds(2 + 4 * round) : timeout + .seconds(5)
        var (request, endpoint) = (request, endpoint)
        if request.key != nil || request.method == .GET && request.patience == nil {
            // The node answers before the client gives up. It can then say that nothing has changed.
            let limit = min(timeout, usual - .seconds(1))
            request = request.with(header: "Request-Timeout", limit.text)
        }
        for _ in 0..<4 {
            let answer = try await ask(request, endpoint, patience: request.patience ?? usual)
            guard answer.isFromNode else {
                throw AviaryError(foreign: answer, from: endpoint, to: request)
            }
            if isWrite { lastWrite.withLock { [endpoint] in $0 = (endpoint, .now) } }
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
        (failure.isTemporary, failure.hasReachedNode) = (true, true)
        throw failure
    }

    private func ask(
        _ request: Request, _ endpoint: Endpoint, patience: Duration
    ) async throws(AviaryError) -> Answer {
        var request = request
        request.headers.merge(credentials) { own, _ in own }
        guard request.headers.allSatisfy({ ($0 + $1).utf8.allSatisfy { $0 >= 0x20 } }) else {
            throw AviaryError(.usage, "a token, a user, a tag or a fence must be one line")
        }
        try requireValidKey(request)
        var failure: AviaryError
        switch await transport.send(request, to: endpoint, patience: patience) {
        case .success(var answer):
            answer.endpoint = endpoint
            if answer.status < 400 { return answer }
            failure = AviaryError(answer, from: endpoint, wording)
            if failure.kind == .outcomeUnknown { failure.isTemporary = request.isRepeatable }
            // The write is applied, and another node has its answer.
            if request.key != nil, failure.code == "node-behind" { failure.isTemporary = true }
            if request.file != nil { failure.isTemporary = false }
        case .failure(let error) where error.stage == .refusedCertificate:
            failure = AviaryError(.denied, code: "certificate", "\(endpoint): \(error.reason)")
        case .failure(let error)
        where error.stage == .connecting || error.stage == .sent && request.isRepeatable:
            failure = AviaryError(.unavailable, error.reason)
            failure.isTemporary = true
            failure.hasReachedNode = error.stage == .sent
            if error.stage == .sent { failure.outcome = .unknown }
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

/// Sleeps. Returns false if the task is cancelled first.
package func pause(_ duration: Duration) async -> Bool {
    (try? await Task.sleep(for: duration)) != nil
}

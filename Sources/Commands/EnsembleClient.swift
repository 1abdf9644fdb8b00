import Foundation
import Jute
import NIOHTTP1
import Synchronization
import TLS

/// Sends requests to whichever node can serve them.
///
/// A write goes to another node only if it certainly had no effect, if it has an idempotency key,
/// or if it is marked as repeatable.
final class EnsembleClient: Sendable {
    let endpoints: [Endpoint]
    /// Added to every request.
    private let credentials: HTTPHeaders
    private let tls: TLSContext?
    /// For how long a request is tried again.
    private let timeout: Duration
    /// The same, if no node accepts a connection. The address is then probably wrong.
    private let timeoutWithoutNodes: Duration
    /// The index of the endpoint that is asked first: the last one that has worked.
    private let preferred = Atomic(0)

    init(_ endpoints: [Endpoint], credentials: HTTPHeaders, tls: TLSContext?, timeout: Duration?) {
        self.endpoints = endpoints
        self.credentials = credentials
        self.tls = tls
        self.timeout = timeout ?? .seconds(10)
        timeoutWithoutNodes = timeout ?? .seconds(2)
    }

    /// A client for one node, perhaps with another token.
    func only(_ endpoint: Endpoint, token: String? = nil) -> EnsembleClient {
        var credentials = credentials
        if let token { credentials.replaceOrAdd(name: "Authorization", value: "Bearer " + token) }
        return EnsembleClient([endpoint], credentials: credentials, tls: tls, timeout: timeout)
    }

    /// Returns the first answer that is not a temporary failure.
    ///
    /// - Parameters:
    ///   - request: The request.
    ///   - limit: Replaces the timeout of the client.
    /// - Returns: An answer with a status below 400.
    /// - Throws: The node's problem, or the reasons why no node could answer.
    func send(_ request: Request, within limit: Duration? = nil) async throws(ClientFailure)
        -> Answer
    {
        var mayBeApplied = false
        let limit = request.key != nil && timeout > Self.keyLifetime ? Self.keyLifetime : limit
        do {
            return try await firstAnswer(to: request, within: limit, &mayBeApplied)
        } catch {
            guard mayBeApplied, let key = request.key else { throw error }
            if try await cancel(key) { throw error }
        }
        do {
            return try await firstAnswer(to: request, within: limit, &mayBeApplied)
        } catch {
            throw ClientFailure(.outcomeUnknown, "the write has happened, but \(error)")
        }
    }

    /// For how long a write with a key is repeated at most. Nodes keep a key for ten minutes.
    private static let keyLifetime = Duration.seconds(300)

    /// Makes sure that no copy of a write is applied later.
    ///
    /// - Returns: False if a copy is applied already.
    private func cancel(_ key: String) async throws(ClientFailure) -> Bool {
        do {
            _ = try await send(
                Request(.DELETE, "/v1/outcomes/" + key).repeatable(),
                within: min(timeout, .seconds(5)))
            return true
        } catch  where error.code == "already-committed" {
            return false
        } catch {
            throw ClientFailure(
                .outcomeUnknown,
                "the write may or may not have happened (see /v1/outcomes/\(key)): \(error)")
        }
    }

    /// Asks the nodes in turn. Sets `mayBeApplied` if the outcome of an attempt is unknown.
    private func firstAnswer(
        to request: Request, within limit: Duration?, _ mayBeApplied: inout Bool
    ) async throws(ClientFailure) -> Answer {
        let start = ContinuousClock.now
        var reasons = [String?](repeating: nil, count: endpoints.count)
        var (hasReachedNode, lacksLeader) = (false, false)
        for round in 0... {
            let first = preferred.load(ordering: .relaxed)
            for index in endpoints.indices.map({ ($0 + first) % endpoints.count }) {
                do throws(ClientFailure) {
                    let answer = try await attempt(request, endpoints[index], round: round)
                    // A node without a leader learns of no changes. So do not wait there again.
                    let isCutOff = answer.headers.first(name: "Aviary-Role") == "looking"
                    preferred.store(isCutOff ? index + 1 : index, ordering: .relaxed)
                    return answer
                } catch {
                    if error.mayBeApplied { mayBeApplied = true }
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
        let hint = hasReachedNode ? Self.hint(for: request) : Self.addressHint
        throw ClientFailure(.unavailable, "\(summary):\(lines)\n\(hint)")
    }

    private static func hint(for request: Request) -> String {
        if request.target == "/v1/cluster" { return "The logs of the nodes may say why." }
        return "`aviary status` says why."
            + (request.hasLocalForm ? " With --local, a node answers from its own state." : "")
    }

    private static var addressHint: String {
        let hasService = FileManager.default.fileExists(atPath: "/etc/aviary/aviary.cfg")
        let start =
            hasService
            ? "check `systemctl status aviary`." : "start some with `aviary local`."
        return "Name the right nodes with --endpoints or AVIARY_ENDPOINTS, or " + start
    }

    /// Like `send`, but continues until a node answers. Unless `isQuiet`, reports an outage once.
    func persist(_ request: Request, isQuiet: Bool = false) async throws(ClientFailure) -> Answer {
        var hasWarned = isQuiet
        while true {
            do {
                return try await send(request)
            } catch  where error.status == .unavailable && !Task.isCancelled {
                if !exchange(&hasWarned, with: true) { note("no node is available; still trying") }
                _ = await pause(.milliseconds(200))
            }
        }
    }

    private func attempt(
        _ request: Request, _ endpoint: Endpoint, round: Int
    ) async throws(ClientFailure) -> Answer {
        // If a write goes to a node that hangs, its outcome is unknown. So check the node first.
        // And a slow request would wait for such a node for a long time.
        let isWrite = !request.isRepeatable || request.key != nil
        if isWrite || request.isSlow, endpoints.count > 1 {
            let probe = Request(.GET, isWrite ? "/readyz" : "/livez")
            _ = try await ask(probe, endpoint, patience: .seconds(1 + round))
        }
        // A node answers a write within its own deadline, which is 10 s by default.
        let usual = request.isRepeatable ? .seconds(2 + 4 * round) : timeout + .seconds(5)
        var (request, endpoint) = (request, endpoint)
        if request.key != nil || request.method == .GET && request.patience == nil {
            // The node answers before the client gives up. It can then say that nothing has changed.
            let limit = min(timeout, usual - .seconds(1))
            request = request.with(header: "Request-Timeout", "\(limit.milliseconds)ms")
        }
        for _ in 0..<4 {
            let answer = try await ask(request, endpoint, patience: request.patience ?? usual)
            guard answer.status == 307 else { return answer }
            // Another node has an older part of the history. The credentials go there too, so the
            // connection must not be less secure.
            guard let location = answer.headers.first(name: "Location"),
                let (_, origin, target) = location.wholeMatch(of: /(\w+:\/\/[^\/]+)(.*)/)?.output,
                let other = Endpoint(origin), other.hasTLS == endpoint.hasTLS
            else { break }
            (request.target, endpoint) = (String(target), other)
        }
        // Behind a proxy, the other members may be out of reach. But a node usually gets its
        // missing history within seconds.
        var failure = ClientFailure(.unavailable, "its redirect cannot be followed")
        (failure.isTemporary, failure.hasReachedNode) = (true, true)
        throw failure
    }

    private func ask(
        _ request: Request, _ endpoint: Endpoint, patience: Duration
    ) async throws(ClientFailure) -> Answer {
        var request = request
        request.headers.add(contentsOf: credentials)
        var failure: ClientFailure
        switch await Exchange.send(request, to: endpoint, tls: tls, patience: patience) {
        case .success(let answer):
            if answer.status < 400 { return answer }
            failure = ClientFailure(answer, from: endpoint)
            if failure.status == .outcomeUnknown { failure.isTemporary = request.isRepeatable }
            // The write is applied, and another node has its answer.
            if request.key != nil, failure.code == "node-behind" { failure.isTemporary = true }
            if case .file = request.body { failure.isTemporary = false }
        case .failure(let error) where error.stage == .refusedCertificate:
            failure = ClientFailure(
                .denied,
                "\(endpoint): \(error.reason.trimmingCharacters(in: [" ", "."])); see --cacert and --cert"
            )
        case .failure(let error)
        where error.stage == .connecting || error.stage == .sent && request.isRepeatable:
            failure = ClientFailure(.unavailable, error.reason)
            failure.isTemporary = true
            failure.hasReachedNode = error.stage == .sent
            failure.mayBeApplied = error.stage == .sent
        case .failure(let error) where request.isRepeatable:
            failure = ClientFailure(.unavailable, "\(endpoint): \(error.reason)")
            failure.mayBeApplied = true
        case .failure(let error):
            failure = ClientFailure(
                .outcomeUnknown,
                "\(endpoint): \(error.reason); the write may or may not have happened")
        }
        throw failure
    }
}

/// Sleeps. Returns false if the task is cancelled first.
func pause(_ duration: Duration) async -> Bool {
    (try? await Task.sleep(for: duration)) != nil
}

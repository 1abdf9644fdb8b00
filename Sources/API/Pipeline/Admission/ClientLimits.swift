import APITypes
import Access
import HTTPServer
package import Synchronization

/// A token bucket: allows a number of events each second on average, and a larger number at once.
struct TokenBucket {
    private let perSecond: Double
    private let burst: Double
    private var left: Double
    private var updatedAt: Uptime?

    init(perSecond: Int, burst: Int) {
        self.perSecond = Double(perSecond)
        self.burst = Double(burst)
        left = Double(burst)
    }

    mutating func isUsedUp(at now: Uptime) -> Bool {
        if let updatedAt, now > updatedAt {
            left = min(burst, left + perSecond * ((now - updatedAt) / .seconds(1)))
        }
        updatedAt = max(updatedAt ?? now, now)
        return left < 1
    }

    /// Counts an event, and returns whether it is allowed.
    mutating func take(at now: Uptime) -> Bool {
        if isUsedUp(at: now) { return false }
        left -= 1
        return true
    }

    /// Counts an event that has already happened. Several threads may each have been allowed the
    /// last one. The next event then has to wait longer.
    mutating func count(at now: Uptime) {
        _ = isUsedUp(at: now)
        left -= 1
    }
}

/// A state for each of the most recent clients. Older clients are forgotten, so anonymous clients
/// with many addresses cannot fill the memory.
struct RecentClients<State: Sendable>: Sendable {
    private static var generationSize: Int { 8_192 }

    private let initial: State
    private var newer: [String: State] = [:]
    private var older: [String: State] = [:]

    init(_ initial: State) { self.initial = initial }

    mutating func update<Result>(_ client: String, _ change: (inout State) -> Result) -> Result {
        if newer[client] == nil {
            let known = older.removeValue(forKey: client)
            if newer.count >= Self.generationSize { older = exchange(&newer, with: [:]) }
            newer[client] = known
        }
        let initial = initial
        return change(&newer[client, default: initial])
    }
}

extension Credentials {
    /// Who a request counts for in the limits: a name in `http.tokens`, or else an address.
    func rateLimitKey(of head: HTTPRequestHead) -> String {
        (principal?.knownName).map { "name \($0)" } ?? head.peerNetwork
    }
}

/// Limits the number of requests of each client (`http.rate.max`).
package final class RateLimit: Sendable {
    /// Nil if there is no limit.
    private let clients: Mutex<RecentClients<TokenBucket>?> = Mutex(nil)
    private let isOn: Atomic<Bool> = Atomic(false)

    init(perSecond: Int?) { set(perSecond: perSecond) }

    package func set(perSecond: Int?) {
        let fresh = perSecond.map { RecentClients(TokenBucket(perSecond: $0, burst: $0)) }
        clients.withLock { $0 = fresh }
        isOn.store(fresh != nil, ordering: .relaxed)
    }

    /// Counts a request.
    func admit(_ head: HTTPRequestHead, _ credentials: Credentials) throws(Problem) {
        guard isOn.load(ordering: .relaxed) else { return }
        let client = credentials.rateLimitKey(of: head)
        guard clients.withLock({ $0?.update(client) { $0.take(at: head.receivedAt) } ?? true })
        else {
            throw Problem(.throttled, "You have sent too many requests in the last second.")
        }
    }
}

/// Slows down the guessing of tokens and passwords.
///
/// An address may make 20 guesses at once, and then one each second. A guess is a wrong token or a
/// password that the address has not sent before. Even a right password is a guess, because only
/// the ACLs that it meets later show whether it is right. Further new credentials are refused
/// without being checked. Known ones still work, unless many guesses have displaced them.
package final class BruteForceLimit: Sendable {
    /// The credentials of one request, and the client for which they count.
    struct Attempt {
        fileprivate let client: String
        fileprivate let hash: Int
        fileprivate let time: Uptime

        /// - Parameters:
        ///   - head: The request.
        ///   - proven: The owner of the request's certificate or long token. This client has its
        ///     own limit, so that anonymous clients behind the same proxy cannot lock it out.
        init(_ head: HTTPRequestHead, by proven: Principal?) {
            var hasher = Hasher()
            for name: StaticString in ["Authorization", "Aviary-Auth"] {
                // Without the lengths, each way to split one text into two headers has the same
                // hash.
                hasher.combine(head.headers[name]?.count)
                head.headers[name]?.withUnsafeBytes { hasher.combine(bytes: $0) }
            }
            hash = hasher.finalize()
            client = (proven?.knownName).map { "\(head.peerNetwork) \($0)" } ?? head.peerNetwork
            time = head.receivedAt
        }
    }

    private struct State {
        var allowance = TokenBucket(perSecond: 1, burst: 20)
        /// The hashes of earlier guesses, and of right tokens.
        var guesses = RecentHashes()
        var tokens = RecentHashes()
    }

    private let clients = Mutex(RecentClients(State()))
    /// How many requests had credentials that were refused.
    package let failures = Atomic(0)

    func admit(_ attempt: Attempt) throws(Problem) {
        let isRefused = update(attempt) { state in
            state.allowance.isUsedUp(at: attempt.time) && !state.tokens.contains(attempt.hash)
                && !state.guesses.contains(attempt.hash)
        }
        guard isRefused else { return }
        throw Problem(.throttled, "Your address has tried too many tokens or passwords.")
    }

    func countGuess(_ attempt: Attempt) {
        update(attempt) { state in
            if state.guesses.remember(attempt.hash) { state.allowance.count(at: attempt.time) }
        }
    }

    func rememberToken(_ attempt: Attempt) {
        update(attempt) { _ = $0.tokens.remember(attempt.hash) }
    }

    private func update<Result: Sendable>(
        _ attempt: Attempt, _ change: (inout State) -> Result
    ) -> Result {
        clients.withLock { $0.update(attempt.client, change) }
    }
}

/// The 256 hashes that were used last.
struct RecentHashes {
    /// For each hash, the value of `uses` at its last use.
    private var hashes: [Int: Int] = [:]
    private var uses = 0

    func contains(_ hash: Int) -> Bool { hashes[hash] != nil }

    /// - Returns: Whether the hash is new.
    mutating func remember(_ hash: Int) -> Bool {
        uses += 1
        guard hashes.updateValue(uses, forKey: hash) == nil else { return false }
        if hashes.count > 256, let oldest = hashes.min(by: { $0.value < $1.value }) {
            hashes[oldest.key] = nil
        }
        return true
    }
}

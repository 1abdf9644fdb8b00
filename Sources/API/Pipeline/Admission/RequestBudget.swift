package import APITypes
import Access
import HTTPServer
import Routes
import Synchronization

/// Limits the requests that are in progress.
///
/// The limits of connections are not enough. A request that waits in a queue, or for a zxid, stays
/// in memory after its client has disconnected. And a long URL needs much more memory than a short
/// one.
///
/// A client gets at most half of the requests and of the memory that the other clients have left.
package final class RequestBudget: Sendable {
    package struct Limits: Sendable {
        package var requests = 20_000
        package var perAddress = Int.max
        /// The memory for all requests that are not small.
        package var bytes = 256 << 20

        package init() {}
    }

    /// Amounts for each client, and their sum.
    private struct Tally {
        private(set) var total = 0
        private var amounts: [String: Int] = [:]

        subscript(client: String) -> Int { amounts[client] ?? 0 }

        mutating func add(_ amount: Int, for client: String) {
            total += amount
            let sum = self[client] + amount
            amounts[client] = sum == 0 ? nil : sum
        }
    }

    /// One request's part of the budget. The part is returned when this value is destroyed.
    struct Share: ~Copyable {
        fileprivate let budget: RequestBudget
        fileprivate var client = ""
        /// 0 if the request is small.
        fileprivate var bytes = 0
        /// Nil if the request does not count for its address and its client.
        fileprivate var network: String?

        deinit {
            budget.requests.subtract(1, ordering: .relaxed)
            if bytes > 0 {
                budget.bytes.withLock { [bytes, client] in $0.add(-bytes, for: client) }
            }
            guard let network else { return }
            budget.counts.withLock { [client] counts in
                counts.networks.add(-1, for: network)
                counts.clients.add(-1, for: client)
            }
        }
    }

    /// A share that no `Call` keeps, such as that of a request that waits in a queue.
    package final class Reservation: Sendable {
        private let share: Mutex<Share?>

        init(_ share: consuming Share) { self.share = Mutex(consume share) }

        package func end() { share.withLock { $0 = nil } }
    }

    /// The first requests do not count for their addresses. This saves a lock in normal operation.
    private var uncounted: Int { min(256, limits.requests / 8) }
    /// A request with a smaller head and body is limited only by the number of requests.
    static let smallBytes = 2 << 10

    private let limits: Limits
    private let requests = Atomic(0)
    private let bytes = Mutex(Tally())
    private let counts = Mutex((networks: Tally(), clients: Tally()))

    init(_ limits: Limits) {
        self.limits = limits
    }

    /// - Parameters:
    ///   - request: The request.
    ///   - credentials: Its client.
    ///   - parameters: The number of parameters in its query.
    ///   - traits: The traits of its operation. Some operations are served above the limits.
    /// - Returns: The request's share, which the caller keeps for as long as the request exists.
    /// - Throws: `busy` above a limit.
    func share(
        for request: HTTPRequest, of credentials: Credentials, parameters: Int,
        traits: Resource.Traits
    ) throws(Problem) -> Share {
        var share = Share(budget: self)
        let count = requests.add(1, ordering: .relaxed).newValue
        var isAllowed = count <= limits.requests
        let isSmall = request.head.byteCount + request.body.count <= Self.smallBytes
        if !isSmall {
            // The head is kept as it was sent, and also parsed.
            let size = 4 * request.head.byteCount + 150 * parameters + request.body.count
            let client = credentials.rateLimitKey(of: request.head)
            (share.client, share.bytes) = (client, size)
            if !add(size, for: client) { isAllowed = false }
        }
        var own = 0
        if count > uncounted {
            let (network, client) = (
                request.head.peerNetwork, credentials.rateLimitKey(of: request.head)
            )
            (share.network, share.client) = (network, client)
            let fits = counts.withLock { counts in
                counts.networks.add(1, for: network)
                counts.clients.add(1, for: client)
                own = counts.clients[client]
                return counts.networks[network] <= limits.perAddress
                    && count + counts.clients[client] <= limits.requests
            }
            if !fits { isAllowed = false }
        }
        // Other requests leave a client at most half of the limit, so there is capacity for renewals.
        let isExempt =
            traits.contains(.essential)
            || traits.contains(.renews) && own <= limits.requests * 3 / 4
        guard isAllowed || isExempt && isSmall else { throw Self.busy }
        return share
    }

    /// Counts bytes that a request copies from the tree, until the reservation ends.
    ///
    /// - Returns: Nil if the bytes are too few to be counted.
    /// - Throws: `busy` above the limit.
    package func reserve(_ size: Int, for call: Call) throws(Problem) -> Reservation? {
        guard size > Self.smallBytes else { return nil }
        let client = call.credentials.rateLimitKey(of: call.request.head)
        requests.add(1, ordering: .relaxed)
        let reservation = Reservation(Share(budget: self, client: client, bytes: size))
        guard add(size, for: client) else { throw Self.busy }
        return reservation
    }

    /// Counts bytes, and returns whether the client had capacity left.
    private func add(_ size: Int, for client: String) -> Bool {
        bytes.withLock { tally in
            defer { tally.add(size, for: client) }
            return tally.total + tally[client] < limits.bytes
        }
    }

    private static var busy: Problem {
        Problem(.busy, "This node, or your address, has too many unfinished requests.")
    }
}

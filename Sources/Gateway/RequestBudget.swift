import HTTPServer
import Synchronization

/// Limits the requests that are in progress.
///
/// The limits of connections are not enough. A request that waits in a queue, or for a zxid, stays
/// in memory after its client has disconnected. And a long URL needs much more memory than a short
/// one.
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
        /// Nil if the request is small.
        fileprivate var memory: (client: String, bytes: Int)?
        /// Nil if the request does not count for its address.
        fileprivate var network: String?

        deinit {
            budget.requests.subtract(1, ordering: .relaxed)
            if let memory { budget.bytes.withLock { $0.add(-memory.bytes, for: memory.client) } }
            if let network { budget.byNetwork.withLock { $0.add(-1, for: network) } }
        }
    }

    /// The first requests do not count for their addresses. This saves a lock in normal operation.
    private static let uncounted = 256
    /// A request with a smaller head and body is limited only by the number of requests.
    private static let smallBytes = 2 << 10

    private let limits: Limits
    private let requests = Atomic(0)
    private let bytes = Mutex(Tally())
    private let byNetwork = Mutex(Tally())

    init(_ limits: Limits) {
        self.limits = limits
    }

    /// - Parameters:
    ///   - request: The request.
    ///   - name: The client's name in `http.tokens`. Without one, the client is its address.
    ///   - parameters: The number of parameters in its query.
    ///   - isEssential: Whether it is served above the limits.
    /// - Returns: The request's share, which the caller keeps for as long as the request exists.
    /// - Throws: `busy` above a limit.
    func share(
        for request: HTTPRequest, of name: String?, parameters: Int, isEssential: Bool
    ) throws(Problem) -> Share {
        var share = Share(budget: self)
        let count = requests.add(1, ordering: .relaxed).newValue
        var isAllowed = count <= limits.requests
        let isSmall = request.headers.byteCount + request.body.count <= Self.smallBytes
        if !isSmall {
            // The head is kept as it was sent, and also parsed.
            let size = 4 * request.headers.byteCount + 150 * parameters + request.body.count
            let client = name.map { "name \($0)" } ?? request.head.peerNetwork
            share.memory = (client, size)
            let fits = bytes.withLock { tally in
                defer { tally.add(size, for: client) }
                // A client gets at most half of the memory that the other clients have left free.
                return tally.total + tally[client] < limits.bytes
            }
            if !fits { isAllowed = false }
        }
        if count > Self.uncounted {
            let network = request.head.peerNetwork
            share.network = network
            let own = byNetwork.withLock { tally in
                tally.add(1, for: network)
                return tally[network]
            }
            if own > limits.perAddress { isAllowed = false }
        }
        guard isAllowed || isEssential && isSmall else {
            throw Problem(.busy, "This node, or your address, has too many unfinished requests.")
        }
        return share
    }
}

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

    /// One request's part of the budget. The part is returned when this value is destroyed.
    struct Share: ~Copyable {
        fileprivate let budget: RequestBudget
        fileprivate let bytes: Int
        /// Nil if the request does not count for its address.
        fileprivate var network: String?

        deinit {
            budget.requests.subtract(1, ordering: .relaxed)
            if bytes > 0 { budget.bytes.subtract(bytes, ordering: .relaxed) }
            guard let network else { return }
            budget.byNetwork.withLock { counts in
                counts[network] = counts[network].flatMap { $0 > 1 ? $0 - 1 : nil }
            }
        }
    }

    /// The first requests do not count for their addresses. This saves a lock in normal operation.
    private static let uncounted = 256
    /// A request with a smaller head and body is limited only by the number of requests.
    private static let smallBytes = 2 << 10

    private let limits: Limits
    private let requests = Atomic(0)
    private let bytes = Atomic(0)
    private let byNetwork = Mutex<[String: Int]>([:])

    init(_ limits: Limits) {
        self.limits = limits
    }

    /// - Parameters:
    ///   - request: The request.
    ///   - parameters: The number of parameters in its query.
    ///   - isEssential: Whether it is served above the limits.
    /// - Returns: The request's share, which the caller keeps for as long as the request exists.
    /// - Throws: `busy` above a limit.
    func share(
        for request: HTTPRequest, parameters: Int, isEssential: Bool
    ) throws(Problem) -> Share {
        // The head is kept as it was sent, and also parsed.
        let size = 4 * request.headers.byteCount + 150 * parameters + request.body.count
        let isSmall = request.headers.byteCount + request.body.count <= Self.smallBytes
        var share = Share(budget: self, bytes: isSmall ? 0 : size)
        let count = requests.add(1, ordering: .relaxed).newValue
        var isAllowed = count <= limits.requests
        if !isSmall, bytes.add(size, ordering: .relaxed).oldValue >= limits.bytes {
            isAllowed = false
        }
        if count > Self.uncounted {
            let network = request.head.peerNetwork
            share.network = network
            let own = byNetwork.withLock { counts in
                counts[network, default: 0] += 1
                return counts[network, default: 0]
            }
            if own > limits.perAddress { isAllowed = false }
        }
        guard isAllowed || isEssential && isSmall else {
            throw Problem(.busy, "This node, or your address, has too many unfinished requests.")
        }
        return share
    }
}

internal import Glibc
internal import Synchronization

/// The kernel's queue of new TLS connections, as one event loop sees it. Applies `HandshakeShedding`.
struct AcceptQueue {
    /// Closing more connections at a time would delay the open ones.
    private static let maxPerTurn: Int = 256

    private let listener: Int32
    private let counters: ServerCounters
    private var shedding: HandshakeShedding = HandshakeShedding()
    /// Whether the last connection was shed. The next one then probably will be too.
    private(set) var isStale: Bool = false

    init(of listener: Int32, _ counters: ServerCounters) {
        self.listener = listener
        self.counters = counters
    }

    /// Whether the caller must close a connection that has just been accepted.
    mutating func shouldShed(_ socket: Int32) -> Bool {
        let now = monotonicNanoseconds()
        let hasLeft = isClosedByPeer(socket)
        let verdict = shedding.verdict(
            hasLeft: hasLeft, waitedMs: hasLeft ? 0 : silenceMilliseconds(socket) ?? 0, now: now
        ) { [listener] in queueLength(of: listener) ?? 0 }
        switch verdict {
        case .serve: break
        case .abandoned: counters.shedAbandoned.add(1, ordering: .relaxed)
        case .late:
            counters.shedLate.add(1, ordering: .relaxed)
            counters.sheddingShownUntil.store(now + 60_000_000_000, ordering: .relaxed)
        }
        isStale = verdict != .serve
        return isStale
    }

    /// Closes the stale connections at the head of the queue. libmicrohttpd would first make a TLS
    /// session for each of them.
    ///
    /// - Returns: The first connection that must be served, if there is one.
    mutating func closeStaleConnections() -> Int32? {
        for _ in 0..<Self.maxPerTurn {
            let socket = accept(listener, nil, nil)
            guard socket >= 0 else { break }
            guard shouldShed(socket) else { return socket }
            close(socket)
        }
        isStale = false
        return nil
    }
}

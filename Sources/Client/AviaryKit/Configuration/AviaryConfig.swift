import Synchronization

/// The last good value of a document, which is followed until this object is closed or released.
public final class AviaryConfig<Value: Sendable>: Sendable {
    struct State {
        var value: Value
        var isCurrent: Bool = false
        /// When the last confirmed read was sent. A blocked follower cannot clear `isCurrent`.
        var confirmedAt: ContinuousClock.Instant = .now
        var isLoaded: Bool = false
        /// Why there is no first value.
        var failure: AviaryError?
        var callbacks: [(id: Int, call: @Sendable (Value) -> Void)] = []
        var lastID: Int = 0

        /// A healthy follower has its next confirmation after two waits of 10 s.
        func isCurrent(at now: ContinuousClock.Instant) -> Bool {
            isCurrent && now - confirmedAt < .seconds(30)
        }
    }

    /// The background task holds only this, so that it does not keep the object alive.
    final class Shared: Sendable {
        let state: Mutex<State>

        init(_ value: Value) { state = Mutex(State(value: value)) }
    }

    private let shared: Shared
    private let task: Task<Void, Never>

    init(_ follower: ConfigFollower<Value>) {
        var follower = follower
        follower.loadCache()
        shared = follower.shared
        task = Task { [follower] in
            var follower = follower
            await follower.run()
        }
    }

    deinit { task.cancel() }

    /// The last good value, or the default. It never waits for the network.
    public var value: Value { shared.state.withLock { $0.value } }

    /// Whether a quorum has confirmed `value` within 30 s, and the client has seen no trouble since.
    public var current: Bool {
        !task.isCancelled && shared.state.withLock { $0.isCurrent(at: .now) }
    }

    /// Waits for the first value. Without a quorum, that is a node's local state or the cache.
    ///
    /// - Parameter limit: Nil waits until there is a usable document.
    /// - Returns: The value.
    /// - Throws: A refusal such as `denied`; `unavailable` after `limit`; `CancellationError` if the
    ///   task is cancelled or the object is closed.
    @discardableResult
    public func loaded(within limit: Duration? = nil) async throws -> Value {
        let start = ContinuousClock.now
        var backoff = Backoff(maxPause: .milliseconds(100), step: .milliseconds(2))
        while true {
            let state = shared.state.withLock { $0 }
            if state.isLoaded { return state.value }
            if let failure = state.failure { throw failure }
            if task.isCancelled { throw CancellationError() }
            if let limit, .now - start >= limit {
                throw AviaryError(.unavailable, "the configuration is not loaded yet")
            }
            try await Task.sleep(for: backoff.next())
        }
    }

    /// Calls back with the first loaded value, and after each change.
    ///
    /// - Parameter callback: Gets the new value. The next change waits until it returns.
    /// - Returns: A function that removes the callback.
    @discardableResult
    public func onChange(_ callback: @escaping @Sendable (Value) -> Void) -> @Sendable () -> Void {
        let id = shared.state.withLock { state in
            state.lastID += 1
            state.callbacks.append((state.lastID, callback))
            return state.lastID
        }
        return { [shared] in shared.state.withLock { $0.callbacks.removeAll { $0.id == id } } }
    }

    /// Stops following the document. `value` stays.
    public func close() {
        task.cancel()
        shared.state.withLock { $0.callbacks = [] }
    }
}

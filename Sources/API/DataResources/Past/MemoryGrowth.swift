import Synchronization

/// Tells a long read when the process has grown too much since the read began.
///
/// The read keeps a copy of the tree, and with it everything that writes replace meanwhile. No
/// budget counts this memory, because the copy shares the rest with the served tree.
package final class MemoryGrowth: Sendable {
    private struct State {
        /// When the memory is measured next; nil while the read has no copy.
        var next: ContinuousClock.Instant?
        var lowestBytes = Int.max
        var wasExceeded = false
    }

    private let maxBytes: Int
    private let interval: Duration
    private let residentBytes: @Sendable () -> Int
    private let state = Mutex(State())

    /// - Parameters:
    ///   - maxBytes: By how much the process may grow.
    ///   - interval: The time between two measurements. A shorter read causes none.
    ///   - residentBytes: Measures the memory of the process.
    package init(
        maxBytes: Int, interval: Duration = .milliseconds(100),
        residentBytes: @escaping @Sendable () -> Int
    ) {
        self.maxBytes = maxBytes
        self.interval = interval
        self.residentBytes = residentBytes
    }

    /// Whether `isExceeded` has returned true.
    package var wasExceeded: Bool { state.withLock { $0.wasExceeded } }

    /// Called when the read takes its copy, also if it begins a second time.
    package func begin() {
        state.withLock { $0 = State(next: .now + interval) }
    }

    /// Called when the read gives up its copy, for example to wait in another queue.
    package func end() {
        state.withLock { $0.next = nil }
    }

    /// Whether the read must stop. Once true, it stays true.
    package func isExceeded() -> Bool {
        state.withLock { state in
            guard !state.wasExceeded, let next = state.next, next <= .now else {
                return state.wasExceeded
            }
            let bytes = residentBytes()
            state.next = .now + interval
            state.lowestBytes = min(state.lowestBytes, bytes)
            state.wasExceeded = bytes - state.lowestBytes > maxBytes
            return state.wasExceeded
        }
    }
}

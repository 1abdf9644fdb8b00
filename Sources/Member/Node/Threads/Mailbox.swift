import Synchronization

/// A queue of work. Many threads put entries into it, and one thread takes them. The thread takes
/// all entries in one step, so only the first entry of a batch must wake it.
final class Mailbox<Item: Sendable>: Sendable {
    private struct State {
        var items: [Item] = []
        var isClosed = false
    }

    private let state = Mutex(State())

    /// - Returns: True if the mailbox was empty. The caller must then wake the thread.
    func put(_ item: Item) -> Bool {
        state.withLock { state in
            if state.isClosed { return false }
            state.items.append(item)
            return state.items.count == 1
        }
    }

    /// Called when the thread has ended. Drops all entries, including those that are put later.
    func close() {
        // The entries are released outside the lock. Their release can release other objects, which
        // may use the mailbox.
        _ = state.withLock { state in
            state.isClosed = true
            return exchange(&state.items, with: [])
        }
    }

    /// Moves all entries into `batch`. The memory of `batch` is then used for the next entries, so
    /// that other threads rarely have to allocate.
    ///
    /// - Precondition: `batch` is empty.
    func takeAll(into batch: inout [Item]) {
        precondition(batch.isEmpty)
        state.withLock { swap(&$0.items, &batch) }
    }
}

import Storage
import Synchronization

/// The file into which a leader's state is written while it arrives. If this object is released
/// before `finish`, the file is removed.
final class SnapshotReceiver: Sendable {
    private struct State: ~Copyable, Sendable {
        var writer: SnapshotWriter?
        var failure: StorageError?
    }

    private let state = Mutex(State())
    /// The number of received bytes that are not written yet.
    let waiting = Atomic(0)

    var lacksSpace: Bool { state.withLock { $0.failure?.isLackOfSpace ?? false } }

    /// Performs an action on the file, unless an earlier action has failed.
    func write(_ action: (inout SnapshotWriter?) throws(StorageError) -> Void) {
        state.withLock { state in
            do throws(StorageError) {
                try action(&state.writer)
            } catch {
                state.writer = nil
                state.failure = error
            }
        }
    }

    /// - Returns: The writer, with everything that was received; nil if it was taken before.
    /// - Throws: The error of an earlier `write` that failed.
    func finish() throws(StorageError) -> SnapshotWriter? {
        try state.withLock { state throws(StorageError) in
            if let failure = state.failure { throw failure }
            return state.writer.take()
        }
    }
}

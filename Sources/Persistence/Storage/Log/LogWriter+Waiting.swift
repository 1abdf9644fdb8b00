import Dispatch
import Synchronization

extension LogWriter {
    /// Waits until the whole log is on the disk, but only for a moment: if the disk hangs, the node
    /// must still refuse writes and tell its status.
    ///
    /// - Parameter late: Called on the log thread when the log is on the disk, if this method has
    ///   not waited for that. Not called if the log fails, because the log reports that itself.
    /// - Returns: Whether the log is on the disk.
    /// - Throws: The error of the log.
    package func drain(late: @escaping @Sendable () -> Void) throws(StorageError) -> Bool {
        let done = DispatchSemaphore(value: 0)
        let state = Mutex<(result: Result<Void, StorageError>?, isAwaited: Bool)>((nil, true))
        perform { _ throws(StorageError) in
        } then: { result in
            let isAwaited = state.withLock { state in
                state.result = result
                return state.isAwaited
            }
            if isAwaited { done.signal() } else if case .success = result { late() }
        }
        _ = done.wait(timeout: .now() + .milliseconds(100))
        let result = state.withLock { state in
            state.isAwaited = false
            return state.result
        }
        try result?.get()
        return result != nil
    }

    /// Like `perform`, but blocks until the work has ended.
    package func performAndWait(_ work: @escaping LogWriter.Work) throws(StorageError) {
        let done = DispatchSemaphore(value: 0)
        let result = Mutex<Result<Void, StorageError>>(.success(()))
        perform(work) { outcome in
            result.withLock { $0 = outcome }
            done.signal()
        }
        done.wait()
        try result.withLock { $0 }.get()
    }
}

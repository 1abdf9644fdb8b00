import Dispatch
import Synchronization

/// Computes a value on another thread.
final class BackgroundTask<Value: Sendable>: Sendable {
    private let result = Mutex<Value?>(nil)
    private let done = DispatchGroup()

    init(_ work: @escaping @Sendable () -> Value) {
        // Not a global queue: if all of its threads waited for a value, none would compute one.
        DispatchQueue(label: "aviary.background").async(group: done) {
            let value = work()
            self.result.withLock { $0 = value }
        }
    }

    /// Waits until the value is computed. Called at most once.
    func wait() -> Value {
        done.wait()
        guard let value = result.withLock({ $0.take() }) else {
            preconditionFailure("the value was already taken")
        }
        return value
    }
}

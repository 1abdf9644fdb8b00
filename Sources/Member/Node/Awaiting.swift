import Synchronization

/// Calls `body` with a completion, and waits for its value.
///
/// - Parameters:
///   - fallback: The result if the completion is discarded without a call. This happens if the node
///     has ended.
///   - body: Starts the work.
/// - Returns: The value that the completion was called with, or `fallback`.
package func awaitCompletion<Value: Sendable>(
    orIfDropped fallback: Value, _ body: (@escaping @Sendable (Value) -> Void) -> Void
) async -> Value {
    await withCheckedContinuation { continuation in
        let answer = PendingAnswer(continuation, fallback)
        body { answer.resume($0) }
    }
}

/// A continuation that is resumed exactly once, at the latest when this object is released.
private final class PendingAnswer<Value: Sendable>: Sendable {
    private let continuation: Mutex<CheckedContinuation<Value, Never>?>
    private let fallback: Value

    init(_ continuation: CheckedContinuation<Value, Never>, _ fallback: Value) {
        self.continuation = Mutex(continuation)
        self.fallback = fallback
    }

    deinit { resume(fallback) }

    func resume(_ value: Value) {
        continuation.withLock { $0.take() }?.resume(returning: value)
    }
}

package import Jute

/// Decides whether a request fits into one transaction.
///
/// A ZooKeeper leader does not check this. If it wrote a transaction that is too large, it could not
/// read its own log any more.
package struct RequestSize: Sendable {
    package private(set) var operations: Int = 0
    /// The size of the request's body.
    package private(set) var bytes: Int = 0
    /// What the transaction adds: a header, a digest, and ten digits for each sequential name.
    private var addedBytes: Int = 64

    /// An empty multi, for `add`.
    package init() {}

    init(_ request: Operation, bytes: Int? = nil) {
        self.bytes = bytes ?? request.body.count
        guard case .multi(let parts) = request else {
            count(request)
            return
        }
        for part in parts { count(part) }
    }

    /// Adds an operation to a multi. `bytes` is the size of its body, if the caller knows it.
    package mutating func add(_ operation: Operation, bytes: Int? = nil) {
        self.bytes += 9 + (bytes ?? operation.body.count)
        count(operation)
    }

    private mutating func count(_ operation: Operation) {
        operations += 1
        if case .create(let create) = operation, create.mode.isSequential { addedBytes += 10 }
    }

    package func fits(extraBytes: Int) -> Bool {
        bytes + addedBytes <= juteMaximumLength + extraBytes
    }

    var refusal: WriteOutcome.Reason { .tooLarge(bytes: bytes, operations: operations) }
}

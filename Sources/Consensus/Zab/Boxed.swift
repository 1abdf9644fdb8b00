/// A large value on the heap. Moving the box costs much less than moving the value, whose
/// references would all be retained and released. A copy of the box is still a copy of the value.
struct Boxed<Value: Sendable>: Sendable {
    /// One element. An array is used because it copies its storage only if it is shared.
    private var storage: [Value]

    init(_ value: Value) { storage = [value] }

    var value: Value { @inline(__always) _read { yield storage[0] } }

    /// Changes the value in place.
    mutating func update<Failure>(
        _ change: (inout Value) throws(Failure) -> Void
    ) throws(Failure) {
        try change(&storage[0])
    }
}

/// A dictionary for a few entries that are used all the time. Searching them costs less than hashing
/// a key, and their order is that of the keys in every process.
package struct SmallMap<Key: Comparable, Value>: Sequence {
    package private(set) var keys: [Key] = []
    package private(set) var values: [Value] = []

    package init() {}

    package var count: Int { keys.count }

    package subscript(key: Key) -> Value? {
        @inline(__always) get { keys.firstIndex(of: key).map { values[$0] } }
        set {
            guard let newValue else {
                _ = removeValue(forKey: key)
                return
            }
            let place = keys.firstIndex { $0 >= key } ?? count
            if place < count, keys[place] == key { return values[place] = newValue }
            keys.insert(key, at: place)
            values.insert(newValue, at: place)
        }
    }

    package mutating func removeValue(forKey key: Key) -> Value? {
        guard let place = keys.firstIndex(of: key) else { return nil }
        keys.remove(at: place)
        return values.remove(at: place)
    }

    package func makeIterator() -> Zip2Sequence<[Key], [Value]>.Iterator {
        zip(keys, values).makeIterator()
    }
}

extension SmallMap: Sendable where Key: Sendable, Value: Sendable {}

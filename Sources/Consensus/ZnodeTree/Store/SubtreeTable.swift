/// A table with a value for each of several subtrees. The key is `top`, the path of the root of the
/// subtree.
///
/// All subtrees that contain a path are found in one pass over its bytes. Looking up each ancestor
/// separately would take quadratic time, and clients may create very deep paths.
package struct SubtreeTable<Value: Sendable>: Sendable {
    private struct Entry: Sendable {
        /// Empty for the root.
        var top: ArraySlice<UInt8>
        var value: Value
    }

    /// The entries by the hash of their top.
    private var entries: [Int: [Entry]] = [:]
    package private(set) var count = 0
    /// The memory for the paths of all subtrees, roughly.
    private(set) var liveBytes = 0

    package init() {}

    package var isEmpty: Bool { count == 0 }
    /// In any order.
    package var values: [Value] { entries.values.joined().map(\.value) }

    /// The value of the subtree with this top.
    package subscript(top: ArraySlice<UInt8>) -> Value? {
        get {
            let (hash, top) = Self.key(top)
            return entries[hash]?.first { $0.top == top }?.value
        }
        set {
            let (hash, top) = Self.key(top)
            var same = entries[hash] ?? []
            let before = same.count
            same.removeAll { $0.top == top }
            if let newValue { same.append(Entry(top: top, value: newValue)) }
            count += same.count - before
            liveBytes += (same.count - before) * (top.count + 128)
            entries[hash] = same.isEmpty ? nil : same
        }
    }

    /// Visits the subtrees that contain a path, the largest first.
    ///
    /// - Parameters:
    ///   - path: The path. The subtree whose top is `path` itself is visited too.
    ///   - body: Called with the top, which is a slice of `path` (empty for the root), and the
    ///     value.
    package func forEach(
        around path: ArraySlice<UInt8>, _ body: (_ top: ArraySlice<UInt8>, Value) -> Void
    ) {
        if isEmpty { return }
        Self.forEachPrefix(of: path) { hash, top in
            for entry in entries[hash] ?? [] where BytesKey(entry.top) == BytesKey(top) {
                body(top, entry.value)
            }
        }
    }

    /// The top of the smallest subtree that contains a path.
    package func deepest(around path: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        if isEmpty { return nil }
        var found: [(hash: Int, top: ArraySlice<UInt8>)] = []
        Self.forEachPrefix(of: path) { hash, top in
            if entries[hash] != nil { found.append((hash, top)) }
        }
        return found.last { hash, top in
            entries[hash]?.contains { BytesKey($0.top) == BytesKey(top) } ?? false
        }?.top
    }

    private static func key(_ top: ArraySlice<UInt8>) -> (hash: Int, top: ArraySlice<UInt8>) {
        if top.count <= 1 { return (Hasher().finalize(), top.prefix(0)) }
        var hasher = Hasher()
        forEachComponent(of: top) { component, _ in hasher.combine(bytes: component) }
        return (hasher.finalize(), top)
    }

    /// Visits the root, and the path up to the end of each of its components. For `/a/b`, these are
    /// the root, `/a` and `/a/b`.
    private static func forEachPrefix(
        of path: ArraySlice<UInt8>, _ body: (_ hash: Int, _ prefix: ArraySlice<UInt8>) -> Void
    ) {
        var hasher = Hasher()
        func visit(_ prefix: ArraySlice<UInt8>) {
            let copy = hasher
            body(copy.finalize(), prefix)
        }
        visit(path.prefix(0))
        // `/` means the root too, which is already visited.
        if path.count <= 1 { return }
        forEachComponent(of: path) { component, end in
            hasher.combine(bytes: component)
            visit(path[..<end])
        }
    }

    /// Calls `body` with each component, including its slash, and the index where it ends.
    private static func forEachComponent(
        of path: ArraySlice<UInt8>, _ body: (UnsafeRawBufferPointer, _ end: Int) -> Void
    ) {
        var start = path.startIndex
        while start < path.endIndex {
            let end = path[(start + 1)...].firstIndex(of: ZnodeStore.slash) ?? path.endIndex
            path[start..<end].withUnsafeBytes { body($0, end) }
            start = end
        }
    }
}

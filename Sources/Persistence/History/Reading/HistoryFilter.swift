import Basics
package import Jute
package import ZnodeTree

/// The znodes and the kinds of changes that a reader of the history needs.
package struct HistoryFilter: Equatable, Sendable {
    package enum Scope: Sendable {
        /// Changes of the znode itself.
        case node
        /// The changes of the scope `node`, and the creation and deletion of children. These are
        /// all changes that affect the znode's stat.
        case attributes
        /// Changes of the znode's direct children.
        case children
        /// The changes of the scope `children`, and the creation and deletion of grandchildren.
        /// These are all changes that affect the stats of the direct children.
        case childAttributes
        /// Changes of the znode and of everything below it.
        case subtree
    }

    package var path: ZnodePath
    package var scope: Scope
    /// Whether a transaction from the disk also keeps its other changes, if it has a message.
    /// `forget` of any of them hides the message.
    package var showsMessages: Bool = false
    /// Narrows the scopes `children` and `childAttributes` to some of the children.
    var names: NameRange?
    /// Narrows the search in the indices to these keys, which are sorted.
    fileprivate var keys: [HistoryKey]?

    package init(_ path: ZnodePath, _ scope: Scope) {
        self.path = path.isRoot ? .root : path
        self.scope = scope
    }

    /// A subject for the own changes of some znodes. It may match others too. Nil without paths.
    init?(only paths: Set<ZnodePath>) {
        guard let top = ZnodePath.commonAncestor(of: Array(paths)) else { return nil }
        self.init(top, paths.count == 1 ? .node : .subtree)
        keys = paths.map { HistoryKey($0) }.sorted()
    }

    /// A subject for some keys of the index. It may match other changes too. Nil without keys.
    init?(keys: [HistoryKey]) {
        guard let top = ZnodePath.commonAncestor(of: keys.map(\.path)) else { return nil }
        self.init(top, .subtree)
        self.keys = keys.sorted()
    }

    package func matches(_ change: Change) -> Bool {
        matches(change.path, changesParent: change.parent != nil)
    }

    func matches(_ changed: ZnodePath, changesParent: Bool) -> Bool {
        switch scope {
        case .node: isPath(changed)
        case .attributes: isPath(changed) || (changesParent && isParent(of: changed))
        case .children: isInNames(changed) && isParent(of: changed)
        case .childAttributes:
            isInNames(changed)
                && (isParent(of: changed)
                    || (changesParent && changed.parent.map { isParent(of: $0) } ?? false))
        case .subtree: changed.isAtOrBelow(path)
        }
    }

    package func matches(_ transaction: HistoricTransaction) -> Bool {
        // A search through the elements would copy each change, which is slow.
        transaction.changes.indices.contains { matches(transaction.changes[$0]) }
    }

    /// Whether `names` has the child at or above a path that is below `path`.
    private func isInNames(_ other: ZnodePath) -> Bool {
        guard let names else { return true }
        return other.bytes.withUnsafeBytes { bytes in
            let name = bytes.dropFirst(path.isRoot ? 1 : path.bytes.count + 1)
                .prefix { $0 != UInt8(ascii: "/") }
            return names.contains(UnsafeRawBufferPointer(rebasing: name))
        }
    }

    private func isPath(_ other: ZnodePath) -> Bool {
        other == path || (other.isRoot && path.isRoot)
    }

    private func isParent(of other: ZnodePath) -> Bool {
        guard !other.isRoot, let slash = other.lastSlash else { return false }
        if path.isRoot { return slash == 0 }
        return slash == path.bytes.count && other.bytes.starts(with: path.bytes)
    }
}

// MARK: - Keys of the index

/// A key of the index. Each znode has two keys. The key for its own changes is its path. The key
/// for created and deleted children is its path followed by a zero byte. When keys are sorted,
/// these two keys come before the keys of all znodes below this znode, which form one range.
struct HistoryKey: PathKey, Comparable, Sendable {
    let bytes: [UInt8]

    private static let slash = UInt8(ascii: "/")
    private static let childrenMark: UInt8 = 0

    init(bytes: [UInt8]) {
        self.bytes = bytes
    }

    init(_ path: ZnodePath) {
        bytes = path.isRoot ? [HistoryKey.slash] : path.bytes
    }

    init(childrenOf path: ZnodePath) {
        bytes = HistoryKey(path).bytes + [HistoryKey.childrenMark]
    }

    /// Like `init(childrenOf:)` for the parent, without making its path. Nil for the root.
    init?(siblingsOf path: ZnodePath) {
        guard !path.isRoot, let slash = path.lastSlash else { return nil }
        bytes = [UInt8](reserving: slash + 2) { key in
            path.bytes.withUnsafeBytes { key.put(.init(rebasing: $0[..<max(slash, 1)])) }
            key.put(bigEndian: HistoryKey.childrenMark)
        }
    }

    var isOfChildren: Bool { bytes.last == HistoryKey.childrenMark }

    var path: ZnodePath { ZnodePath(bytes: isOfChildren ? Array(bytes.dropLast()) : bytes) }

    func withPathBytes(_ body: (UnsafeRawBufferPointer) -> UInt32) -> UInt32 {
        bytes.withUnsafeBytes(body)
    }

    static func == (left: HistoryKey, right: HistoryKey) -> Bool {
        left.bytes.withUnsafeBytes { left in
            right.bytes.withUnsafeBytes { NameOrder.isEqual(left, $0) }
        }
    }

    static func < (left: HistoryKey, right: HistoryKey) -> Bool {
        left.bytes.precede(right.bytes)
    }

    /// Finds the keys of a subject in a sorted list of keys, and skips ranges without such keys.
    struct Walk {
        private let subject: HistoryFilter
        private let first: HistoryKey
        /// The keys of all znodes below the path begin with these bytes.
        private let prefix: [UInt8]
        /// All smaller keys were already visited, or do not belong to the subject.
        private(set) var lower: HistoryKey
        /// All keys of the subject are smaller than this key.
        let upper: HistoryKey

        init(_ subject: HistoryFilter) {
            self.subject = subject
            first = HistoryKey(subject.path)
            prefix = subject.path.isRoot ? first.bytes : first.bytes + [HistoryKey.slash]
            let behind = Array(prefix.dropLast()) + [HistoryKey.slash + 1]
            switch subject.scope {
            case .node, .attributes:
                lower = first
                upper = HistoryKey(bytes: first.bytes + [HistoryKey.childrenMark + 1])
            case .children, .childAttributes:
                lower = HistoryKey(bytes: prefix + (subject.names?.lower ?? []))
                upper = HistoryKey(
                    bytes: subject.names.map { [prefix] in prefix + $0.upper } ?? behind)
            case .subtree:
                lower = subject.keys?.first ?? first
                upper = HistoryKey(
                    bytes: subject.keys?.last.map { $0.bytes + [HistoryKey.childrenMark] } ?? behind
                )
            }
        }

        /// The name of the child in a key below the subject's path.
        func childName(in key: HistoryKey) -> [UInt8] {
            let rest = key.bytes.dropFirst(prefix.count)
            return Array(rest.prefix { $0 != HistoryKey.slash && $0 != HistoryKey.childrenMark })
        }

        /// Visits the next key of the list, and raises `lower`.
        ///
        /// - Parameter key: The key. It must be at least `lower`, and less than `upper`.
        /// - Returns: Whether the key belongs to the subject.
        mutating func advanceAndMatch(_ key: HistoryKey) -> Bool {
            lower = HistoryKey(bytes: key.bytes + [HistoryKey.childrenMark])
            switch subject.scope {
            case .node:
                return key == first
            case .attributes:
                return true
            case .children, .childAttributes:
                guard key.bytes.count > prefix.count, key.bytes.starts(with: prefix) else {
                    return false
                }
                let name = key.bytes[prefix.count...]
                if let slash = name.firstIndex(of: HistoryKey.slash) {
                    // Skips everything below this child.
                    lower = HistoryKey(bytes: key.bytes[..<slash] + [HistoryKey.slash + 1])
                    return false
                }
                return subject.scope == .childAttributes || !key.isOfChildren
            case .subtree:
                if let keys = subject.keys {
                    let next = keys.partitionIndex { $0 > key }
                    lower = next < keys.count ? keys[next] : upper
                    return next > 0 && keys[next - 1] == key
                }
                // Skips siblings such as `/a-b`, whose keys come between `/a` and `/a/c`.
                guard key == first || key.bytes.starts(with: prefix) else {
                    lower = max(lower, HistoryKey(bytes: prefix))
                    return false
                }
                return !key.isOfChildren
            }
        }
    }
}

package import Jute
package import ZnodeTree

/// A queue with entries of several kinds. Some of its clients do not wait for the others.
package struct MixedQueue: CustomStringConvertible {
    private let path: ZnodePath
    private var kinds: [EntryName.Kind] = []

    /// Only this many children are looked at, because each new entry causes a check.
    private static let maxChildren = 256

    /// Nil if the queue has only one kind.
    ///
    /// - Parameters:
    ///   - path: The lock or election.
    ///   - entry: The name of a child that counts in any case.
    ///   - tree: The committed state.
    package init?(at path: ZnodePath, with entry: ArraySlice<UInt8> = [], in tree: DataTree) {
        guard let znode = tree.find(path) else { return nil }
        var kinds = entry.withUnsafeBytes(EntryName.parse).map { [$0.kind] } ?? []
        var count = 0
        tree.forEachChild(of: znode) { child in
            if let kind = tree.withName(of: child, EntryName.parse)?.kind, !kinds.contains(kind) {
                kinds.append(kind)
            }
            count += 1
            return count < Self.maxChildren
        }
        guard kinds.count > 1 else { return nil }
        self.path = path
        self.kinds = kinds
    }

    /// A mixed queue to which a transaction has added an entry.
    package init?(joinedBy result: TxnResult, in served: ServedTree) {
        guard let index = result.changes.indices.last, result.changes[index].kind == .created else {
            return nil
        }
        let entry = result.changes[index].path
        guard EntryName.isShared(entry.name) != nil, let path = entry.parent else { return nil }
        self.init(at: path, with: entry.name, in: served.view())
    }

    package var description: String {
        """
        The queue \(path) mixes \(kinds.map(\.rawValue).sorted().joined(separator: " and ")), so it \
        can have two holders. Use one kind: --names curator, or "names":"curator" over HTTP, makes \
        those of Curator's mutex for a lock, and of its latch for an election.
        """
    }
}

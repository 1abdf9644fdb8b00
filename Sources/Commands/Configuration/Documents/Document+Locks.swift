import JSON
import Jute

extension Document {
    /// The document as it is while no client holds or awaits any of its locks and elections.
    var withoutLockEntries: Document {
        guard isObject else { return self }
        let kept = children.filter { EntryName.isShared($0.name[...]) == nil }.map { child in
            Child(child.name, child.content?.asChildWithoutLockEntries)
        }
        return Document(value: value, kind: kind, children: kept)
    }

    /// A source without the entries that a recursive read has caught, and the locks that had some.
    /// A lock stays as an empty folder, so that its present entries make no difference.
    func skippingLocks(at path: ZnodePath) -> (document: Document, locks: [ZnodePath]) {
        guard isObject else { return (self, []) }
        let others = children.filter { EntryName.isShared($0.name[...]) == nil }
        var locks = others.count < children.count ? [path] : []
        let kept = others.map { child in
            let below = child.content?.skippingLocks(at: path.appending(child.name))
            locks += below?.locks ?? []
            return Child(child.name, below?.document)
        }
        return (locks.isEmpty ? self : Document(value: value, kind: kind, children: kept), locks)
    }

    /// Below the top, a znode without children is a plain value, even an empty one.
    private var asChildWithoutLockEntries: Document {
        let rest = withoutLockEntries
        guard rest.children.isEmpty, !children.isEmpty else { return rest }
        return Document(value ?? [], kind: kind)
    }
}

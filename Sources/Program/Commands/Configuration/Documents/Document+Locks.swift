import JSON
import Jute

extension Document {
    /// A cache file that 0.8 has written can have the entries of locks as keys.
    var withoutLockEntries: Document {
        guard isObject else { return self }
        let kept = children.filter { EntryName.isShared($0.name[...]) == nil }.map { child in
            Child(child.name, child.content?.asChildWithoutLockEntries)
        }
        return Document(value: value, kind: kind, children: kept)
    }

    /// Below the top, a znode without children is a plain value, even an empty one.
    private var asChildWithoutLockEntries: Document {
        let rest = withoutLockEntries
        guard rest.children.isEmpty, !children.isEmpty else { return rest }
        return Document(value ?? [], kind: kind)
    }
}

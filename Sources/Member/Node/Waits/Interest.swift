package import Jute
import ZnodeTree

/// The changes that a waiter waits for: some kinds of changes, to one znode, to its children, or to
/// its whole subtree.
package struct Interest: Hashable, Sendable {
    /// The znodes whose changes count.
    package enum Scope: String, CaseIterable, Sendable {
        /// The path itself.
        case node
        /// The direct children of the path.
        case children
        /// The path and everything below it.
        case subtree
    }

    /// What happens to a znode.
    package struct Kinds: OptionSet, Hashable, Sendable {
        package let rawValue: UInt8

        package init(rawValue: UInt8) {
            self.rawValue = rawValue
        }

        package static let created = Kinds(.created)
        package static let dataChanged = Kinds(.dataChanged)
        package static let deleted = Kinds(.deleted)
        package static let aclChanged = Kinds(.aclChanged)
        /// The list of the znode's children changed.
        package static let childrenChanged = Kinds(rawValue: 16)
        package static let all = Kinds(rawValue: 31)

        init(_ kind: Change.Kind) {
            rawValue = 1 << kind.rawValue
        }
    }

    package var path: ZnodePath
    package var scope: Scope
    package var kinds: Kinds

    package init(_ path: ZnodePath, scope: Scope = .node, kinds: Kinds = .all) {
        self.path = path
        self.scope = scope
        self.kinds = kinds
    }
}

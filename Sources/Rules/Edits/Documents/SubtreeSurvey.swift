package import APITypes
package import Access
import JSON
package import Jute
package import ZnodeTree

extension DataTree {
    /// Like `forEachChild`, without the system's znodes below the root.
    package func forEachNonSystemChild(
        of znode: ZnodeID, after name: [UInt8]? = nil, _ body: (ZnodeID) -> Bool
    ) {
        let hidden = parent(of: znode) == nil ? SystemPath.roots.compactMap(find) : []
        forEachChild(of: znode, after: name) { hidden.contains($0) || body($0) }
    }

    /// The children that a document shows. The entries of locks are no keys.
    func forEachKey(of znode: ZnodeID, _ body: (ZnodeID) -> Bool) {
        forEachNonSystemChild(of: znode) { isLockEntry($0) || body($0) }
    }

    package func isLockEntry(_ znode: ZnodeID) -> Bool {
        withName(of: znode) { EntryName.isShared($0) != nil }
    }

    func hasKeys(_ znode: ZnodeID) -> Bool {
        stat(of: znode).numChildren > 0 && firstChild(of: znode) != nil
    }
}

/// The size and the ACLs of a subtree, as far as it is within limits.
package struct SubtreeSurvey: Sendable {
    package struct Limits: Sendable {
        var znodes: Int
        package var bytes: Int
        var levels: Int = .max

        package static let document = Limits(
            znodes: Document.maxZnodes, bytes: Document.maxBytes, levels: Document.maxDepth)
        package static let short = Limits(znodes: InlineWork.znodes, bytes: InlineWork.bytes / 2)
    }

    package let path: ZnodePath
    /// Each different ACL once.
    private(set) var acls: [[ACL]] = []
    /// The size of the names and values, and of the ACLs besides the first.
    package private(set) var bytes: Int = 0
    private(set) var znodes: Int = 0
    package private(set) var isWithinLimits: Bool = true

    package init(_ path: ZnodePath, in tree: borrowing DataTree, _ limits: Limits) {
        self.path = path
        // A tree stores equal ACLs once.
        var seen: Set<UnsafePointer<ACL>?> = []
        var last: UnsafePointer<ACL>?
        var open = tree.find(path).map { [(znode: $0, level: 0)] } ?? []
        while isWithinLimits, let (znode, level) = open.popLast() {
            let (acl, stat) = (tree.acl(of: znode), tree.stat(of: znode))
            let address = acl.withUnsafeBufferPointer { $0.baseAddress }
            if exchange(&last, with: address) != address, seen.insert(address).inserted {
                bytes += acls.isEmpty ? 0 : acl.sizeBytes
                acls.append(acl)
            }
            bytes += Int(stat.dataLength) + tree.withName(of: znode) { $0.count }
            znodes += Int(stat.numChildren)
            isWithinLimits =
                znodes <= limits.znodes && bytes <= limits.bytes && level <= limits.levels
            guard isWithinLimits, stat.numChildren > 0 else { continue }
            tree.forEachKey(of: znode) { child in
                open.append((child, level + 1))
                return true
            }
        }
    }

    func requireReadable(by credentials: Credentials) throws(Problem) {
        guard acls.allSatisfy(credentials.mayRead) else { throw .hiddenPart(of: path) }
    }

    package func requireDocument(for credentials: Credentials) throws(Problem) {
        try requireReadable(by: credentials)
        guard isWithinLimits else { throw Problem(.documentTooLarge, path: path) }
    }
}

extension Problem {
    /// The answer does not name the hidden znode, because its parent may be hidden too.
    package static func hiddenPart(of path: ZnodePath) -> Problem {
        Problem(.forbidden, "An ACL hides this subtree, or a part of it, from you.", path: path)
    }
}

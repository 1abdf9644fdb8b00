package import APITypes
package import Access
import JSON
package import Jute
package import ZnodeTree

extension DataTree {
    /// Whether a znode is protected, and its folder is open.
    func isProtectedPart(_ znode: ZnodeID) -> Bool {
        acl(of: znode).protects && parent(of: znode).map { acl(of: $0).protects } == false
    }

    /// Visits a subtree's keys, parents first, until `body` has seen `limit` of them. It returns whether
    /// to enter a znode.
    func forEachKey(from top: ZnodeID, limit: Int = .max, _ body: (ZnodeID) -> Bool) {
        var (pending, count) = ([top], 0)
        while count < limit, let znode = pending.popLast() {
            count += 1
            guard body(znode) else { continue }
            forEachKey(of: znode) { child in
                pending.append(child)
                return pending.count < limit
            }
        }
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
    /// The first protected znodes whose folders have other ACLs, parents first.
    private var borders: [(path: ZnodePath, acl: [ACL])] = []
    /// The size of the names and values, and of the ACLs besides the first.
    package private(set) var bytes: Int = 0
    private(set) var znodes: Int = 0
    package private(set) var isWithinLimits: Bool = true

    private static let maxBorders: Int = 100

    package init(
        _ path: ZnodePath, in tree: borrowing DataTree, _ limits: Limits, except: [ZnodePath] = [],
        omitsParts: Bool = false
    ) {
        self.path = path
        var excepted: Set<ZnodeID> = []
        for path in except { if let znode = tree.find(path) { excepted.insert(znode) } }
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
            if level == 0 || acls.count > 1, borders.count < Self.maxBorders, acl.protects,
                level == 0 || tree.acl(of: tree.parent(of: znode) ?? znode).address != address
            {
                borders.append((tree.path(of: znode), acl))
            }
            bytes += Int(stat.dataLength) + tree.withName(of: znode) { $0.count }
            znodes += Int(stat.numChildren)
            isWithinLimits =
                znodes <= limits.znodes && bytes <= limits.bytes && level <= limits.levels
            guard isWithinLimits, stat.numChildren > 0 else { continue }
            tree.forEachKey(of: znode) { child in
                if omitsParts && tree.isProtectedPart(child) { return true }
                if excepted.isEmpty || !excepted.contains(child) { open.append((child, level + 1)) }
                return true
            }
        }
    }

    func requireReadable(by credentials: Credentials) throws(Problem) {
        guard acls.allSatisfy(credentials.mayRead) else { throw refusal(for: credentials) }
    }

    package var hasProtectedZnodes: Bool { acls.contains(where: \.protects) }

    /// Names the tops of the hidden parts. The client could list their folders too, unless it is anonymous.
    func refusal(for credentials: Credentials) -> Problem {
        var hidden: [(path: ZnodePath, acl: [ACL])] = []
        for border in borders where !credentials.isAnonymous && !credentials.mayRead(border.acl) {
            if !hidden.contains(where: { border.path.isAtOrBelow($0.path) }) {
                hidden.append(border)
            }
        }
        var problem = Problem.hiddenPart(of: path)
        if hidden.isEmpty { return problem }
        if let rights = credentials.namingRights(for: .read, by: hidden.map(\.acl)) {
            problem.detail += " " + rights
        }
        problem.members.append(("paths", hidden.map(\.path).sorted()))
        return problem
    }

    package func requireDocument(for credentials: Credentials) throws(Problem) {
        try requireReadable(by: credentials)
        guard isWithinLimits else { throw Problem(.documentTooLarge, path: path) }
    }
}

extension Problem {
    package static func hiddenPart(of path: ZnodePath) -> Problem {
        Problem(.forbidden, "An ACL hides this subtree, or a part of it, from you.", path: path)
    }
}

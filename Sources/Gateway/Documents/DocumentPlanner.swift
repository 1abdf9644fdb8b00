import JSON
import Jute
import Replica
import ZnodeTree

/// Finds the operations that give a subtree the content of a document.
///
/// It reads only the znodes that the document names, replaces or deletes. The client must be allowed
/// to read these, and each gets a guard for what the plan has read of it. So patches of different keys
/// do not collide, and still have the effect of some order.
///
/// The recursion is as deep as the document, whose parser has limited it.
struct DocumentPlanner {
    private(set) var edit: Edit
    /// The deepest znode that contains all changes.
    private(set) var top: ZnodePath
    private let change: DocumentChange
    private var access: ReadAccess
    /// The size of the paths that were made, which can be far longer than their members.
    private var work: Int = 0
    private var tree: DataTree { edit.tree }

    private static let mostWork: Int = 32 << 20

    init(_ change: DocumentChange, _ basis: PlanBasis) throws(Problem) {
        (self.change, top) = (change, change.path)
        (edit, access) = (Edit(basis), ReadAccess(basis.credentials))
        var part: Document? = change.document
        // A patch reads nothing of the folders that only lead to its members.
        while change.merges, let only = part?.children.first, part?.children.count == 1,
            part?.value == nil, case let below = try path(of: only, in: top),
            tree.find(below) != nil
        {
            (top, part) = (below, only.content)
        }
        if let znode = tree.find(top) {
            try bring(znode, at: top, to: part)
        } else {
            try createTop()
        }
    }

    // MARK: Existing znodes

    private mutating func bring(_ znode: ZnodeID, at path: ZnodePath, to wanted: Document?)
        throws(Problem)
    {
        guard let wanted else { return try remove(znode) }
        let stat = try read(znode)
        let keepsRest = change.merges && wanted.isObject
        var condition = Condition.mzxid([stat.mzxid])
        if !keepsRest || wanted.value != nil {
            try set(znode, at: path, to: wanted.value ?? [])
        } else if path == change.path {
            condition = .sameZnode(as: stat)
        } else if stat.dataLength > 0 {
            // A folder keeps its value. A leaf is no object, so a merge replaces its value.
            if stat.numChildren == 0 { try set(znode, at: path, to: []) }
            if !requireSomeChild(of: znode) { condition.pzxid = stat.pzxid }
        }
        if !keepsRest {
            condition.pzxid = stat.pzxid
            for child in try children(of: znode) where wanted[tree.name(of: child)] == nil {
                try remove(child)
            }
        }
        for child in wanted.children where keepsRest || child.content != nil {
            let below = try self.path(of: child, in: path)
            if let existing = tree.find(below) {
                try bring(existing, at: below, to: child.content)
            } else if let content = child.content {
                try create(content, at: below, inheritance(of: znode, for: below))
            } else {
                // A leader has no check that one name is missing.
                condition.pzxid = stat.pzxid
            }
        }
        if change.merges { edit.require(condition, of: path) }
    }

    private mutating func read(_ znode: ZnodeID) throws(Problem) -> Stat {
        guard access.allows(tree.acl(of: znode)) else { throw .hiddenPart(of: change.path) }
        return tree.stat(of: znode)
    }

    private mutating func set(_ znode: ZnodeID, at path: ZnodePath, to value: [UInt8])
        throws(Problem)
    {
        if !value.isEmpty, let acl = change.acl, Set(acl) != Set(tree.acl(of: znode)) {
            throw Problem(
                .badRequest,
                """
                The znode exists with another ACL, and a document cannot change that. Use /v1/acl, or \
                leave this key out.
                """, path: path)
        }
        if tree.stat(of: znode).dataLength == value.count, value == tree.data(of: znode) ?? [] {
            return
        }
        if case .ephemeral = tree.mode(of: znode) {
            throw Problem(.owned, "A document cannot change an ephemeral znode.", path: path)
        }
        try ZnodeBody.checkSize(path, value, nil, extra: edit.basis.options.extraBytes)
        try edit.add(.setData(path: path, data: value, version: -1))
    }

    /// Guards that a znode stays a folder, while other clients may add children.
    ///
    /// - Returns: False if it has no child, or the first one is hidden.
    private mutating func requireSomeChild(of znode: ZnodeID) -> Bool {
        var first: ZnodeID?
        tree.forEachChild(of: znode) { child in
            first = child
            return false
        }
        guard let first, access.allows(tree.acl(of: first)) else { return false }
        edit.require(.none, of: tree.path(of: first))
        return true
    }

    /// Deletes a subtree. Ephemerals stay, and their ancestors only lose their values.
    private mutating func remove(_ top: ZnodeID) throws(Problem) {
        let tree = tree
        var holding: Set<ZnodeID?> = []
        try tree.forEachFromLeaves(to: top) { znode throws(Problem) in
            let (stat, path) = (try read(znode), tree.path(of: znode))
            try count(path.bytes.count)
            var condition = Condition.mzxid([stat.mzxid])
            if case .ephemeral = tree.mode(of: znode) {
                edit.kept.append(path)
                condition = .sameZnode(as: stat)
                holding.insert(tree.parent(of: znode))
            } else if holding.contains(znode) {
                try set(znode, at: path, to: [])
                condition.pzxid = stat.pzxid
                holding.insert(tree.parent(of: znode))
            } else {
                // The deletion itself fails if there is a new child.
                try edit.add(.delete(path: path, version: -1))
            }
            if change.merges { edit.require(condition, of: path) }
            return true
        }
    }

    private mutating func children(of znode: ZnodeID) throws(Problem) -> [ZnodeID] {
        try count(64 * Int(tree.stat(of: znode).numChildren))
        var found: [ZnodeID] = []
        tree.forEachOwnChild(of: znode) { child in
            found.append(child)
            return true
        }
        return found
    }

    // MARK: New znodes

    private mutating func createTop() throws(Problem) {
        let missing = tree.missingAncestors(of: top)
        guard missing.allSatisfy({ edit.basis.credentials.role(at: $0) >= .write }),
            let above = (missing.first ?? top).parent.flatMap(tree.find)
        else {
            throw Problem(
                .noParent, "The parent does not exist, and is outside your subtrees.", path: top)
        }
        let acl = try inheritance(of: above, for: top)
        for ancestor in missing {
            try edit.add(.create(CreateOperation(path: ancestor, data: [], acl: acl)))
        }
        try create(change.document, at: top, acl)
    }

    private mutating func create(_ document: Document, at path: ZnodePath, _ inherited: [ACL])
        throws(Problem)
    {
        let acl = change.acl ?? inherited
        try ZnodeBody.checkSize(
            path, document.value ?? [], acl, extra: edit.basis.options.extraBytes)
        try edit.add(.create(CreateOperation(path: path, data: document.value ?? [], acl: acl)))
        for child in document.children {
            if let content = child.content {
                try create(content, at: self.path(of: child, in: path), acl)
            }
        }
    }

    /// The ACL of a new child.
    private func inheritance(of parent: ZnodeID, for path: ZnodePath) throws(Problem) -> [ACL] {
        if case .ephemeral = tree.mode(of: parent) { throw Problem(.ephemeralParent, path: path) }
        return tree.acl(of: parent).isEmpty ? ACL.open : tree.acl(of: parent)
    }

    private mutating func path(of child: Document.Child, in parent: ZnodePath) throws(Problem)
        -> ZnodePath
    {
        let path = parent.appending(child.name)
        try count(path.bytes.count)
        do {
            try ZnodePath.checkName(child.name)
        } catch {
            throw Problem(.badPath, "Each member becomes a znode. " + error.detail, path: path)
        }
        try SystemPath.requireOrdinary(path)
        return path
    }

    private mutating func count(_ bytes: Int) throws(Problem) {
        work += 64 + bytes
        guard work > Self.mostWork else { return }
        throw Problem(
            .documentTooLarge,
            "The paths that this write concerns have more than 32 MiB together. Write it in parts.",
            path: change.path)
    }
}

extension Condition {
    fileprivate static func sameZnode(as stat: Stat) -> Condition {
        var condition = Condition.none
        condition.czxid = stat.czxid
        return condition
    }
}

extension DataTree {
    /// The ancestors that do not exist, top down.
    func missingAncestors(of path: ZnodePath) -> [ZnodePath] {
        sequence(first: path, next: \.parent).dropFirst().prefix { find($0) == nil }.reversed()
    }
}

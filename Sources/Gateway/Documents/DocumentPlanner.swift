import JSON
import Jute
import Replica
import ZnodeTree

/// Finds the operations that give a subtree the content of a document.
///
/// The recursion is as deep as the document or the subtree, whose limits the caller has checked.
struct DocumentPlanner {
    private(set) var edit: Edit
    private let merges: Bool
    private let extraBytes: Int
    private var tree: DataTree { edit.tree }

    /// - Parameters:
    ///   - document: What the subtree is to become; nil to delete it.
    ///   - path: The top of the subtree.
    ///   - isTop: Whether this is the top of the client's document, which is always an object.
    ///   - merges: Whether the document is a merge patch (RFC 7396).
    ///   - tree: The present state.
    ///   - call: The request.
    /// - Throws: The reason why the change is not possible.
    init(
        _ document: Document?, at path: ZnodePath, isTop: Bool, merges: Bool, in tree: DataTree,
        _ call: Call
    ) throws(Problem) {
        extraBytes = call.site.options.extraBytes
        (edit, self.merges) = (Edit(of: tree, extraBytes: extraBytes), merges)
        if let znode = tree.find(path) {
            var unchanged = Condition.none
            unchanged.unchangedSince = tree.lastApplied
            edit.guards = [TransactionStep(.check(path: path, version: -1), unchanged)]
            try change(znode, at: path, to: document, isTop: isTop)
        } else if let document {
            let missing = tree.missingAncestors(of: path)
            guard missing.allSatisfy({ call.credentials.role(at: $0) >= .write }),
                let above = (missing.first ?? path).parent.flatMap(tree.find)
            else {
                throw Problem(
                    .noParent, "The parent does not exist, and is outside your subtrees.",
                    path: path)
            }
            let acl = try inheritance(of: above, for: path)
            for ancestor in missing { try create(Document([]), at: ancestor, acl) }
            try create(document, at: path, acl)
        }
    }

    private mutating func change(
        _ znode: ZnodeID, at path: ZnodePath, to wanted: Document?, isTop: Bool = false
    ) throws(Problem) {
        guard let wanted else {
            _ = try remove(znode, at: path)
            return
        }
        let keepsRest = merges && wanted.isObject
        // A leaf is no object, so a merge replaces its value too.
        let keepsValue = keepsRest && (isTop || tree.stat(of: znode).numChildren > 0)
        if let value = wanted.value ?? (keepsValue ? nil : []), value != tree.data(of: znode) ?? []
        {
            if case .ephemeral = tree.mode(of: znode) {
                throw Problem(.owned, "A document cannot change an ephemeral znode.", path: path)
            }
            try ZnodeBody.checkSize(path, value, nil, extra: extraBytes)
            try edit.add(.setData(path: path, data: value, version: -1))
        }
        for (name, child) in keepsRest ? [] : children(of: znode) where wanted[name] == nil {
            _ = try remove(child, at: path.appending(name))
        }
        for child in wanted.children where keepsRest || child.content != nil {
            let below = try Self.path(of: child, in: path)
            if let existing = tree.find(below) {
                try change(existing, at: below, to: child.content)
            } else if let content = child.content {
                try create(content, at: below, inheritance(of: znode, for: below))
            }
        }
    }

    private mutating func create(_ document: Document, at path: ZnodePath, _ acl: [ACL])
        throws(Problem)
    {
        try ZnodeBody.checkSize(path, document.value ?? [], acl, extra: extraBytes)
        try edit.add(.create(CreateOperation(path: path, data: document.value ?? [], acl: acl)))
        for child in document.children {
            if let content = child.content {
                try create(content, at: Self.path(of: child, in: path), acl)
            }
        }
    }

    /// - Returns: False if the znode stays, because it is an ephemeral or has one below it.
    private mutating func remove(_ znode: ZnodeID, at path: ZnodePath) throws(Problem) -> Bool {
        if case .ephemeral = tree.mode(of: znode) {
            edit.kept.append(path)
            return false
        }
        var isEmpty = true
        for (name, child) in children(of: znode) {
            if try !remove(child, at: path.appending(name)) { isEmpty = false }
        }
        if isEmpty { try edit.add(.delete(path: path, version: -1)) }
        return isEmpty
    }

    private func children(of znode: ZnodeID) -> [(name: [UInt8], znode: ZnodeID)] {
        var found: [([UInt8], ZnodeID)] = []
        tree.forEachOwnChild(of: znode) { child in
            found.append((tree.name(of: child), child))
            return true
        }
        return found
    }

    /// The ACL of a new child.
    private func inheritance(of parent: ZnodeID, for path: ZnodePath) throws(Problem) -> [ACL] {
        if case .ephemeral = tree.mode(of: parent) { throw Problem(.ephemeralParent, path: path) }
        return tree.acl(of: parent).isEmpty ? ACL.open : tree.acl(of: parent)
    }

    static func path(of child: Document.Child, in parent: ZnodePath) throws(Problem) -> ZnodePath {
        let path = parent.appending(child.name)
        do {
            try ZnodePath.checkName(child.name)
        } catch {
            throw Problem(.badPath, "Each member becomes a znode. " + error.detail, path: path)
        }
        try SystemPath.requireOrdinary(path)
        return path
    }
}

extension DataTree {
    /// The ancestors that do not exist, top down.
    func missingAncestors(of path: ZnodePath) -> [ZnodePath] {
        sequence(first: path, next: \.parent).dropFirst().prefix { find($0) == nil }.reversed()
    }
}

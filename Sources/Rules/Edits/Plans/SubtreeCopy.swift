package import APITypes
package import Access
import JSON
package import Jute
import Replica
import ZnodeTree

/// What a copy or an import does with open ACLs in a protected folder.
package enum OpenACLRule: String, CaseIterable, Sendable {
    case keep
    case inherit
}

/// Plans the copy or the move of a subtree as one transaction. Values, types, modes and ACLs stay.
package struct SubtreeCopy: Sendable {
    package let source: ZnodePath
    package let destination: ZnodePath
    package let isMove: Bool
    /// Nil refuses to put an open znode into a protected folder. Only `keep` lets it become public.
    let openACLs: OpenACLRule?

    package init(
        from source: ZnodePath, to destination: ZnodePath, isMove: Bool, openACLs: OpenACLRule?
    ) {
        self.source = source
        self.destination = destination
        self.isMove = isMove
        self.openACLs = openACLs
    }

    package func plan(_ basis: PlanningContext, published: PublicSubtrees = PublicSubtrees())
        throws(Problem) -> Edit
    {
        let tree = basis.tree
        let top = try checkPlaces(basis)
        var edit = Edit(basis)
        edit.adviceIfTooLarge =
            "Take one child after the other, or use `aviary export` and `aviary import --in-steps`."
        edit.statesACLs = openACLs == .keep
        // The deletions come first, because a leader checks a quota after each operation.
        if isMove { try delete(top, with: &edit) }
        let folderACL = tree.aclForChild(of: destination)
        for missing in try basis.missingAncestors(of: destination) {
            try basis.credentials.require(.write, at: missing)
            try edit.add(.create(CreateOperation(path: missing, acl: folderACL)))
        }
        try copy(top, into: folderACL, published, with: &edit)
        try edit.add(entries(basis))
        // A copy has the state from which it was planned, so a busy source cannot make it fail. A move
        // must not lose a later write.
        edit.sourceZxid = tree.lastApplied
        try edit.finish(within: source, guardsAll: isMove)
        return edit
    }

    private func checkPlaces(_ basis: PlanningContext) throws(Problem) -> ZnodeID {
        let (tree, credentials) = (basis.tree, basis.credentials)
        for path in [source, destination] { try SystemPath.requireOrdinary(path) }
        try credentials.require(isMove ? .write : .read, at: source)
        try credentials.require(.write, at: destination)
        guard !destination.isAtOrBelow(source) else {
            throw Problem(
                .badRequest, "The new path must not be at or below \(source).", path: destination)
        }
        guard let top = tree.find(source) else { throw Problem(.noNode, path: source) }
        try OwnerAccess.requireSubtreeReadable(source, in: tree, credentials)
        guard tree.find(destination) == nil else {
            throw Problem(
                .nodeExists, "The new path exists. Name the whole new path, not its folder.",
                path: destination)
        }
        // The runner would take these refusals of the leader for a collision with another client.
        if let folder = tree.nearestZnode(to: destination), tree.isEphemeral(folder) {
            throw Problem(.ephemeralParent, path: destination)
        }
        if tree.isEphemeral(top) { throw ephemeralProblem(source) }
        return top
    }

    private func ephemeralProblem(_ path: ZnodePath) -> Problem {
        Problem(
            .inUse,
            "This znode is ephemeral. It belongs to its session, and must stay where it is.",
            path: path, members: ["paths": [path]])
    }

    private func delete(_ top: ZnodeID, with edit: inout Edit) throws(Problem) {
        let tree = edit.tree
        try tree.forEachFromLeaves(to: top) { znode throws(Problem) in
            if tree.isEphemeral(znode) { throw ephemeralProblem(tree.path(of: znode)) }
            try edit.add(.delete(path: tree.path(of: znode), version: -1))
            return true
        }
    }

    private func copy(
        _ top: ZnodeID, into folderACL: [ACL], _ published: PublicSubtrees, with edit: inout Edit
    ) throws(Problem) {
        let tree = edit.tree
        var counters = SequenceCounters()
        // Siblings share their folder's path, so that `edit.add` counts each path as soon as it is made.
        var pending = [(znode: top, folder: ZnodePath?.none, parentACL: folderACL)]
        while let (znode, folder, parentACL) = pending.popLast() {
            let path = folder?.appending(tree.name(of: znode)) ?? destination
            var acl = tree.acl(of: znode)
            if folderACL.protects, !acl.protects, openACLs == .inherit {
                acl = parentACL
                if isMove { protectSource(znode, with: acl, in: &edit) }
            } else if !acl.isOpen || !parentACL.isOpen {
                edit.withOwnACLs.insert(path)
            }
            if !acl.protects, openACLs != .keep {
                if folderACL.protects {
                    edit.origins[path] = Origin(
                        acls: [folderACL], isOfPlace: true, explanation: Self.openACLDetail)
                } else if published.publicationZxid(of: path) != nil,
                    published.publicationZxid(of: tree.path(of: znode)) == nil
                {
                    edit.origins[path] = Origin(wasPrivate: true, explanation: Self.publicDetail)
                }
            }
            try edit.add(
                .create(
                    CreateOperation(
                        path: path, data: tree.data(of: znode), acl: acl,
                        mode: tree.mode(of: znode).ofCreation)))
            let children = tree.namedChildren(of: znode)
            let lasting = children.filter { !tree.isEphemeral($0.id) }
            for child in children where tree.isEphemeral(child.id) {
                try edit.skip(tree.path(of: child.id))
            }
            pending += lasting.reversed().map { (znode: $0.id, folder: path, parentACL: acl) }
            let identities = edit.basis.credentials.identities
            guard lasting.isEmpty || AccessPolicy.allows(.create, to: identities, by: acl) else {
                throw Problem(.forbidden, Self.closedFolderDetail, path: tree.path(of: znode))
            }
            // A lock makes no folder of an empty text.
            if let counter = tree.counterToKeep(of: znode), children.isEmpty || tree.hasKeys(znode),
                SequenceCounters.canRaise(with: identities, under: acl)
            {
                counters.keep(counter, of: path)
            }
        }
        // Raising a counter needs room for one more znode, and must not make the copy fail.
        let freed =
            isMove
            && tree.subtreeWithQuota(around: source) == tree.subtreeWithQuota(around: destination)
        let added =
            edit.operations.count { $0.code != .delete } - (freed ? edit.deletions.count : 0)
        guard tree.hasRoom(forZnodes: added + 1, at: destination) else { return }
        edit.counterPairs = try counters.pairs(for: edit.operations, in: tree) { _ in false }
    }

    /// The history of the old path has the value too, so that path gets the new ACL first.
    private func protectSource(_ znode: ZnodeID, with acl: [ACL], in edit: inout Edit) {
        let tree = edit.tree
        guard tree.data(of: znode)?.mayBeSecret == true else { return }
        var write = PlannedWrite(giving: acl, to: tree.path(of: znode), tree.stat(of: znode))
        write.prepares = .missing
        edit.preparation.append(write)
    }

    private static let closedFolderDetail: String = """
        The copy of this folder gets the same ACL, which does not let you create its children. Add the \
        permission create to that ACL first. Or let an administrator use `aviary export` and `aviary import`.
        """

    private static let publicDetail: String = """
        This value would become public, because anybody can read its new subtree. Set acl to keep to \
        publish it.
        """

    private static let openACLDetail: String = """
        This znode would be open to all, although its new folder is protected. Set acl to inherit to \
        give it the folder's ACL, or to keep to leave it open.
        """

    /// The type and the real name of the top are in the note of its folder.
    private func entries(_ basis: PlanningContext) throws(Problem) -> KeyNotes {
        var notes = KeyNotes(basis.tree)
        var entry = notes.effectiveEntry(of: source)
        entry.isEscaped =
            entry.isEscaped
            && (destination.name == source.name || EscapedName.standsForKey(destination.name))
        if isMove, let folder = source.parent, notes.entry(of: source) != KeyNotes.Entry() {
            notes.depend(on: folder)
            notes.removeEntry(of: source, for: basis.credentials)
        }
        try notes.planEntry(
            entry, to: destination, text: basis.tree.leafText(at: source), for: basis.credentials)
        notes.planNames(ofNew: destination, for: basis.credentials)
        return notes
    }
}

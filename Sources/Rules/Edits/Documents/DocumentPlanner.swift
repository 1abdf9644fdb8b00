import APITypes
import Access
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
    /// For a deployment: the existing znodes that its document has.
    private(set) var named: [ZnodeID] = []
    private let change: DocumentChange
    private let hasRoomForNote: Bool
    private var access: ReadAccess
    /// Whether the document has no protected znode; nil until that matters.
    private var isOpen: Bool?
    /// The size of the paths that were made, which can be far longer than their members.
    private var work: Int = 0
    private var tree: DataTree { edit.tree }

    private static let maxWork: Int = 32 << 20

    init(_ change: DocumentChange, _ basis: PlanningContext) throws(Problem) {
        self.change = change
        top = change.path
        edit = Edit(basis)
        hasRoomForNote =
            !basis.tree.hasQuotas
            || KeyNotes(basis.tree).hasRoomForNote(
                in: change.path, besides: change.document.sizeBytes)
        access = ReadAccess(basis.credentials)
        var part: Document? = change.document
        // A patch reads nothing of the folders that only lead to its members.
        while let only = part.flatMap({ passThroughChild(through: $0) }) {
            if let folder = tree.find(top) { addNamed(folder) }
            top = try path(of: only.name, in: top)
            part = only.content
        }
        let shape =
            if let znode = tree.find(top) { try reconcile(znode, at: top, to: part) } else {
                try createTop()
            }
        var notes = noteOfTop(as: shape)
        notes.planNames(ofNew: top, for: basis.credentials)
        try edit.add(notes)
    }

    /// A write that leaves its top without children gives it its type in the enclosing document.
    /// The write must not fail for a folder that it does not name, so it does that only where it can.
    private func noteOfTop(as shape: ZnodeShape) -> KeyNotes {
        var notes = KeyNotes(tree)
        guard case .leaf(let text) = shape, !edit.operations.isEmpty, let folder = top.parent,
            !folder.isRoot, tree.find(folder) != nil || tree.isInDocument(top)
        else { return notes }
        if text.isEmpty { notes.depend(on: folder) }
        guard notes.refusal(toNoteIn: folder, for: edit.basis.credentials) == nil else {
            return notes
        }
        var entry = notes.entry(of: top)
        entry.type = text.isEmpty ? .object : nil
        notes.set(entry, of: top)
        return notes
    }

    /// Whether a write that changes something can mark its top as that of a document.
    private var mayMarkTop: Bool {
        guard !change.path.isRoot, hasRoomForNote else { return false }
        return tree.find(change.path).map { !tree.isEphemeral($0) } != false
            && KeyNotes(tree).refusal(toNoteIn: change.path, for: edit.basis.credentials) == nil
    }

    /// Refuses what a program has probably not meant, unless the request says `values=exact`.
    private func refuseAccidents(
        _ wanted: Document, _ plan: NotePlan, at path: ZnodePath, replacing present: [UInt8]
    ) throws(Problem) {
        guard !change.statesExact else { return }
        if plan.addsDotChild, wanted.children.isEmpty, path != change.path {
            throw Problem(
                .badRequest,
                """
                An object whose only member is "." is ambiguous: it can mean a plain value. Send the \
                value itself, or add values=exact to store the object.
                """, path: path)
        }
        // Most parsers of JSON turn 1.10 into 1.1, and round long numbers.
        if change.comparesState, !change.merges, wanted.kind == .literal, let value = wanted.value,
            value != present, !JSONValue.areEqualArrays(value, present),
            JSONValue.areEqualAsDoubles(present, value)
        {
            throw Problem(
                .badRequest,
                """
                This write would only round a number or spell it differently, as a parser of JSON \
                does by itself. Keep the number's text, or add values=exact if you mean the change.
                """, path: path)
        }
    }

    /// Refuses a value of the text view that comes back unchanged, and would become a string.
    private func refuseLossOfType(
        _ wanted: Document, at path: ZnodePath, noted: DocumentNote.LeafType?, _ stat: Stat
    ) throws(Problem) {
        guard !change.statesExact, change.wasReadAsText, !wanted.isObject, wanted.kind == .string,
            let text = tree.leafText(at: path), wanted.value == text,
            DocumentNote.Entry(type: noted).typeName(of: text, isEmptied: stat.isOfEmptiedFolder)
                != "string"
        else { return }
        throw Problem(
            .badRequest,
            """
            This document was read as text, so writing it back would turn this value into a string. \
            Read and write it with values=exact.
            """, path: path)
    }

    private func checkSize(_ path: ZnodePath, data: [UInt8], acl: [ACL]?) throws(Problem) {
        do {
            try ZnodeSize.check(path, data: data, acl: acl, extra: edit.basis.configuredExtraBytes)
        } catch var problem {
            if data.withUnsafeBytes(DocumentNote.mayBeNote) {
                problem.detail =
                    "The note with the types and escaped names of this folder's keys is too large. Spread the keys over several folders."
            }
            throw problem
        }
    }

    /// The child to which planning can descend without reading the folder at `top`. It must be the
    /// patch's only member there, its znode must exist, and the patch must not affect the folder's
    /// note. Otherwise nil.
    private mutating func passThroughChild(through part: Document) -> Document.Child? {
        guard change.merges, part.value == nil, part.children.count == 1,
            let only = part.children.first,
            ZnodePath.isValidName(only.name), tree.find(top.appending(only.name)) != nil,
            let folder = tree.find(top), tree.note(of: folder)?[only.name] ?? .init() == .init()
        else { return nil }
        if top == change.path, tree.note(of: folder)?.isMarked != true, mayMarkTop { return nil }
        return only.content?.children.contains { $0.content != nil } == true ? only : nil
    }

    // MARK: Existing znodes

    private mutating func addNamed(_ znode: ZnodeID) {
        if change.statedPurpose == .apply { named.append(znode) }
    }

    /// `noted` is the znode's type in its parent's note.
    private mutating func reconcile(
        _ znode: ZnodeID, at path: ZnodePath, to wanted: Document?,
        noted: DocumentNote.LeafType? = nil
    ) throws(Problem) -> ZnodeShape {
        guard let wanted else { return try remove(znode) }
        addNamed(znode)
        let (stat, old, place) = (
            try readableStat(znode), tree.note(of: znode), edit.operations.count
        )
        let keepsRest = change.merges && wanted.isObject
        let (present, hasKeys) = (tree.data(of: znode) ?? [], tree.hasKeys(znode))
        let hasValue = old == nil && stat.dataLength > 0 && (hasKeys || path == change.path)
        var plan = try NotePlan(
            wanted: wanted, at: path, old: old, hasValue: hasValue, change: change, tree: tree)
        try refuseAccidents(wanted, plan, at: path, replacing: present)
        try refuseLossOfType(wanted, at: path, noted: noted, stat)
        var condition = Condition.mzxid([stat.mzxid])
        var childCount = hasKeys ? Int(stat.numChildren) : 0
        if !keepsRest {
            condition.pzxid = stat.pzxid
            childCount = try removeUnlistedChildren(of: znode, &plan)
        } else if plan.value == nil, path != change.path, old == nil, stat.dataLength > 0,
            !requireSomeChild(of: znode)
        {
            condition.pzxid = stat.pzxid
        }
        if plan.dependsOnAllNames { condition.pzxid = stat.pzxid }
        var keepsNamedChild = false
        for (name, isEscaped, content) in plan.children where keepsRest || content != nil {
            let (below, before) = (try self.path(of: name, in: path), edit.operations.count)
            var shape = ZnodeShape.missing
            if let existing = tree.find(below) {
                shape = try reconcile(
                    existing, at: below, to: content, noted: old?[name].type)
                if shape == .missing { childCount -= 1 }
            } else if let content {
                plan.forget(name)
                shape = try create(content, at: below, inheritedACL(of: znode, for: below))
                childCount += 1
            } else {
                // A leader has no check that one name is missing.
                condition.pzxid = stat.pzxid
            }
            if shape != .missing { keepsNamedChild = true }
            plan.record(
                name, isEscaped: isEscaped, content, as: shape,
                isTouched: edit.operations.count > before)
        }
        // Notes differ for a folder and a leaf, and here the other children decide which one results.
        // A top without children and note reads as an object already, so a new child changes nothing.
        let isEmptyTop = path == change.path && !hasKeys && old == nil
        if !isEmptyTop, !keepsNamedChild, condition.pzxid == nil,
            !requireSomeChild(of: znode, besides: Set(plan.children.map(\.znode)))
        {
            condition.pzxid = stat.pzxid
        }
        // A folder keeps its value. A leaf is no object, so a merge replaces its value.
        var own = plan.value ?? (keepsRest && hasValue ? present : [])
        if plan.value?.isEmpty == false { try requireACL(of: znode, at: path) }
        if wanted.kind == .literal, own != present, JSONValue.areEqualArrays(own, present) {
            own = present
        }
        var data = try plan.data(own: own, hasChildren: childCount > 0, isObject: wanted.isObject)
        // A write that only deletes must also work on a full disk, so it adds no mark.
        if path == change.path, own.isEmpty,
            old?.isMarked == true
                || (data != present || edit.operations[place...].contains(where: \.grows))
                    && mayMarkTop
        {
            data = NotePlan.marked(data)
        }
        // Only a write of the znode itself turns an emptied folder into an empty text. An empty text that
        // becomes a folder is written too, so that an undo by a member of 0.9 brings it back.
        let readsAsText = !hasKeys && !stat.isOfEmptiedFolder && noted?.fits([]) != true
        let changesShape =
            childCount > 0
            ? readsAsText
            : !wanted.isObject && wanted.kind == .string && (hasKeys || stat.isOfEmptiedFolder)
        if data != present || data.isEmpty && changesShape && !path.isRoot {
            try set(znode, at: path, to: data, before: place)
        }
        edit.require(condition, of: path)
        // An emptied folder is an object without a note. It gets one if that is possible, which lasts longer.
        let staysObject =
            wanted.isObject && data == present && stat.isOfEmptiedFolder && noted?.fits([]) != true
            && (!hasKeys || !hasRoomForNote
                || DocumentNote(tree.value(at: path.parent ?? .root)) == nil)
        return childCount > 0 || data != own || staysObject ? .folder : .leaf(own)
    }

    /// Deletes the children that the document lacks. Protected parts stay, so that one file serves the
    /// clients that may read them and those that may not.
    ///
    /// - Returns: How many keys are left.
    private mutating func removeUnlistedChildren(of znode: ZnodeID, _ plan: inout NotePlan)
        throws(Problem)
        -> Int
    {
        let wanted = Set(plan.children.filter { $0.content != nil }.map(\.znode))
        let keys = try children(of: znode)
        var count = keys.count
        for child in keys where !wanted.contains(tree.name(of: child)) {
            guard try remove(child, keepsParts: true) == .missing else { continue }
            plan.forget(tree.name(of: child))
            count -= 1
        }
        return count
    }

    private mutating func readableStat(_ znode: ZnodeID) throws(Problem) -> Stat {
        guard access.allows(tree.acl(of: znode)) else {
            throw SubtreeSurvey(change.path, in: tree, .document).refusal(
                for: edit.basis.credentials)
        }
        return tree.stat(of: znode)
    }

    private func requireACL(of znode: ZnodeID, at path: ZnodePath) throws(Problem) {
        if let acl = change.acl, Set(acl) != Set(tree.acl(of: znode)) {
            throw Problem(
                .badRequest,
                """
                The znode exists with another ACL, and a document cannot change that. Use /v1/acl, or \
                leave this key out.
                """, path: path)
        }
    }

    private mutating func set(
        _ znode: ZnodeID, at path: ZnodePath, to value: [UInt8], before place: Int? = nil
    ) throws(Problem) {
        if case .ephemeral = tree.mode(of: znode) {
            throw Problem(.owned, "A document cannot change an ephemeral znode.", path: path)
        }
        try checkSize(path, data: value, acl: nil)
        try edit.add(.setData(path: path, data: value, version: -1), before: place)
    }

    /// Guards that a znode stays a folder, while other clients may add children.
    ///
    /// - Returns: False if it has no child besides the `deleted` ones, or the first one is hidden.
    private mutating func requireSomeChild(of znode: ZnodeID, besides deleted: Set<[UInt8]> = [])
        -> Bool
    {
        guard let first = tree.firstChild(of: znode, besides: deleted),
            access.allows(tree.acl(of: first))
        else { return false }
        edit.require(.none, of: tree.path(of: first))
        return true
    }

    /// Deletes a subtree. Ephemerals stay, and their ancestors only lose their values.
    private mutating func remove(_ top: ZnodeID, keepsParts: Bool = false) throws(Problem)
        -> ZnodeShape
    {
        let tree = tree
        guard change.mayDelete else {
            throw Problem(
                .notEmpty,
                "A plain value would replace this folder, and delete its children. That needs pruning.",
                path: tree.path(of: top).parent)
        }
        var holding: Set<ZnodeID?> = []
        let parts = keepsParts ? try keepParts(below: top) : []
        try tree.forEachFromLeaves(to: top) { znode throws(Problem) in
            if !parts.isEmpty, parts.contains(znode) {
                holding.insert(tree.parent(of: znode))
                return true
            }
            let (stat, path) = (try readableStat(znode), tree.path(of: znode))
            try chargeWork(path.bytes.count)
            var condition = Condition.mzxid([stat.mzxid])
            if case .ephemeral = tree.mode(of: znode) {
                edit.kept.append(path)
                condition = .sameZnode(as: stat)
                holding.insert(tree.parent(of: znode))
            } else if holding.contains(znode) {
                if stat.dataLength > 0, tree.note(of: znode) == nil {
                    try set(znode, at: path, to: [])
                }
                condition.pzxid = stat.pzxid
                holding.insert(tree.parent(of: znode))
            } else {
                // The deletion itself fails if there is a new child.
                try edit.add(.delete(path: path, version: -1))
            }
            edit.require(condition, of: path)
            return true
        }
        return holding.isEmpty ? .missing : .folder
    }

    /// Lists the protected parts at and below a znode as kept.
    ///
    /// - Returns: All their znodes.
    private mutating func keepParts(below top: ZnodeID) throws(Problem) -> Set<ZnodeID> {
        let tree = tree
        let isKnownOpen = isOpen ?? change.openDocuments.contains(change.path, in: tree)
        isOpen = isKnownOpen
        if isKnownOpen { return [] }
        // A document may name a part, and leave out keys below it.
        let root = tree.find(change.path)
        let isInPart = sequence(first: top, next: tree.parent).prefix { $0 != root }.contains(
            where: tree.isProtectedPart)
        var tops: [ZnodeID] = []
        tree.forEachKey(from: top) { znode in
            guard isInPart || tree.isProtectedPart(znode) else { return true }
            tops.append(znode)
            return false
        }
        var parts: Set<ZnodeID> = []
        for part in tops {
            edit.keptParts.append(tree.path(of: part))
            try chargeWork(edit.keptParts.last?.bytes.count ?? 0)
            tree.forEachFromLeaves(to: part) { parts.insert($0).inserted }
        }
        return parts
    }

    private mutating func children(of znode: ZnodeID) throws(Problem) -> [ZnodeID] {
        try chargeWork(64 * Int(tree.stat(of: znode).numChildren))
        var found: [ZnodeID] = []
        tree.forEachKey(of: znode) { child in
            found.append(child)
            return true
        }
        return found
    }

    // MARK: New znodes

    private mutating func createTop() throws(Problem) -> ZnodeShape {
        let missing = try edit.basis.missingAncestors(of: top)
        // A client that may only read gets here in a dry run.
        let needed = min(.write, edit.basis.credentials.role(at: top))
        guard missing.allSatisfy({ edit.basis.credentials.role(at: $0) >= needed }),
            let above = (missing.first ?? top).parent.flatMap(tree.find)
        else {
            throw Problem(
                .noParent, "The parent does not exist, and is outside your subtrees.", path: top)
        }
        let acl = try inheritedACL(of: above, for: top)
        for ancestor in missing {
            try edit.add(.create(CreateOperation(path: ancestor, data: [], acl: acl)))
        }
        return try create(change.document, at: top, acl)
    }

    private mutating func create(_ document: Document, at path: ZnodePath, _ inherited: [ACL])
        throws(Problem) -> ZnodeShape
    {
        let (acl, place) = (change.acl ?? inherited, edit.operations.count)
        var plan = try NotePlan(
            wanted: document, at: path, old: nil, hasValue: false, change: change, tree: tree)
        try refuseAccidents(document, plan, at: path, replacing: [])
        for case (let name, let isEscaped, let content?) in plan.children {
            let shape = try create(content, at: self.path(of: name, in: path), acl)
            plan.record(name, isEscaped: isEscaped, content, as: shape, isTouched: true)
        }
        let hasChildren = edit.operations.count > place
        var data = try plan.data(
            own: plan.value ?? [], hasChildren: hasChildren, isObject: document.isObject)
        if path == change.path, plan.value?.isEmpty != false, hasRoomForNote {
            data = NotePlan.marked(data)
        }
        try checkSize(path, data: data, acl: acl)
        try edit.add(.create(CreateOperation(path: path, data: data, acl: acl)), before: place)
        return hasChildren ? .folder : .leaf(data)
    }

    /// The ACL of a new child.
    private func inheritedACL(of parent: ZnodeID, for path: ZnodePath) throws(Problem) -> [ACL] {
        if case .ephemeral = tree.mode(of: parent) { throw Problem(.ephemeralParent, path: path) }
        return tree.aclForChild(of: tree.path(of: parent))
    }

    private mutating func path(of name: [UInt8], in parent: ZnodePath) throws(Problem) -> ZnodePath
    {
        let path = parent.appending(name)
        try chargeWork(path.bytes.count)
        try SystemPath.requireOrdinary(path)
        return path
    }

    private mutating func chargeWork(_ bytes: Int) throws(Problem) {
        work += 64 + bytes
        guard work > Self.maxWork else { return }
        throw Problem(
            .documentTooLarge,
            "The paths that this write concerns have more than 32 MiB together. Write it in parts.",
            path: change.path)
    }
}

extension Condition {
    static func sameZnode(as stat: Stat) -> Condition {
        var condition = Condition.none
        condition.czxid = stat.czxid
        return condition
    }
}

extension DataTree {
    func firstChild(of znode: ZnodeID, besides names: Set<[UInt8]> = []) -> ZnodeID? {
        var first: ZnodeID?
        forEachKey(of: znode) { child in
            if !names.contains(name(of: child)) { first = child }
            return first == nil
        }
        return first
    }
}

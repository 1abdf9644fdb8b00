package import APITypes
import Access
package import JSON
package import Jute
import Replica
package import ZnodeTree

/// One transaction that a node has planned for a document, an undo or a copy.
package struct Edit: PlannedChange {
    let basis: PlanningContext
    package private(set) var operations: [Operation] = []
    /// The ephemerals that the client has asked to delete.
    var kept: [ZnodePath] = []
    /// The protected parts that a document has left out.
    var keptParts: [ZnodePath] = []
    package internal(set) var origins: [ZnodePath: Origin] = [:]
    package internal(set) var preparation: [PlannedWrite] = []
    /// Whether the client has chosen the ACLs of all new znodes.
    var statesACLs: Bool = false
    /// Otherwise, the new znodes that have ACLs of their own. The leader gives the others those of
    /// their parents, which may have been protected since this plan was made.
    var withOwnACLs: Set<ZnodePath> = []
    /// The ephemerals that an undo cannot bring back, or that a copy leaves out.
    package internal(set) var skipped: [ZnodePath] = []
    /// The state that a copy or a move has read.
    package internal(set) var sourceZxid: Zxid?
    /// See `SequenceCounters.pairs`.
    var counterPairs: [ZnodePath: [Operation]] = [:]
    /// Replaces the purpose of the request.
    var purpose: Purpose?
    /// What to ask the history before this write; nil if it can take nothing back unseen.
    package internal(set) var lastWriters: LastWriters?
    package var inUse: [KeyInUse] = []
    /// Members have different histories, so these writes are no part of the plan's tag.
    package internal(set) var adoptions: [Operation] = []
    /// The `ETag` of the preview.
    package var tag: EntityTag?
    /// Whether a guard of the whole subtree lets other clients write ephemerals.
    var sparesEphemerals: Bool = false
    var adviceIfTooLarge: String =
        "Write it in parts, such as one for each prefix. Only /v1/tree and /v1/rollbacks can use several transactions."
    /// The checks that fail if the plan is out of date.
    private var guards: [TransactionStep] = []
    /// The same for the folders of `add(KeyNotes)`, which can be above the subtree.
    private var noteGuards: [TransactionStep] = []
    private var size = RequestSize()
    private var skippedBytes: Int = 0

    package var tree: DataTree { basis.tree }

    init(_ basis: PlanningContext) { self.basis = basis }

    mutating func add(_ operation: Operation, before place: Int? = nil) throws(Problem) {
        operations.insert(operation, at: place ?? operations.count)
        size.add(operation)
        guard size.fits(extraBytes: basis.extraBytes) else { throw tooLarge }
    }

    /// Leaves an ephemeral out. The answer lists it, so its path counts like one of a document.
    mutating func skip(_ ephemeral: ZnodePath) throws(Problem) {
        skipped.append(ephemeral)
        skippedBytes += ephemeral.bytes.count
        guard skippedBytes > Document.maxBytes else { return }
        throw Problem(
            .tooLarge,
            "The paths of the ephemerals have more than 16 MiB together. \(adviceIfTooLarge)")
    }

    /// Makes the write fail unless a znode still meets a condition.
    mutating func require(_ condition: Condition, of path: ZnodePath) {
        guards.append(TransactionStep(.check(path: path, version: -1), condition))
    }

    /// Adds the planned notes. Then adds a write of each key whose entry alone would change.
    mutating func add(_ notes: KeyNotes) throws(Problem) {
        let values = notes.values
        noteGuards += notes.guards(written: values.map(\.folder), for: basis.credentials)
        for (folder, data) in values { try add(.setData(path: folder, data: data, version: -1)) }
        var result = resultingNotes
        let written = Set(operations.compactMap(\.path))
        for key in result.affectedKeys() where !written.contains(key) {
            guard basis.credentials.mayRead(tree.acl(of: key) ?? []) else {
                throw OwnerAccess.hidden
            }
            require(.mzxid([tree.stat(of: key)?.mzxid ?? .zero]), of: key)
            try add(.setData(path: key, data: tree.data(of: key) ?? nil, version: -1))
        }
    }

    var resultingNotes: KeyNotes {
        var notes = KeyNotes(tree)
        for operation in operations {
            if let path = operation.path, let value = operation.newValue {
                notes.recordPlannedValue(value, at: path)
            }
        }
        return notes
    }

    /// Ends the plan. With `guardsAll`, one guard of the whole subtree at `top` replaces those of single
    /// znodes. If these do not fit into the transaction, it replaces those of the smallest subtree that
    /// is enough, so that fewer writes of other clients collide with it.
    mutating func finish(within top: ZnodePath, guardsAll: Bool = false) throws(Problem) {
        if !guardsAll, basis.fits(write) { return }
        let single = guards
        guardSubtree(top, insteadOf: single)
        guard basis.fits(write) else { throw tooLarge }
        var subtree = top
        for _ in 0..<Self.maxNarrowings where !guardsAll {
            guard let part = Self.busiestPart(of: subtree, by: single) else { return }
            let wider = guards
            guardSubtree(part, insteadOf: single)
            guard basis.fits(write) else { return guards = wider }
            subtree = part
        }
    }

    /// Each step measures the whole transaction again.
    private static let maxNarrowings: Int = 8

    /// A transaction can have only one guard of a subtree. The guards outside it stay.
    private mutating func guardSubtree(_ top: ZnodePath, insteadOf single: [TransactionStep]) {
        var unchanged = Condition.none
        unchanged.unchangedSince = tree.lastApplied
        guards = single.filter { !$0.isAtOrBelow(top) }
        if tree.find(top) != nil { require(unchanged, of: top) }
    }

    /// The deepest path that contains all guards below that child of `top` which has the most.
    private static func busiestPart(of top: ZnodePath, by guards: [TransactionStep]) -> ZnodePath? {
        let below = guards.compactMap(\.operation.path).filter { $0 != top && $0.isAtOrBelow(top) }
        let groups = Dictionary(grouping: below) { path in
            path.bytes.dropFirst(top.isRoot ? 1 : top.bytes.count + 1).prefix {
                $0 != UInt8(ascii: "/")
            }
        }
        let busiest = groups.values.max { ($0.count, $0[0]) < ($1.count, $1[0]) }
        return busiest.flatMap(ZnodePath.commonAncestor(of:))
    }

    private var tooLarge: Problem { basis.tooLargeProblem(size, advice: adviceIfTooLarge) }

    /// Moves the operations that free space to the front, because a leader checks a quota after each
    /// operation. No path may have two operations.
    mutating func moveShrinkingOperationsFirst() {
        let shrinks: (Operation) -> Bool = { [self] in
            $0.code == .delete || growth(by: $0).bytes < 0
        }
        operations = operations.filter(shrinks) + operations.filter { !shrinks($0) }
    }

    /// How many znodes an operation adds, and how many bytes of names and values.
    func growth(by operation: Operation) -> (znodes: Int, bytes: Int) {
        var old: Int { Int(operation.path.flatMap(tree.stat)?.dataLength ?? 0) }
        return switch operation {
        case .create(let create): (1, create.path.name.count + (create.data?.count ?? 0))
        case .setData(_, let data, _): (0, (data?.count ?? 0) - old)
        case .delete(let path, _): (-1, -path.name.count - old)
        default: (0, 0)
        }
    }

    var deletions: [ZnodePath] { operations.filter { $0.code == .delete }.compactMap(\.path) }

    package func contendedFolder(hasCollided: Bool) -> ZnodePath? {
        let note = operations.first { $0.newValue?.withUnsafeBytes(DocumentNote.mayBeNote) == true }
        let names = guards.last {
            $0.condition.pzxid != nil && tree.leafText(at: $0.operation.path ?? .root) == nil
        }
        return note?.path ?? names?.operation.path
            ?? (hasCollided ? operations.last?.path?.parent : nil)
    }

    private func presentValue(_ path: ZnodePath?) -> [UInt8] {
        path.flatMap { tree.data(of: $0) ?? nil } ?? []
    }

    var write: Write {
        if case .setACL(let path, let acl, let version)? = operations.first {
            var condition = Condition.version(version)
            condition.czxid = tree.stat(of: path)?.czxid
            return .setACL(path, acl, condition)
        }
        let steps = operations.map { operation in
            var step = TransactionStep(operation)
            if !statesACLs, case .create(let create) = operation {
                step.copiesACL = withOwnACLs.isEmpty || !withOwnACLs.contains(create.path)
            }
            return step
        }
        return .transaction(
            noteGuards + guards + steps.adding(counterPairs) + adoptions.map { TransactionStep($0) }
        )
    }

    package func write(at step: Int) -> PlannedWrite? {
        step == 0
            ? PlannedWrite(write: write, spared: sparesEphemerals ? [] : nil, purpose: purpose)
            : nil
    }

    /// A hash of the changes, and of the versions that they replace. Empty new znodes are left out,
    /// because writers of different keys create the same folders. For the same reason, a note counts key by key.
    var planTag: EntityTag {
        var hash = SHA256()
        for operation in operations {
            if let new = operation.newValue.flatMap(DocumentNote.init),
                let old = DocumentNote(presentValue(operation.path))
            {
                for name in new.differences(from: old) {
                    hash.update(
                        (operation.path ?? .root).appending(name).bytes
                            + "\0\(old[name].text),\(new[name].text)\0".utf8)
                }
                continue
            }
            let (path, data): (ZnodePath?, [UInt8]?) = (operation.path, operation.newValue)
            let replaced = path.flatMap(tree.stat)?.mzxid ?? .zero
            hash.update(Array("\(replaced) \(data?.count ?? -1) ".utf8) + (path?.bytes ?? []) + [0])
            hash.update(data ?? [])
        }
        return EntityTag(opaque: Array(("p" + hash.finish().hexadecimal.prefix(32)).utf8))
    }

    /// Writes the members of the answer to a dry run.
    package func writePreview(to json: inout JSONWriter) {
        json.member("zxid", tree.lastApplied)
        var notes = resultingNotes
        let folders = Set(operations.filter { $0.code != .delete }.map { $0.path?.parent })
        let deleted = Dictionary(deletions.map { ($0.parent, 1) }, uniquingKeysWith: +)
        json.objects("results", elements: operations) { json, operation in
            describe(operation, to: &json)
            let path = operation.path ?? .root
            let isFolder =
                folders.contains(path)
                || tree.leafText(at: path) == nil
                    && Int(tree.stat(of: path)?.numChildren ?? 0) > deleted[path] ?? 0
            notes.describe(
                path,
                becoming: operation.newValue.map { isFolder ? .folder : .leaf($0) } ?? .missing,
                to: &json)
        }
        json.member("kept", kept + keptParts)
        if !keptParts.isEmpty { json.member("keptProtected", keptParts) }
        if !skipped.isEmpty { json.member("skipped", skipped) }
        if !inUse.isEmpty { json.member("inUse", inUse) }
        if !adoptions.isEmpty { json.member("adopts", adoptions.count) }
        if tag != nil { json.member("plan", planTag) }
    }

    private func describe(_ operation: Operation, to json: inout JSONWriter) {
        let path = operation.path ?? .root
        let present = presentValue(path)
        let (name, old): (String, [UInt8]?) =
            switch operation {
            case .create: ("create", nil)
            case .setData: ("set", present)
            case .delete: ("delete", present)
            default: ("acl", nil)
            }
        json.member("op", name)
        json.previewValues(of: path, old: old, new: operation.newValue)
        let acl =
            if case .create(let create) = operation { create.acl } else {
                tree.acl(of: path) ?? ACL.open
            }
        if operation.code == .delete, acl.isTop(at: path) { json.member("endsProtection", true) }
        if acl.protects || origins[path] != nil {
            json.member("protected", true)
        }
    }
}

extension TransactionStep {
    fileprivate func isAtOrBelow(_ top: ZnodePath) -> Bool {
        operation.path?.isAtOrBelow(top) == true
    }
}

extension Operation {
    var newValue: [UInt8]? {
        switch self {
        case .create(let create): create.data ?? []
        case .setData(_, let data, _): data ?? []
        default: nil
        }
    }
}

extension EntityTag {
    /// Whether this has the form of `Edit.planTag`.
    var isOfPlan: Bool { opaque.first == UInt8(ascii: "p") }
}

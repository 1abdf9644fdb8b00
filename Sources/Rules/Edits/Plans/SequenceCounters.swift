import APITypes
package import Jute
import Replica
package import ZnodeTree

/// The sequence numbers that deleted folders have used. A folder that returns must not use them again,
/// because a worker may remember the names of its jobs.
///
/// The counter is raised by a *pair* of operations, which create and delete a child with the last used
/// number in its name. A leader moves the counter for such a name; see `Identity.restorer`.
///
/// - Source: docs/internals/history.md, "Sequence numbers".
package struct SequenceCounters: Sendable {
    /// The next free number of each folder. Nothing records which folders are queues.
    private var next: [ZnodePath: Int32] = [:]
    /// The folders that the client may not write.
    private var readOnly: Set<ZnodePath> = []
    /// The folders in which the client may not create or delete.
    private var closed: Set<ZnodePath> = []
    /// The folders with sequential children whose counters cannot be raised.
    private var stuckQueues: Set<ZnodePath> = []

    private static let prefix: [UInt8] = Array(".counter-".utf8)
    /// See `ZnodePath.sequenceNumber`.
    private static let maxCounter: Int32 = 1_000_000_000

    package init() {}

    /// `identities` is nil for a client that ACLs do not bind.
    package mutating func add(_ deletion: Change, for identities: [Identity]?) {
        let counter = deletion.znode.stat.sequenceCounter
        guard counter > next[deletion.path] ?? 0 else { return }
        next[deletion.path] = counter
        guard let identities, case let acl = deletion.znode.acl else { return }
        if !Self.canRaise(with: identities, under: acl) { closed.insert(deletion.path) }
        if !AccessPolicy.allows(.write, to: identities, by: acl) { readOnly.insert(deletion.path) }
    }

    static func canRaise(with identities: [Identity], under acl: [ACL]) -> Bool {
        [Permissions.create, .delete].allSatisfy {
            AccessPolicy.allows($0, to: identities, by: acl)
        }
    }

    /// For a folder that a plan copies, imports, or deletes and creates again.
    mutating func keep(_ counter: Int32, of folder: ZnodePath) {
        if counter > next[folder] ?? 0, counter <= Self.maxCounter { next[folder] = counter }
    }

    /// The folders whose counters cannot be raised.
    package func stuckFolders(isLedByAviary: Bool) -> Set<ZnodePath> {
        closed.union(next.filter { !isLedByAviary || $0.value > Self.maxCounter }.keys)
    }

    /// A plan then restores these folders without a pair, or fails if that would harm one of `queues`.
    package mutating func giveUp(_ folders: Set<ZnodePath>, ofWhich queues: Set<ZnodePath>) {
        for folder in folders.subtracting(queues) { next[folder] = nil }
        stuckQueues = queues
    }

    /// The pairs that a plan needs, by the path of the creation that they must follow. Those of
    /// folders that another client has created again, and that get no child, are under `/`.
    ///
    /// `isEmptyText` picks the former folders that must read as `""`. A pair alone would make them `{}`.
    func pairs(
        for operations: some Sequence<Operation>, in tree: DataTree, except: [ZnodePath] = [],
        isEmptyText: (ZnodePath) -> Bool
    ) throws(Problem)
        -> [ZnodePath: [Operation]]
    {
        if next.isEmpty { return [:] }
        var results: [ZnodePath: (counter: Int32, creation: ZnodePath)] = [:]
        var rewrites: [ZnodePath: Operation] = [:]
        let emptyTexts = Set(next.keys.filter(isEmptyText))
        var untouched = Set(next.keys).subtracting(emptyTexts).subtracting(stuckQueues)
        for operation in operations {
            if case .delete(let path, _) = operation { untouched.remove(path) }
            guard case .create(let create) = operation else { continue }
            if emptyTexts.contains(create.path) {
                rewrites[create.path] = .setData(path: create.path, data: create.data, version: -1)
            }
            if next[create.path] != nil { results[create.path] = (0, create.path) }
            guard let folder = create.path.parent, next[folder] != nil else { continue }
            let old = results[folder] ?? (tree.stat(of: folder)?.sequenceCounter ?? 0, create.path)
            results[folder] = (max(old.counter, create.path.sequenceNumber ?? 0) &+ 1, old.creation)
        }
        for folder in untouched
        where results[folder] == nil && tree.hasNonEphemeral(folder)
            && !except.contains(where: folder.isAtOrBelow)
        {
            results[folder] = (tree.stat(of: folder)?.sequenceCounter ?? 0, .root)
        }
        var pairs: [ZnodePath: [Operation]] = [:]
        for (folder, result) in results.sorted(by: { $0.key < $1.key }) {
            guard let wanted = next[folder], result.counter < wanted else { continue }
            if stuckQueues.contains(folder) { throw Self.stuckProblem(folder) }
            if emptyTexts.contains(folder), readOnly.contains(folder) { continue }
            let digits = String(wanted - 1)
            let child = folder.appending(
                Self.prefix + (String(repeating: "0", count: 10 - digits.count) + digits).utf8)
            pairs[result.creation, default: []] += [
                .create(CreateOperation(path: child)), .delete(path: child, version: -1),
            ]
            if let rewrite = rewrites[folder] { pairs[folder]?.append(rewrite) }
        }
        return pairs
    }

    /// The changes of a transaction, without those of its pairs.
    static func withoutPairs(_ changes: [Change]) -> [Change] {
        let named = changes.filter { $0.path.name.starts(with: prefix) }
        let created = Set(named.filter { $0.kind == .created }.map(\.path))
        let paired = created.intersection(named.filter { $0.kind == .deleted }.map(\.path))
        return changes.filter { !paired.contains($0.path) }
    }

    private static func stuckProblem(_ folder: ZnodePath) -> Problem {
        Problem(
            .cannotUndo,
            """
            This queue would use its sequence numbers again. Its counter can be restored only by an \
            Aviary leader, below a billion, and with the permissions to create and delete there.
            """, path: folder)
    }
}

extension [TransactionStep] {
    /// These steps, with the result of `SequenceCounters.pairs`.
    func adding(_ pairs: [ZnodePath: [Operation]], isLast: Bool = true) -> [TransactionStep] {
        if pairs.isEmpty { return self }
        let rest = (isLast ? pairs[.root] ?? [] : []).map { TransactionStep($0) }
        return flatMap { step -> [TransactionStep] in
            guard case .create(let create) = step.operation else { return [step] }
            return [step] + (pairs[create.path] ?? []).map { TransactionStep($0) }
        } + rest
    }
}

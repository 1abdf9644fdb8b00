package import APITypes
import JSON
package import Jute
import Replica
package import ZnodeTree

/// The writes that remove a difference between two trees.
package struct TreePlan: PlannedChange {
    private typealias Step = (
        operation: Operation, effect: TreeDifference.Step.Effect, mzxid: Zxid?
    )

    package let noted: DifferenceWithNotes
    package var difference: TreeDifference { noted.znodes }
    /// A hash of the operations. All members compute the same tag for the same two trees. The tag
    /// changes when the difference or one of its znodes changes.
    package private(set) var tag: EntityTag = .missing
    /// The same without the changes of ACLs.
    private(set) var tagOfValues: EntityTag = .missing
    package let origins: [ZnodePath: Origin]
    package private(set) var preparation: [PlannedWrite] = []
    /// The size of all steps, without their guard.
    private(set) var size = RequestSize()
    /// Whether all steps fit into one transaction, with their guards.
    private(set) var fits: Bool = false
    let change: TreeChange
    /// What to ask the history before this change; nil if the client has decided for it.
    package private(set) var lastWriters: LastWriters?
    package var inUse: [KeyInUse] = []
    /// See `SequenceCounters.pairs`.
    private var counterPairs: [ZnodePath: [Operation]] = [:]
    /// The guards of the compared znodes that no step writes. Nil if the one transaction guards the
    /// subtree as a whole.
    private var singleGuards: [TransactionStep]?
    /// Subtrees that the source of an import lacks, and that its guard can leave out.
    private var uncompared: [ZnodePath] = []

    private var isAtomic: Bool { change.isAtomic }
    private var changesACL: Bool { change.changesACL }

    /// Refuses znodes that could not be written as the target has them.
    ///
    /// - Throws: `bad-acl`, `bad-path`, `too-large`, and `not-enabled` for a TTL if
    ///   `extendedTypesEnabled` is off.
    init(_ change: TreeChange, _ basis: PlanningContext) throws(Problem) {
        self.change = change
        let folders = FormerFolders(change, basis)
        noted = try DifferenceWithNotes(folders, basis)
        origins = change.origins(in: noted.znodes, hasBegun: basis.progress.hasBegun)
        var hash = SHA256()
        var counters = folders.change.counters
        for index in 0..<stepCount {
            let step = self.step(index)
            let body = step.operation.body
            try TreePlan.check(step.operation, bytes: body.count, basis)
            if step.effect == .none, let path = step.operation.path {
                counters.keep(basis.tree.stat(of: path)?.sequenceCounter ?? 0, of: path)
            }
            size.add(step.operation, bytes: body.count)
            hash.update(Array("\(body.count) \(step.mzxid ?? .zero) ".utf8))
            hash.update(body)
        }
        tagOfValues = EntityTag(opaque: hash.finish().bytes)
        preparation = change.preparation(for: difference, by: basis.credentials, rest: tagOfValues)
        for entry in difference.acl {
            let acl = difference.targetACL(of: entry)
            try TreePlan.check(acl, difference.path(of: entry))
            let version = entry.current.map { difference.currentTree.stat(of: $0).aversion } ?? 0
            let operation = Operation.setACL(
                path: difference.path(of: entry), acl: acl, version: version)
            hash.update(operation.body)
        }
        tag = EntityTag(opaque: Array(hash.finish().hexadecimal.utf8.prefix(32)))
        let operations = (0..<stepCount).lazy.map { [self] in step($0).operation }
        counterPairs = try counters.pairs(
            for: operations, in: basis.tree, except: change.rules.except
        ) { change.target.stat(of: $0)?.isOfEmptyText == true }
        if change.isDryRun || change.isUnattended && !basis.progress.hasBegun {
            lastWriters = LastWriters(of: operations, at: change.path, as: .restoration, basis)
        }
        fits = size.fits(extraBytes: basis.extraBytes) && basis.fits(all().write)
        guard fits, isAtomic, basis.progress.collisions > 0 else { return }
        if !change.rules.prunes, !difference.change.contains(where: \.isRecreated) {
            uncompared = WriteGuards.subtrees(notComparedFor: change, in: basis.tree)
        }
        guard basis.progress.prefersSingleGuards else { return }
        let written = Set((0..<stepCount).compactMap { step($0).operation.path })
        singleGuards = WriteGuards.checks(ofComparisonFor: change, in: basis.tree, besides: written)
        if singleGuards != nil, !basis.fits(all().write) { singleGuards = nil }
    }

    private static func check(
        _ operation: Operation, bytes: Int, _ basis: PlanningContext
    ) throws(Problem) {
        guard let path = operation.path else { return }
        // Leave 512 bytes for the header, the digest and the condition of the transaction.
        guard bytes + path.bytes.count + 512 <= juteMaximumLength + basis.configuredExtraBytes
        else {
            throw Problem(.tooLarge, path: path)
        }
        guard case .create(let create) = operation else { return }
        guard path.isValid else { throw Problem(.badPath, path: path) }
        if case .ttl = create.mode, !basis.extendedTypes {
            throw Problem(.notEnabled, "extendedTypesEnabled is off.", path: path)
        }
        try check(create.acl, path)
    }

    private static func check(_ acl: [ACL], _ path: ZnodePath) throws(Problem) {
        do throws(ErrorCode) {
            guard try AccessPolicy.resolve(acl, for: []) == acl else { throw .invalidACL }
        } catch {
            throw Problem(.badACL, path: path)
        }
    }

    // MARK: Transactions

    private var stepCount: Int { noted.rewrites.count + difference.stepCount }

    /// The notes come first, so that no new key is ever without its entry.
    private func step(_ index: Int) -> Step {
        guard index < noted.rewrites.count else {
            let step = difference.step(index - noted.rewrites.count)
            return (step.operation, step.effect, step.mzxid)
        }
        let (path, data) = noted.rewrites[index]
        return (
            .setData(path: path, data: data, version: -1), .changed,
            difference.currentTree.stat(of: path)?.mzxid
        )
    }

    package func write(at step: Int) -> PlannedWrite? {
        write(at: step, latest: difference.currentTree)
    }

    package func write(at step: Int, latest: DataTree) -> PlannedWrite? {
        if step < stepCount {
            return isAtomic && fits ? all(latest: latest) : batch(from: step, latest: latest)
        }
        if step == 0, isAtomic, !changesACL || difference.acl.isEmpty,
            difference.currentTree.find(difference.path) != nil
        {
            // Nothing differs. The guard of a subtree makes sure that this holds at the answer's zxid.
            var planned = all()
            planned.steps = 1
            return planned
        }
        // ACLs change one by one, because ZooKeeper's transactions cannot contain this operation.
        guard changesACL, let entry = difference.acl.dropFirst(step - stepCount).first,
            let stat = entry.current.map(difference.currentTree.stat)
        else { return nil }
        var planned = PlannedWrite(
            giving: difference.targetACL(of: entry), to: difference.path(of: entry), stat)
        planned.counts.acl = 1
        return planned
    }

    /// One transaction with all steps.
    private func all(latest: DataTree? = nil) -> PlannedWrite {
        let tree = difference.currentTree
        let steps = (0..<stepCount).map { self.step($0) }
        guard let singleGuards else {
            let checks = [WriteGuards.check(ofSubtree: change.path, in: tree)] + noted.outerGuards
            return makeWrite(
                steps, covering: 0..<stepCount,
                as: checks + steps.map { TransactionStep($0.operation) })
        }
        let rebased = rebase(steps, from: 0, on: latest ?? tree)
        var checks = WriteGuards(of: rebased.map(\.operation), in: tree, top: change.path).checks
        // A znode that is created again takes over its present ACL, which its mzxid does not cover.
        let recreated = steps.filter { $0.effect == .none }.compactMap(\.operation.path)
        if let top = ZnodePath.commonAncestor(of: recreated) {
            checks.append(WriteGuards.check(ofSubtree: top, in: tree))
        }
        return makeWrite(
            rebased, covering: 0..<stepCount,
            as: checks + singleGuards + noted.outerGuards + guarded(rebased))
    }

    /// The steps, each with a guard of its own znode.
    private func guarded(_ steps: [Step]) -> [TransactionStep] {
        var written: Set<ZnodePath?> = []
        return steps.map { step in
            // A second step of one znode would fail because of the first.
            let mzxid = written.insert(step.operation.path).inserted ? step.mzxid : nil
            return TransactionStep(step.operation, mzxid.map { .mzxid([$0]) } ?? .none)
        }
    }

    /// A client that has approved any difference wants the target, whatever a key holds by now. So a
    /// key that is written more often than the trees can be compared does not fail the step.
    private func rebase(_ steps: [Step], from start: Int, on latest: DataTree) -> [Step] {
        guard change.approved == nil, latest.lastApplied != difference.currentTree.lastApplied
        else { return steps }
        let rewrites = max(0, noted.rewrites.count - start)
        return steps.prefix(rewrites)
            + steps.dropFirst(rewrites).compactMap { rebase($0, on: latest) }
    }

    /// - Returns: Nil if another client has already done the step.
    private func rebase(_ step: Step, on latest: DataTree) -> Step? {
        let tree = difference.currentTree
        guard step.mzxid != nil, let path = step.operation.path, let folder = path.parent,
            let before = tree.stat(of: path)
        else { return step }
        guard let now = latest.stat(of: path) else { return step.effect == .deleted ? nil : step }
        // A note is a part of its folder's keys, so a change of it needs a new comparison.
        guard now.czxid == before.czxid, now.numChildren == 0, before.numChildren == 0,
            latest.stat(of: folder)?.mzxid == tree.stat(of: folder)?.mzxid
        else { return step }
        return (step.operation, step.effect, now.mzxid)
    }

    /// The largest size of a batch. It is far below the limit of a transaction, so that a batch
    /// does not delay other writes for long.
    private static let batchBytes = 512 << 10
    private static let batchCount = 1_000

    /// A batch with the next steps. Its transaction fails if the znode of a step has changed.
    private func batch(from start: Int, latest: DataTree) -> PlannedWrite {
        var steps: [Step] = []
        var bytes = 0
        for index in start..<stepCount {
            let step = self.step(index)
            let pathBytes = step.operation.path?.bytes.count ?? 0
            let pairs = step.operation.path.flatMap { counterPairs[$0] } ?? []
            bytes += step.operation.body.count + (1 + pairs.count) * (pathBytes + 64)
            if !steps.isEmpty, bytes > TreePlan.batchBytes || steps.count == TreePlan.batchCount {
                break
            }
            steps.append(step)
            // End the batch after an operation on a quota. A leader accepts only a few of these
            // operations in one transaction, because it has to count a subtree for each one.
            if step.operation.path?.isAtOrBelow(SystemPath.quota) == true { break }
        }
        let rebased = rebase(steps, from: start, on: latest)
        return makeWrite(rebased, covering: start..<start + steps.count, as: guarded(rebased))
    }

    private func makeWrite(
        _ steps: [Step], covering range: Range<Int>, as transaction: [TransactionStep]
    ) -> PlannedWrite {
        let (tree, top) = (difference.currentTree, difference.path)
        let missing = range.lowerBound == 0 ? Array(tree.missingAncestors(of: top)) : []
        let acl = tree.aclForChild(of: top)
        var all = missing.map { TransactionStep(.create(CreateOperation(path: $0, acl: acl))) }
        for index in all.indices { all[index].copiesACL = true }
        all += inheriting(transaction).adding(counterPairs, isLast: range.upperBound == stepCount)
        var planned = PlannedWrite(write: .transaction(all), steps: range.count)
        planned.spared = change.rules.except + uncompared
        planned.counts.created = steps.count { $0.effect == .created }
        planned.counts.changed = steps.count { $0.effect == .changed }
        planned.counts.deleted = steps.count { $0.effect == .deleted }
        return planned
    }

    /// Lets the leader choose the ACLs of new open znodes in open folders. It may have protected a
    /// folder since the trees were compared.
    private func inheriting(_ steps: [TransactionStep]) -> [TransactionStep] {
        if change.statesOpenACLs { return steps }
        var last: (folder: ZnodePath, isOpen: Bool)?
        return steps.map { step in
            guard case .create(let create) = step.operation, create.acl.isOpen,
                let folder = create.path.parent
            else { return step }
            if last?.folder != folder { last = (folder, difference.staysOpen(folder)) }
            var step = step
            step.copiesACL = last?.isOpen == true
            return step
        }
    }
}

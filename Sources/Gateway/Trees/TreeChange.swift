import Dispatch
import HTTPServer
import JSON
import Jute
import Node
import Replica
import Storage
import ZnodeTree

/// Changes a subtree until it is the same as in another tree, for a rollback or an import.
///
/// First compares the two trees, then applies the difference in one transaction (`isAtomic`) or in
/// several ones. Another client may change the subtree after the comparison. With `isAtomic`, the
/// transaction is then always refused. Without it, a transaction is refused only if one of its own
/// znodes has changed. After a refusal, the trees are compared again.
struct TreeChange: Sendable {
    let call: Call
    /// Where trees are compared.
    let lane: DispatchQueue
    private var node: any NodeInterface { call.site.node }
    var path: ZnodePath
    /// The tree that has the wanted state of the subtree.
    var target: DataTree
    /// The last transaction in `target`. Nil for an import, because its target is not an earlier
    /// state of this tree.
    var moment: Zxid?
    var rules = TreeDifference.Rules()
    /// Whether znodes that conflict with the target stay as they are. If false, a conflict is an
    /// error.
    var skipsConflicts = false
    /// Whether existing znodes get the ACLs of the target.
    var changesACL = true
    var isAtomic = true
    var isDryRun = false
    /// Whether missing ancestors of `path` are created.
    var createsParents = false
    /// The tags of the differences that the client has approved. Nil if it approves any difference.
    var approved: [EntityTag]?
    /// The largest number of znodes that a dry run lists for each kind of change.
    var limit = 1_000
    /// Whether the change goes on without the client's connection and session.
    var outlivesClient = false
    /// Called before each transaction, with the numbers of applied and of remaining steps. It can end
    /// the change.
    var willApply: @Sendable (_ done: Int, _ left: Int) throws(Problem) -> Void = { _, _ in }

    /// Counts what has been applied.
    struct Progress: Sendable {
        var created = 0
        var changed = 0
        var deleted = 0
        var acl = 0
        /// The last transaction that was applied.
        var zxid: Zxid?
        /// A parent whose counter is below the numbers of its restored children.
        var disorderedQueue: ZnodePath?

        mutating func add(_ step: TreeDifference.Step) {
            switch step.effect {
            case .created: created += 1
            case .changed: changed += 1
            case .deleted: deleted += 1
            case .none: break
            }
        }

        var counts: KeyValuePairs<StaticString, Int> {
            ["created": created, "changed": changed, "deleted": deleted, "acl": acl]
        }
    }

    /// The largest number of failed attempts in a row. An attempt has failed if its first
    /// transaction is refused. This happens when another client changes the subtree after the
    /// comparison.
    private static let mostAttempts = 16

    /// Makes the change. A dry run only answers with the differences.
    func run() async throws(Problem) -> HTTPResponse {
        if isDryRun {
            let plan = try await compare()
            return call.json(
                zxid: plan.difference.currentTree.lastApplied, tag: plan.tag
            ) { plan.write(moment, limit: limit, to: &$0) }
        }
        var progress = Progress()
        do throws(Problem) {
            let plan = try await apply(&progress)
            let zxid = progress.zxid ?? plan.difference.currentTree.lastApplied
            return call.json(zxid: zxid) { json in
                json.member("zxid", zxid)
                for (name, count) in progress.counts { json.member(name, count) }
                json.member("kept", plan.difference.kept.count)
                json.member("warning", ifPresent: progress.disorderedQueue.map(Self.warning))
            }
        } catch {
            guard progress.zxid != nil else { throw error }
            var problem = error
            if problem.outcome == .notApplied { problem.outcome = .applied }
            problem.detail += " A part has been applied. A dry run shows what is left."
            for (name, count) in progress.counts { problem.members.append(("\(name)", count)) }
            throw problem
        }
    }

    private static func warning(about queue: ZnodePath) -> String {
        """
        New sequential children of \(queue) may get lower numbers than the restored ones, because \
        the leader is ZooKeeper or an older Aviary. Empty such a queue before you add to it.
        """
    }

    // MARK: Applying

    func apply(_ progress: inout Progress) async throws(Problem) -> TreePlan {
        var attempts = 0
        while attempts < Self.mostAttempts {
            // First wait until this node has applied all acknowledged writes. A change that is
            // based on an older state would be refused.
            try await node.linearized(call)
            let plan = try await compare()
            try check(plan, progress)
            let before = progress.zxid
            if try await apply(plan, &progress) { return plan }
            attempts = progress.zxid == before ? attempts + 1 : 0
        }
        throw Problem(.contended, path: path)
    }

    private func check(_ plan: TreePlan, _ progress: Progress) throws(Problem) {
        if let approved {
            // The client has approved the whole difference. If a part of it has already been
            // applied, the remaining changes need a new approval.
            guard progress.zxid == nil, approved.contains(where: { $0.stronglyMatches(plan.tag) })
            else {
                throw Problem(
                    .preconditionFailed, "The difference has changed since the dry run.",
                    path: path, zxid: plan.difference.currentTree.lastApplied,
                    members: ["etag": plan.tag], etag: plan.tag)
            }
        }
        let conflicts = plan.difference.kept.filter { $0.reason == .conflict }
        if let first = conflicts.first, !skipsConflicts {
            throw Problem(
                .nodeExists, "The znode exists with another value, mode or ACL.",
                path: plan.difference.path(of: first), members: ["conflicts": conflicts.count])
        }
        guard isAtomic, !plan.fits else { return }
        throw .transactionTooLarge(
            operations: plan.difference.stepCount, bytes: plan.bytes,
            extra: call.site.options.extraBytes, path: path,
            zxid: plan.difference.currentTree.lastApplied)
    }

    /// Applies the difference.
    ///
    /// - Returns: False if a transaction was refused because something has changed after the
    ///   comparison.
    private func apply(
        _ plan: TreePlan, _ progress: inout Progress
    ) async throws(Problem) -> Bool {
        let difference = plan.difference
        var index = 0
        while index < difference.stepCount {
            let batch = isAtomic ? plan.all : plan.batch(from: index)
            try willApply(index, difference.stepCount - index)
            let parents = index == 0 ? missingParents(in: difference.currentTree) : []
            let steps = parents.map { TransactionStep(.create(CreateOperation(path: $0))) }
            guard let zxid = try await submit(.transaction(steps + batch.conditions)) else {
                return false
            }
            let tree = node.served.view()
            for step in batch.steps {
                progress.add(step)
                if case .create(let create) = step.operation, tree.mayBeOvertaken(create.path) {
                    progress.disorderedQueue = create.path.parent
                }
            }
            progress.zxid = zxid
            index += batch.steps.count
        }
        // Change ACLs one by one, because ZooKeeper's transactions cannot contain this operation.
        for entry in changesACL ? difference.acl : [] {
            guard let znode = entry.current else { continue }
            let stat = difference.currentTree.stat(of: znode)
            var condition = Condition.version(stat.aversion)
            condition.czxid = stat.czxid
            let write = Write.setACL(
                difference.path(of: entry), difference.targetACL(of: entry), condition)
            guard let zxid = try await submit(write) else { return false }
            progress.acl += 1
            progress.zxid = zxid
        }
        return true
    }

    /// Submits one transaction of the change.
    ///
    /// - Returns: The zxid. Nil if the transaction was refused because something has changed after
    ///   the comparison.
    private func submit(_ write: Write) async throws(Problem) -> Zxid? {
        var caller = call.credentials.role == .admin ? call.administrator : call.caller
        caller.identities.append(.restorer)
        if outlivesClient { (caller.session, caller.hasLeft) = (nil, { false }) }
        switch await node.submitted(write, caller, call) {
        case .committed(let committed): return committed.zxid
        case .refused(let refusal) where refusal.reason == .code(.throttledOp):
            // The leader refuses a new quota if it has spent too much time on counting the znodes
            // of other quotas. Try again after a second.
            guard !caller.hasLeft(), (try? await Task.sleep(for: .seconds(1))) != nil else {
                throw Problem(.abandoned)
            }
            return try await submit(write)
        case .refused(let refusal)
        where refusal.reason.meansStalePlan:
            return nil
        case let outcome: throw call.problem(outcome, write.path)
        }
    }

    // MARK: Comparing

    func compare() async throws(Problem) -> TreePlan {
        let now = node.served.view()
        let options = call.site.options
        let plan = try await lane.run { () throws(Problem) in
            try OwnerAccess.requireWhole(path, in: now, call.credentials)
            return try TreePlan(TreeDifference(from: now, to: target, at: path, rules), options)
        }
        if call.credentials.role < .admin, moment == nil, let entry = plan.difference.acl.first {
            throw Problem(
                .forbidden,
                "An owner's import is one transaction, which cannot change an ACL. Use /v1/acl.",
                path: plan.difference.path(of: entry))
        }
        try checkPlace(plan.difference)
        return plan
    }

    /// The ancestors of `path` that do not exist, top down.
    private func missingParents(in tree: DataTree) -> [ZnodePath] {
        tree.missingAncestors(of: path)
    }

    /// Checks that the top of the subtree exists or can be created.
    ///
    /// - Throws: `no-node` if the top exists neither now nor in the target; `no-parent` and
    ///   `ephemeral-parent` if it cannot be created.
    private func checkPlace(_ difference: TreeDifference) throws(Problem) {
        let (path, now) = (difference.path, difference.currentTree)
        guard now.find(path) == nil else { return }
        let missing = missingParents(in: now)
        if let highest = missing.first, !createsParents {
            let advice = "The parent does not exist; create it first, or roll back \(highest)."
            throw Problem(.noParent, moment == nil ? nil : advice, path: path)
        }
        if let highest = missing.first, call.credentials.role < .admin {
            try call.credentials.require(.write, at: highest)
        }
        if let above = (missing.first ?? path).parent.flatMap({ now.find($0) }) {
            if case .ephemeral = now.mode(of: above) { throw Problem(.ephemeralParent, path: path) }
        }
        guard difference.targetTree.find(path) != nil else { throw Problem(.noNode, path: path) }
    }
}

package import APITypes
package import Access
import JSON
package import Jute
import Replica
package import ZnodeTree

/// Changes a subtree until it is the same as in another tree, for a rollback or an import.
///
/// First compares the two trees, then applies the difference in one transaction (`isAtomic`) or in
/// several ones. Another client may change the subtree after the comparison. If a guard of `TreePlan`
/// then refuses a transaction, the trees are compared again.
package struct TreeChange: Sendable {
    package var path: ZnodePath
    /// The tree that has the wanted state of the subtree.
    var target: DataTree
    var top: SubtreeRootEntry
    /// The last transaction in `target`. Nil for an import, because its target is not an earlier
    /// state of this tree.
    package var moment: Zxid?
    /// For a rollback: the version of the forgotten values that `target` was checked against.
    var forgotten: Zxid?
    var rules: TreeDifference.Rules
    /// Whether znodes that conflict with the target stay as they are. If false, a conflict is an
    /// error.
    var skipsConflicts: Bool
    /// Whether existing znodes get the ACLs of the target.
    var changesACL: Bool
    package var isAtomic: Bool
    package var isDryRun: Bool
    /// Whether missing ancestors of `path` are created.
    var createsParents: Bool
    /// The tags of the differences that the client has approved. Nil if it approves any difference.
    var approved: [EntityTag]?
    /// The largest number of znodes that a dry run lists for each kind of change.
    package var limit: Int
    /// For an import. Nil refuses to open a znode that is protected, or whose folder is. Every export
    /// states its ACLs, so that is usually an accident.
    package var openACLs: OpenACLRule? = .keep
    /// For a rollback: the paths that other ACLs than those of `target` guard.
    package var pastACLs: [ZnodePath: PastACLs] = [:]
    /// Whether the client has neither approved a preview, nor decided for the change in another way.
    package var isUnattended: Bool = false
    package var counters: SequenceCounters = SequenceCounters()

    package init(
        path: ZnodePath, target: DataTree, top: SubtreeRootEntry = SubtreeRootEntry(),
        moment: Zxid? = nil,
        forgotten: Zxid? = nil, rules: TreeDifference.Rules = TreeDifference.Rules(),
        skipsConflicts: Bool = false, changesACL: Bool = true, isAtomic: Bool = true,
        isDryRun: Bool = false, createsParents: Bool = false, approved: [EntityTag]? = nil,
        limit: Int = 1_000
    ) {
        self.path = path
        self.target = target
        self.top = top
        self.moment = moment
        self.forgotten = forgotten
        self.rules = rules
        self.skipsConflicts = skipsConflicts
        self.changesACL = changesACL
        self.isAtomic = isAtomic
        self.isDryRun = isDryRun
        self.createsParents = createsParents
        self.approved = approved
        self.limit = limit
    }

    /// Like `compare`, and refuses what a dry run only reports.
    package func plan(_ basis: PlanningContext) throws(Problem) -> TreePlan {
        let plan = try compare(basis)
        // A new approval would not help a change that is too large.
        if let approved, plan.fits || !isAtomic {
            // The client has approved the whole difference. If a part of it has already been
            // applied, the remaining changes need a new approval.
            guard !basis.progress.hasBegun,
                approved.contains(where: { $0.stronglyMatches(plan.tag) })
                    || basis.progress.preparedFor == plan.tagOfValues
            else {
                throw Problem(
                    .preconditionFailed, "The difference has changed since the dry run.",
                    path: path, zxid: plan.difference.currentTree.lastApplied,
                    members: ["etag": plan.tag], etag: plan.tag)
            }
        }
        let conflicts = plan.difference.kept.filter { $0.reason == .conflict }
        if let first = conflicts.first.map(plan.difference.path) ?? plan.noted.conflicts.first,
            !skipsConflicts
        {
            throw Problem(
                .nodeExists, "The znode exists with another value, mode or ACL.",
                path: first, members: ["conflicts": conflicts.count + plan.noted.conflicts.count])
        }
        if isUnattended, !basis.progress.hasBegun { try refuseSurprises(in: plan) }
        if isAtomic, !plan.fits {
            let mayGoInSteps = moment != nil || basis.credentials.role == .admin
            throw basis.tooLargeProblem(
                plan.size, path: path,
                advice: mayGoInSteps
                    ? Problem.adviceToGoInSteps : "Import parts, or ask an administrator.")
        }
        return plan
    }

    package func compare(_ basis: PlanningContext) throws(Problem) -> TreePlan {
        if let forgotten, forgotten != ForgottenValues.version(in: basis.tree) {
            throw Problem(.contended, "Values were forgotten during this rollback. Send it again.")
        }
        // A preparation may have taken `read` from this client, who gets it back with the new ACL.
        if basis.progress.preparedFor == nil {
            try OwnerAccess.requireSubtreeReadable(
                path, in: basis.tree, except: rules.except, basis.credentials)
        }
        if moment == nil, target.find(path) == nil {
            throw Problem(.noNode, Self.missingInSnapshot, path: path)
        }
        try checkPlace(basis)
        let plan = try TreePlan(self, basis)
        if basis.credentials.role < .admin, moment == nil, let entry = plan.difference.acl.first {
            throw Problem(
                .forbidden,
                "An owner's import is one transaction, which cannot change an ACL. Use /v1/acl.",
                path: plan.difference.path(of: entry))
        }
        return plan
    }

    private func refuseSurprises(in plan: TreePlan) throws(Problem) {
        if let unknown = plan.unknownExceptions.first {
            throw Problem(
                .badRequest, "This path to leave out exists neither now nor in the file.",
                path: unknown)
        }
    }

    private static let missingInSnapshot: String = """
        The snapshot has no znode at this path. A snapshot is imported at its own paths, so name the \
        path that the znodes had when it was taken.
        """

    /// Checks that the top of the subtree exists or can be created.
    ///
    /// - Throws: `no-node` if the top exists neither now nor in the target; `no-parent` and
    ///   `ephemeral-parent` if it cannot be created.
    private func checkPlace(_ basis: PlanningContext) throws(Problem) {
        let (now, credentials) = (basis.tree, basis.credentials)
        guard now.find(path) == nil else { return }
        let missing = now.missingAncestors(of: path)
        if let highest = missing.first, !createsParents {
            let advice = "The parent does not exist; create it first, or roll back \(highest)."
            throw Problem(.noParent, moment == nil ? nil : advice, path: path)
        }
        if let highest = missing.first, credentials.role < .admin {
            try credentials.require(.write, at: highest)
        }
        if let above = (missing.first ?? path).parent.flatMap({ now.find($0) }) {
            if case .ephemeral = now.mode(of: above) { throw Problem(.ephemeralParent, path: path) }
        }
        guard target.find(path) != nil else { throw Problem(.noNode, path: path) }
        _ = try basis.missingAncestors(of: path)
    }
}

package import APITypes
package import Access
import Dispatch
import Edits
package import HTTPServer
import History
import Jute
import Logging
import Node
import NodeCore
package import Pipeline
import Replica
import Routes
import Storage
import Synchronization
import ZnodeTree

/// What an import does with a znode that already exists with another value, mode or ACL.
enum ConflictRule: String, CaseIterable {
    case fail
    case skip
    case replace
}

/// `/v1/tree` and `/v1/rollbacks`.
package struct TreesResource: Sendable {
    let node: any NodeInterface
    let freshness: Freshness
    let past: PastReads
    let runner: ChangeRunner
    let downloads: ConcurrencyLimit
    let options: GatewayOptions
    let disk: any Disk
    let logger: Logger
    /// Each request of an owner keeps a tree in memory. They must not use up the administrator's slots.
    let owners = ConcurrencyLimit(4, else: "Too many owners export, import or roll back right now.")
    let uploads = UploadFile.Counter()

    /// `GET /v1/tree/{path}`: a subtree as JSON lines.
    package func readTree(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        try SystemPath.checkTree(path)
        try OwnerAccess.require(path, call.credentials)
        let depth = try call.query.integer("depth", in: 0...1_000_000).map { Int($0) } ?? .max
        if let point = try call.query.zxidOrTime("at", now: node.wallClock) {
            return try past.readPast(path, at: point, call) { reader, moment throws(HistoryGone) in
                (
                    try past.tree(
                        path, at: moment, for: .export, maxBytes: call.pastBytes, call: call,
                        reader: reader),
                    try SubtreeRootEntry(path, at: moment, reader), moment
                )
            } answer: { earlier, top, moment throws(Problem) in
                let tree = try earlier.get(else: OwnerAccess.tooLarge)
                return .now(
                    try self.export(
                        tree, path: path, depth: depth, zxid: moment.zxid, for: call, key: top,
                        share: earlier.share))
            }
        }
        return try freshness.whenFresh(call) { () throws(Problem) in
            let tree = node.served.view()
            return .now(
                try self.export(tree, path: path, depth: depth, zxid: tree.lastApplied, for: call))
        }
    }

    /// `GET /v1/recovery/tree`: what a held node has written since it left the quorum's history.
    package func readTreeOfHeldNode(_ call: Call) throws(Problem) -> Reply {
        .queue(.walking) { () throws(Problem) in
            guard let (tree, common) = node.recovery.heldState else { throw Problem(.noReport) }
            var own: Set<ZnodeID> = []
            if let root = tree.find(.root) {
                tree.forEachFromLeaves(to: root) { znode in
                    let stat = tree.stat(of: znode)
                    if own.contains(znode) || stat.mzxid > common && stat.ephemeralOwner == .none {
                        own.formUnion([znode, tree.parent(of: znode) ?? znode])
                    }
                    return true
                }
            }
            return .now(
                try export(
                    tree, path: .root, depth: .max, zxid: tree.lastApplied, for: call, only: own))
        }
    }

    private func export(
        _ tree: DataTree, path: ZnodePath, depth: Int, zxid: Zxid, for call: Call,
        only: Set<ZnodeID>? = nil, key: SubtreeRootEntry? = nil, share: TreeBudget.Share? = nil
    ) throws(Problem) -> HTTPResponse {
        try OwnerAccess.requireSubtreeReadable(path, in: tree, call.credentials)
        guard let top = tree.find(path) else { throw Problem(.noNode, path: path, zxid: zxid) }
        var headers = call.responseHeaders(zxid: zxid)
        headers.add("Content-Type", "application/x-ndjson")
        let lines = Mutex(
            TreeExport(
                tree: tree, path: path, top: key ?? SubtreeRootEntry(path, in: tree), depth: depth,
                only: only, pending: [(top, 0)]))
        let stream = HTTPBodyStream()
        let slot =
            if let own = try slot(for: call) { own } else {
                try downloads.take(for: call.credentials)
            }
        stream.send(to: call, in: slot) {
            withExtendedLifetime(share) { lines.withLock { $0.next() } }
        }
        return HTTPResponse(status: 200, headers: headers, stream: stream)
    }

    /// Nil for an administrator.
    private func slot(for call: Call) throws(Problem) -> ConcurrencyLimit.Slot? {
        call.credentials.role == .admin ? nil : try owners.take(for: call.credentials)
    }

    /// Tells the server to write the body of `PUT /v1/tree/{path}` to a file, because the body can
    /// be long.
    package func uploadPolicy(for credentials: Credentials) throws(Problem) -> BodyPolicy {
        try node.checkServing()
        let isOwner = credentials.role < .admin
        guard uploads.count < UploadFile.maxCount / (isOwner ? 2 : 1) else {
            throw Problem(.busy, "Too many imports are being received.")
        }
        let path = "\(uploadFolder)/\(UInt64.random(in: .min ... .max)).tmp"
        return .receive(
            UploadFile(to: path, on: disk, counter: uploads),
            limit: min(options.maximumImportBytes, isOwner ? 2 * OwnerAccess.limits.bytes : .max))
    }

    private var uploadFolder: String { options.cluster.dataDirectory + "/aviary-uploads" }

    /// Removes uploaded files of an earlier process. Called before the first request.
    package func removeUploads() {
        do throws(StorageError) {
            guard try disk.exists(uploadFolder) else { return }
            for name in try disk.names(in: uploadFolder) {
                try disk.removeIfPresent(uploadFolder + "/" + name)
            }
        } catch {
            logger.warning("cannot remove the uploads of an earlier process: \(error)")
        }
    }

    /// `PUT /v1/tree/{path}`: brings a subtree to the state in the body.
    package func putTree(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        try SystemPath.checkTree(path)
        try OwnerAccess.require(path, call.credentials)
        let isDryRun = try call.query.flag("dryRun")
        call.setAuditSubject(subtree: path, isDryRun: isDryRun)
        let approved = try call.approvedPlanTags(isDryRun: isDryRun, allowsAny: true)
        let acls = try call.query.choice("acl", OpenACLRule.self)
        let except = try RollbackRequest.exceptions(
            call.query.texts("except").map { Array($0.utf8) }, below: path)
        let rule = try call.query.choice("onConflict", ConflictRule.self) ?? .fail
        let prunes = try call.query.flag("prune")
        let createsParents = try call.query.flag("parents")
        let isAtomic = try call.query.flag("atomic", default: true)
        guard let upload = call.request.receiver as? UploadFile else {
            throw Problem(.badRequest, "The body is empty.")
        }
        let slot = try slot(for: call)
        guard isAtomic || slot == nil else {
            throw Problem(.forbidden, "Only an administrator can import in several transactions.")
        }
        return .task { () throws(Problem) in
            let (target, top, share) = try await self.tree(
                in: upload, at: path, isOwners: slot != nil)
            defer { withExtendedLifetime((slot, share)) {} }
            var rules = TreeDifference.Rules(
                replaces: rule == .replace, prunes: prunes, except: except)
            rules.ignoresOpenACLs = acls == .inherit
            var change = TreeChange(
                path: path, target: target, top: top, rules: rules,
                skipsConflicts: rule == .skip, isAtomic: isAtomic, isDryRun: isDryRun,
                createsParents: createsParents, approved: approved)
            change.openACLs = acls
            change.isUnattended = !call.headers.contains("If-Match")
            return try await change.answer(call, runner, past)
        }
    }

    /// Reads an uploaded body, and removes its file. The caller must keep `share` as long as the tree.
    private func tree(
        in upload: UploadFile, at path: ZnodePath, isOwners: Bool
    ) async throws(Problem) -> (tree: DataTree, top: SubtreeRootEntry, share: TreeBudget.Share) {
        defer { upload.abandon() }
        do throws(StorageError) {
            try await upload.finish()
        } catch {
            if case .disk(let failure) = error, failure.reason == .notFound {
                throw Problem(.badRequest, "The body is empty.")
            }
            throw Problem(.noSpace, "The body cannot be stored: \(error)")
        }
        return try await runner.queues.comparing.run { () throws(Problem) in
            let share = past.budget.share(
                isAdministrator: !isOwners, servedBytes: node.served.view().liveBytes)
            let (tree, top) = try TreeBody.read(
                upload.path, on: disk, at: path,
                extraBytes: options.extraBytes, isOwners: isOwners, share: share)
            return (tree, top, share)
        }
    }

    /// `POST /v1/rollbacks`.
    package func rollBack(_ call: Call) throws(Problem) -> Reply {
        let request = try RollbackRequest(call.request.body, now: node.wallClock)
        call.setAuditSubject(subtree: request.path, isDryRun: request.isDryRun)
        let condition = try EntityTagCondition.parse(call.headers.values("If-Match"))
        let approvesAny = condition == .any && !request.isAtomic
        let approved = try call.approvedPlanTags(isDryRun: request.isDryRun, allowsAny: approvesAny)
        guard request.isDryRun || approved != nil || approvesAny else {
            throw Problem(
                .preconditionRequired, "A rollback needs If-Match with the ETag of its dry run.")
        }
        try node.checkServing()
        try OwnerAccess.require(request.path, call.credentials)
        let slot = try slot(for: call)
        // The earlier state is checked against the forgotten values, so the node must know all of them.
        return .current { carryOut(request, call, approved: approved, slot: slot) }
    }

    /// Reads the earlier state, and brings the subtree to it. The node must be up to date.
    private func carryOut(
        _ request: RollbackRequest, _ call: Call, approved: [EntityTag]?,
        slot: ConcurrencyLimit.Slot?
    ) -> Reply {
        let path = request.path
        let subject = HistoryFilter(path, .subtree)
        return past.answerFromHistory(to: request.to, of: subject, call, isCurrent: true) {
            reader, moment throws(HistoryGone) in
            (
                try past.tree(
                    path, at: moment, for: .rollback(restoresACL: request.restoresACL),
                    maxBytes: call.pastBytes, call: call,
                    reader: reader),
                try SubtreeRootEntry(path, at: moment, reader), moment
            )
        } answer: { earlier, top, moment throws(Problem) in
            let tree = try earlier.get(else: OwnerAccess.tooLarge)
            try OwnerAccess.requireSubtreeReadable(
                path, in: tree, except: request.except, call.credentials)
            var change = TreeChange(
                path: path, target: tree, top: top, moment: moment.zxid,
                forgotten: ForgottenValues.version(in: moment.present),
                rules: .init(except: request.except),
                changesACL: request.restoresACL, isAtomic: request.isAtomic,
                isDryRun: request.isDryRun, approved: approved, limit: request.limit)
            change.counters = earlier.counters
            change.pastACLs = earlier.acls
            return .task { [change] () throws(Problem) in
                defer { withExtendedLifetime((slot, earlier.share)) {} }
                return try await change.answer(call, runner, past)
            }
        }
    }
}

extension Call {
    /// The memory for an earlier state of a subtree.
    fileprivate var pastBytes: Int {
        credentials.role == .admin ? .max : 2 * OwnerAccess.limits.bytes
    }

    /// The entity tags in `If-Match`. Nil if the header is missing. The answer to a dry run shows
    /// the differences between two trees, and has an `ETag`. To approve the differences, the client
    /// sends this tag in `If-Match`. With `allowsAny`, `*` gives nil too.
    func approvedPlanTags(isDryRun: Bool, allowsAny: Bool = false) throws(Problem) -> [EntityTag]? {
        if isDryRun { try refuseConditions() }
        try refuseConditions(["If-None-Match"])
        switch try EntityTagCondition.parse(headers.values("If-Match")) {
        case nil: return nil
        case .tags(let tags): return tags
        case .any where allowsAny: return nil
        case .any:
            throw Problem(.badRequest, "If-Match must be the ETag of a dry run, not *.")
        }
    }
}

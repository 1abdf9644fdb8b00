package import APITypes
import Access
import HTTPServer
import JSON
import Jute
import Node
package import Pipeline
import Replica
import Routes
import ZnodeTree

// Locks and elections. Both work the same way: the clients are in a queue, and the first one holds
// the lock or leads. Each client has an entry in the queue, which is an ephemeral znode.

/// `/v1/locks` and `/v1/elections`.
package struct LocksResource: Sendable {
    let node: any NodeInterface
    let freshness: Freshness
    let budget: RequestBudget
    let withdrawals: LockEntryCleanup

    /// `POST /v1/locks/{path}` and `POST /v1/elections/{path}`: joins the queue.
    package func joinQueue(_ kind: LockQueueKind, _ call: Call) throws(Problem) -> Reply {
        let path = call.path
        guard let session = call.session else {
            throw Problem(.badSession, "A lock or election needs Aviary-Session.")
        }
        guard !path.isRoot else {
            throw Problem(.badPath, "The root cannot be a lock or an election.")
        }
        try SystemPath.checkWritable(path, by: call)
        // The answer shows whether the lock is held and how many clients wait. So the client needs
        // read permission.
        if let acl = node.served.read({ $0.acl(of: path) }) {
            try call.credentials.check(.read, on: path, acl)
        }
        let request = try LockRequestBody(call.request.body, kind)
        try LockAcquisition.checkValue(request.data, path)
        let entry = LockAcquisition(
            kind: kind, path: path, session: session, request: request, call: call, locks: self)
        return try .run(aside: node.hasManyChildren(path), entry.begin)
    }

    /// `DELETE /v1/locks/{path}/{token}` and `DELETE /v1/elections/{path}/{token}`: leaves the
    /// queue, or gives up the lock.
    package func leaveQueue(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        try SystemPath.checkWritable(path.parent ?? path, by: call)
        // If this node has the entry, delete it immediately. Do not wait for a linearizable read:
        // during this read, the client could stop waiting and request the lock again. The new
        // request would use the same entry, and this deletion would then remove it.
        if node.exists(path) { return try deleteEntry(path, call) }
        return .current { () throws(Problem) in
            try self.deleteEntry(path, call)
        }
    }

    /// Deletes an entry if its version has not changed. The version changes when a new request of
    /// the client begins to use the entry. In this case, the method tries again with the new
    /// version. But if the client no longer waits for this deletion, the entry stays for the new
    /// request.
    private func deleteEntry(_ path: ZnodePath, _ call: Call) throws(Problem) -> Reply {
        guard let stat = node.served.read({ $0.stat(of: path) }) else {
            throw Problem(.noNode, "There is no such entry any more.", path: path.parent)
        }
        if stat.ephemeralOwner != call.session { try call.requireAdministrator() }
        let write = Write.delete(path, .version(stat.version), recursive: false)
        call.markQuorumWaitStart()
        return .submit(write, call.administrator, timeout: call.timeLeft) {
            outcome throws(Problem) in
            switch outcome {
            case .committed(let committed):
                return .now(call.noContent(zxid: committed.zxid))
            case .refused(let refusal)
            where [.conditionFailed, .sessionMoved].contains(refusal.reason)
                && !call.caller.hasLeft():
                return try self.deleteEntry(path, call)
            default:
                throw call.problem(outcome, path)
            }
        }
    }

    /// `GET /v1/locks/{path}` and `GET /v1/elections/{path}`: the queue, or the position of one
    /// entry.
    package func readQueue(_ kind: LockQueueKind, _ call: Call) throws(Problem) -> Reply {
        let path = call.path
        let condition = try ReadCondition(headers: call.headers, ensemble: call.ensemble)
        if let lock = path.parent, EntryName.isShared(path.name) != nil {
            return try freshness.whenFresh(call, isShort: { !node.hasManyChildren(lock) }) {
                () throws(Problem) in
                try self.waitForTurn(of: path, in: lock, kind, call)
            }
        }
        // The first interest covers new and deleted entries. The second one covers changes of an
        // entry's value, such as a leader's address.
        let interests = [Interest(path), Interest(path, scope: .children, kinds: .dataChanged)]
        return try freshness.readOrWait(
            call, kind: kind.rawValue, interests: interests, knowsAbsence: condition.knowsAbsence
        ) {
            !node.hasManyChildren(path, includingValues: true)
        } attempt: { trigger throws(Problem) in
            let (response, ownEntry) = try self.queueResponse(
                kind, path: path, condition: condition, for: call)
            guard let found = trigger.resultIfModified(response) else { return nil }
            guard let ownEntry else { return found }
            return .maker { () throws(Problem) in
                try holderCheck(of: ownEntry, call).answer(response, hasWaited: call.wait != nil) {
                    () throws(Problem) in
                    .now(
                        try self.queueResponse(kind, path: path, condition: condition, for: call)
                            .answer)
                }
            }
        }
    }

    func holderCheck(of entry: ZnodePath, _ call: Call) -> HolderCheck {
        HolderCheck(node: node, freshness: freshness, call: call, entry: entry)
    }

    /// Answers with the position of an entry. A request that may wait is answered when the entry
    /// before it is deleted, so a release wakes only one contender.
    private func waitForTurn(
        of entry: ZnodePath, in lock: ZnodePath, _ kind: LockQueueKind, _ call: Call
    ) throws(Problem) -> Reply {
        let name = Array(entry.name)
        let readAgain: ReplyStep = { () throws(Problem) in
            .now(try self.positionResponse(of: name, in: lock, call).answer)
        }
        let check = holderCheck(of: entry, call)
        let (answer, blocker) = try positionResponse(of: name, in: lock, call)
        guard let blocker else {
            return try check.answer(answer, hasWaited: false, readAgain: readAgain)
        }
        guard call.wait != nil else { return .now(answer) }
        let watched = [entry, lock.appending(blocker)]
        let interests = watched.map { Interest($0, scope: .node, kinds: .deleted) }
        let plan = LongPoll.Plan(kind: kind.rawValue, interests: interests) {
            trigger throws(Problem) in
            guard trigger.isLast || !watched.allSatisfy(node.exists) else { return nil }
            return .maker(isLong: node.hasManyChildren(lock)) { () throws(Problem) in
                let (answer, blocker) = try self.positionResponse(of: name, in: lock, call)
                guard blocker == nil else { return .now(answer) }
                return try check.answer(answer, hasWaited: true, readAgain: readAgain)
            }
        }
        return try freshness.poll(call, plan)
    }

    /// The position of one entry in the queue, and the name of the last entry that blocks it.
    private func positionResponse(
        of name: [UInt8], in lock: ZnodePath, _ call: Call
    ) throws(Problem) -> (answer: HTTPResponse, blocker: [UInt8]?) {
        let tree = node.served.view()
        let zxid = tree.lastApplied
        guard let own = LockQueue.Contender(named: name, at: lock, in: tree),
            let acl = tree.acl(of: lock)
        else { throw Problem(.noNode, "There is no such entry.", path: lock, zxid: zxid) }
        try call.credentials.check(.read, on: lock, acl)
        let blockers = Blockers(at: lock, in: tree, isShared: own.isShared, before: own)
        return (call.json(zxid: zxid) { $0.queuePosition(own, blockers.count) }, blockers.last)
    }

    /// The whole queue, and the entry with which the request's own session holds the lock, if any.
    private func queueResponse(
        _ kind: LockQueueKind, path: ZnodePath, condition: ReadCondition, for call: Call
    ) throws(Problem) -> (answer: HTTPResponse, ownEntry: ZnodePath?) {
        // Read from a copy-on-write view, which needs no lock. It can take long to read many
        // values, and the served tree must not be locked for so long.
        let tree = node.served.view()
        let zxid = tree.lastApplied
        guard let znode = tree.find(path) else {
            throw Problem(.noNode, path: path, zxid: zxid, etag: .missing)
        }
        try call.credentials.check(.read, on: path, tree.acl(of: znode))
        let state = ZnodeState(znode, in: tree)
        var access = ReadAccess(call.credentials)
        let contention = LockQueue(below: znode, in: tree) { access.allows($0) }
        let tag = EntityTag.contenders(pzxid: state.stat.pzxid, values: contention.valuesHash)
            .named(call.ensemble)
        let ownEntry = contention.parted.holders.first { $0.stat.ephemeralOwner == call.session }
            .map { path.appending($0.name) }
        if let known = try call.notModifiedResponse(
            path, state: state, tag: tag, condition: condition, zxid: zxid)
        {
            return (known, ownEntry)
        }
        let size = 256 + 192 * contention.contenders.count
        let answer = call.json(zxid: zxid, tag: tag, reserving: size) { json in
            json.member("path", path)
            json.lockQueue(contention, kind)
            if kind == .lock, contention.contenders.isEmpty, state.stat.numChildren > 0 {
                json.member("hint", ErrorHints.folderOfLocks)
            }
            json.member("warning", ifPresent: MixedQueue(at: path, in: tree)?.description)
        }
        return (answer, ownEntry)
    }
}

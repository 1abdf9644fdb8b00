import APITypes
import Dispatch
import HTTPServer
import JSON
import Jute
import Node
import Pipeline
import Replica
import Synchronization
import ZnodeTree

/// One request for a lock or for leadership. It joins the queue, then waits for its turn.
///
/// A session has one *entry* in the queue, which is an ephemeral znode. If a client sends several
/// requests with the same session, they share this entry.
struct LockAcquisition: Sendable {
    let kind: LockQueueKind
    let path: ZnodePath
    let session: SessionID
    let request: LockRequestBody
    let call: Call
    let locks: LocksResource
    private var node: any NodeInterface { locks.node }
    var attempts = 0
    /// The entry that this request has created. The version in its stat is always 0, as at the
    /// creation. Only set if the request does not want to wait in the queue.
    var made: LockQueue.Contender?

    /// The client, but with all permissions. With them, this request can change the session's entry
    /// even if the lock's ACL forbids the change.
    private var caller: Caller { call.administrator }

    private static let maxAttempts = 16
    private static let maxValueBytes = 64 << 10

    static func checkValue(_ data: [UInt8]?, _ path: ZnodePath) throws(Problem) {
        guard let count = data?.count, count > maxValueBytes else { return }
        throw Problem(
            .tooLarge, "The value of an entry is too long.", path: path,
            members: ["bytes": count, "limit": maxValueBytes])
    }

    /// The session's entry in the queue. Nil if there is none, or if this node does not know it
    /// yet.
    private var own: LockQueue.Contender? {
        LockQueue.Contender(
            of: session, isShared: request.isShared, at: path, in: node.served.view())
    }

    /// The contenders that the session has to wait for. `own` is the session's entry, or nil if
    /// there is none yet.
    private func blockers(of own: LockQueue.Contender? = nil) -> Blockers {
        Blockers(
            at: path, in: node.served.view(), isShared: request.isShared, before: own)
    }

    // MARK: Taking a place

    func begin() throws(Problem) -> Reply {
        // If this node is behind, the entry may already be deleted. This does no harm: `reuseEntry`
        // writes to the entry, this write fails, and the request starts again.
        if request.queues, let own { return try reuseEntry(own) }
        // Wait until this node has applied all acknowledged writes. Perhaps the session has created
        // an entry through another node, or another client has released the lock.
        return node.afterLinearizing(timeout: call.timeLeft) { outcome throws(Problem) in
            guard outcome == .ready else {
                withdrawOwnEntry()
                throw node.readFailureProblem(outcome)
            }
            return try runNextStep { () throws(Problem) in
                guard !call.client.hasLeft else {
                    withdrawOwnEntry()
                    throw Problem(.abandoned)
                }
                if let own {
                    if !request.queues, let blocker = blockers(of: own).last {
                        return leaveQueue(own, behind: blocker)
                    }
                    return try made?.name == own.name ? wait(own) : reuseEntry(own)
                }
                if !request.queues {
                    let blockers = blockers()
                    if blockers.count > 0 { throw Problem(.held, path: path, zxid: blockers.zxid) }
                }
                return try createEntry()
            }
        }
    }

    /// Makes the answer with `next`. If the lock has many entries, `next` takes long. It then runs
    /// on the dispatch queue for long reads.
    private func runNextStep(_ next: @escaping ReplyStep) throws(Problem) -> Reply {
        return try .run(aside: node.hasManyChildren(path), isBegun: true, next)
    }

    /// Starts again, because another request has changed the queue since this request read it.
    private func retry() throws(Problem) -> Reply {
        guard attempts < LockAcquisition.maxAttempts else {
            withdrawOwnEntry()
            throw Problem(.contended, path: path)
        }
        var next = self
        next.attempts += 1
        return try next.begin()
    }

    /// Deletes the session's entry, because this request does not wait in the queue. The client
    /// gets status 409, so it must not get the lock later.
    ///
    /// The transaction also checks that `blocker`, an earlier entry, still exists. If not, the
    /// session may hold the lock now, and must keep its entry. The entry also stays if this request
    /// has created it and another request now uses it too.
    private func leaveQueue(_ own: LockQueue.Contender, behind blocker: [UInt8]) -> Reply {
        let entry = made?.name == own.name ? made ?? own : own
        let write = Write.transaction([
            TransactionStep(.check(path: path.appending(blocker), version: -1)),
            TransactionStep(
                .delete(path: path.appending(entry.name), version: entry.stat.version)),
        ])
        call.markQuorumWaitStart()
        return .submit(write, caller, timeout: call.context.options.requestTimeout) {
            outcome throws(Problem) in
            switch outcome {
            case .committed(let committed):
                throw Problem(.held, path: path, zxid: committed.zxid)
            case .refused(let refusal) where refusal.reason == .conditionFailed:
                // Another request has begun to use the session's entry. Perhaps the client has
                // already cancelled that request, which would then not delete the entry. So
                // start again, unless this request has created the entry.
                if made == nil { return try retry() }
                withdrawOwnEntry()
                throw Problem(.held, path: path, zxid: refusal.zxid)
            // `blocker` or the session's entry no longer exists. Start again.
            case .refused(let refusal) where refusal.reason == .code(.noNode):
                return try retry()
            default:
                withdrawOwnEntry()
                throw call.problem(outcome, path)
            }
        }
    }

    /// Calls `withdraw` for the entry that this request has created, if there is one. Call this
    /// method before the client gets an error. After an error, the client does not know that it has
    /// an entry, so it must not get the lock later.
    private func withdrawOwnEntry() {
        if let made { withdraw(made.name) }
    }

    private func withdraw(_ name: [UInt8]) { locks.withdrawals.withdraw(path.appending(name)) }

    /// Lets this request use the entry of an earlier request.
    ///
    /// The method writes to the entry. Each write increases the version of the entry's znode, so
    /// the version counts the requests that use the entry. If the client of the earlier request
    /// disconnects, `withdraw` sees from the version that the entry is still needed. If this
    /// request has a value, the write stores this value in the entry.
    private func reuseEntry(_ own: LockQueue.Contender) throws(Problem) -> Reply {
        // If the request has no value, the write contains the present value again. Check its
        // length, because a ZooKeeper client may have set a value that is too long.
        let copied = request.data == nil ? own.data : nil
        try LockAcquisition.checkValue(copied, path)
        // The budget has counted only the request's own bytes. The write and its packet each have
        // a copy of the value.
        let reservation = try locks.budget.reserve(2 * (copied?.count ?? 0), for: call)
        let write = Write.put(
            path.appending(own.name), data: request.data ?? copied ?? [],
            .version(own.stat.version), nil)
        let own = own.withoutData
        var caller = caller
        caller.learnsLate = { if case .committed = $0 { withdraw(own.name) } }
        return .submit(write, caller, timeout: call.timeLeft) { outcome throws(Problem) in
            reservation?.end()
            return try runNextStep { () throws(Problem) in
                switch outcome {
                case .committed:
                    return try wait(own)
                case .refused(let refusal)
                where [.conditionFailed, .code(.noNode), .missingParent, .sessionMoved].contains(
                    refusal.reason):
                    return try retry()
                default:
                    throw call.problem(outcome, path)
                }
            }
        }
    }

    private func createEntry() throws(Problem) -> Reply {
        let name = LockQueue.randomEntryPrefix(request.names, isShared: request.isShared)
        let numbered = name + "0000000000".utf8
        if let mixed = MixedQueue(at: path, with: numbered[...], in: node.served.view()) {
            throw Problem(.mixedQueue, mixed.description, path: path)
        }
        // The entry gets the ACL of the lock, so that it is protected in the same way.
        let acl = node.served.read { $0.acl(of: path) }
        var caller = call.caller
        caller.mayWriteEntries = true
        if node.served.read({ $0.stat(of: path)?.sequenceCounter }) ?? 0 > 2_000_000_000 {
            caller.identities.append(.orderedByCreation)
        }
        // The write may be committed after the client has got an error. The client then does not
        // know that it has an entry, so it must not keep the entry.
        caller.learnsLate = { outcome in
            switch outcome {
            case .committed(let committed):
                if let mine = committed.results.last?.path?.name { withdraw(Array(mine)) }
            case .unknown:
                // A leader's state has replaced this node's state. The new state shows whether the
                // entry exists.
                let tree = node.served.view()
                let entries = tree.find(path).map { tree.namedChildren(of: $0) } ?? []
                if let mine = entries.first(where: { $0.name.starts(with: name) }) {
                    withdraw(mine.name)
                }
            case .refused, .unavailable: break
            }
        }
        let write = Write.create(
            path.appending(name), data: request.data ?? [],
            CreateOptions(mode: .ephemeral(sequential: true), acl: acl, parents: true))
        return .submit(write, caller, timeout: call.timeLeft, isCounted: true) {
            outcome throws(Problem) in
            let committed = try call.requireCommitted(write, outcome)
            return try runNextStep { () throws(Problem) in try didCreateEntry(committed) }
        }
    }

    /// Continues after this request has created an entry.
    private func didCreateEntry(_ committed: WriteOutcome.Committed) throws(Problem) -> Reply {
        // Perhaps another request of the session has created an entry too. If so, both requests use
        // the older entry, which is `own`.
        guard let mine = committed.results.last?.path?.name, let own else {
            throw entryGoneProblem(path)
        }
        guard own.name == Array(mine) else {
            withdraw(Array(mine))
            if !request.queues, blockers(of: own).count > 0 { throw Problem(.held, path: path) }
            return try reuseEntry(own)
        }
        if !request.queues, let blocker = blockers(of: own).last {
            var entry = self
            entry.made = own
            // A new entry has version 0. If its version is higher now, another request uses it too,
            // and `leaveQueue` must not delete it.
            entry.made?.stat.version = 0
            return entry.leaveQueue(own, behind: blocker)
        }
        return try wait(own)
    }

    // MARK: Waiting for its turn

    private func wait(_ own: LockQueue.Contender) throws(Problem) -> Reply {
        let own = own.withoutData
        let entry = path.appending(own.name)
        // Gives up the place in the queue if the client does not receive the answer.
        let dequeue: @Sendable () -> Void = { withdraw(own.name) }
        // The newest entry that the session has to wait for. While it exists, the session's turn
        // has not come.
        let blocker = Mutex<ZnodePath?>(nil)
        // Wait only for the deletion of two znodes: the session's entry and `blocker`. So when a
        // lock is released, only one contender wakes up, and not the whole queue.
        let next: @Sendable () -> [Interest] = {
            [entry, blocker.withLock { $0 }].compactMap { $0 }.map {
                Interest($0, scope: .node, kinds: .deleted)
            }
        }
        // When `blocker` is gone, an attempt looks at all children of the lock.
        let isShort: @Sendable () -> Bool = {
            blocker.withLock { $0 }.map(node.exists) == true || !node.hasManyChildren(path)
        }
        let attempt: PollAttempt = { trigger throws(Problem) -> PollResult? in
            // A node that is cut off cannot withdraw the entry, and after an error the client would not
            // know it. So the client gets its place, as at the deadline.
            let isLast = trigger.isLast || node.isCutOff
            let known = blocker.withLock { $0 }
            let (isThere, isBlocked) = node.served.read { tree in
                (tree.find(entry) != nil, known.map { tree.find($0) != nil } ?? false)
            }
            guard isThere else { throw entryGoneProblem(entry) }
            if isBlocked {
                guard isLast else { return nil }
                // The answer contains the position in the queue. In a long queue it takes long to
                // find the position, so another thread does this.
                return .maker(isLong: node.hasManyChildren(path)) { () throws(Problem) in
                    answer(own, self.blockers(of: own), hasWaited: true)
                }
            }
            let blockers = blockers(of: own)
            blocker.withLock { $0 = blockers.last.map { path.appending($0) } }
            guard blockers.count == 0 || isLast else { return nil }
            return .maker { () throws(Problem) in answer(own, blockers, hasWaited: known != nil) }
        }
        do throws(Problem) {
            let pollOptions = LongPoll.Options(isShort: isShort, next: next, onLeave: dequeue)
            return try .answerOrWait(
                call,
                LongPoll.Plan(
                    kind: kind.rawValue, interests: [], pollOptions: pollOptions, attempt: attempt))
        } catch {
            // The client gets an error, for example `busy`, and does not know that it has an entry.
            // So it must not keep the entry.
            dequeue()
            throw error
        }
    }

    /// Tells the client that it holds the lock, once a quorum has confirmed that.
    ///
    /// If the check is not possible, the client keeps its place. After an error, the entry would
    /// block the lock, because this node cannot withdraw it without a leader. But a request that
    /// does not queue must never get a place, so it gets the error.
    private func confirmHolder(
        _ response: HTTPResponse, _ own: LockQueue.Contender, with check: HolderCheck
    ) -> Reply {
        check.confirm { outcome throws(Problem) in
            if outcome == .ready {
                guard node.exists(check.entry) else { throw entryGoneProblem(check.entry) }
                return .now(response)
            }
            if request.queues {
                return .now(positionResponse(own, position: 1, zxid: node.servedZxid))
            }
            withdraw(own.name)
            throw node.readFailureProblem(outcome)
        }
    }

    private func entryGoneProblem(_ entry: ZnodePath) -> Problem {
        let sessionLives = node.served.read { $0.timeout(of: session) != nil }
        return sessionLives
            ? Problem(.noNode, "The entry was removed.", path: entry)
            : node.sessionExpiredProblem(session)
    }

    private func answer(
        _ own: LockQueue.Contender, _ blockers: Blockers, hasWaited: Bool
    ) -> Reply {
        let response = positionResponse(own, position: blockers.count, zxid: blockers.zxid)
        guard blockers.count == 0 else { return .now(response) }
        let check = locks.holderCheck(of: path.appending(own.name), call)
        // The request's own write has just been committed, which is as good as a confirmation.
        guard hasWaited || check.isSlow(since: call.receivedAt) else { return .now(response) }
        return confirmHolder(response, own, with: check)
    }

    /// The answer for a client that holds the lock (position 0), or is in the queue.
    private func positionResponse(_ own: LockQueue.Contender, position: Int, zxid: Zxid)
        -> HTTPResponse
    {
        var response = call.json(status: position == 0 ? 201 : 202, zxid: zxid) {
            $0.queuePosition(own, position)
            let mixed = MixedQueue(at: path, with: own.name[...], in: node.served.view())
            $0.member("warning", ifPresent: mixed?.description)
        }
        let resource: StaticString = kind == .lock ? "/v1/locks" : "/v1/elections"
        let address = path.appending(own.name).urlPath(below: resource)
        // A very long header field may not fit into the memory of libmicrohttpd.
        if address.count <= 8_000 { response.headers.add("Location", bytes: address) }
        response.onUndelivered = { withdraw(own.name) }
        return response
    }
}

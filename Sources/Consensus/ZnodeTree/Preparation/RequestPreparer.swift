package import Jute

/// Turns requests into transactions, on a single thread of the leader.
///
/// It checks each request against the applied tree and all outstanding changes, in the same order
/// as ZooKeeper. The transaction contains the new values, and the digest that the tree must have
/// when the transaction has been applied. A request that is refused becomes an error transaction.
/// So every request gets exactly one record.
///
/// Some checks are stricter than in ZooKeeper.
///
/// - Source: docs/internals/zookeeper/semantics.md, "Order of checks" and "Where Aviary differs".
package struct RequestPreparer: Sendable {
    /// A request as it reaches the leader.
    package struct Input: Sendable {
        package var session: SessionID
        package var cxid: Int32
        /// The identities of the client's connection, including its `ip`.
        package var identities: [Identity]
        /// The operation, or an error that the caller has already found, such as a session that has
        /// moved. An error becomes an error transaction with the same code.
        package var operation: Result<Operation, ErrorCode>
        /// Whether the request comes from the leader itself: to delete a container, to end an
        /// expired session, or to write its own znodes. If so, neither a session nor permissions
        /// are required.
        package var isLeaderInternal: Bool

        package init(
            session: SessionID, cxid: Int32, identities: [Identity],
            operation: Result<Operation, ErrorCode>, isLeaderInternal: Bool = false
        ) {
            self.session = session
            self.cxid = cxid
            self.identities = identities
            self.operation = operation
            self.isLeaderInternal = isLeaderInternal
        }
    }

    /// A request being prepared.
    struct Request {
        let input: Input
        let zxid: Zxid
        let time: Int64
        /// Whether its session is open, or it needs none. No operation of a multi changes this.
        let hasSession: Bool
    }

    /// By how much a record may exceed `juteMaximumLength`.
    package var extraBytes = 0
    var outstanding = OutstandingChanges()
    /// Remembers which ACLs give permissions to the client of the current request. The request is
    /// identified by `zxid`.
    private var accessOf: (zxid: Zxid, access: CachedAccessCheck)?
    /// A time that limits slow work. Each such work moves it forward by ten times its estimated
    /// duration. While it is more than a second in the future, further slow work is refused.
    private var slowWorkPaidUntil = 0.0

    /// Where the search for the number of a new sequential znode begins. The key is the path
    /// without the number. `below` is the first number that was free at the last search, and
    /// `parent` is the czxid of the parent.
    ///
    /// If a request is refused after its search, the parent's cversion does not change. Without
    /// this table, the next request would search the same numbers again. An entry is ignored if the
    /// parent now has another czxid, because the parent was then deleted and created again.
    package internal(set) var takenNumbers: [ZnodePath: (below: Int32, parent: Int64)] = [:]

    /// A search for a free number with more steps than this is slow work.
    static let maxSearchSteps = 16
    static let maxTakenNumbers = 1_024
    /// A request that needs more ACL entries than this is too large.
    static let maxACLEntries = 200_000

    package init() {}

    /// Whether a session can write: it is open after all outstanding changes.
    package func isLive(_ session: SessionID, in tree: DataTree) -> Bool {
        outstanding.isOpen(session, over: tree)
    }

    /// Removes the outstanding changes of applied transactions. `prepare` does this too.
    package mutating func applied(through zxid: Zxid) {
        outstanding.forget(through: zxid)
    }

    /// Removes all outstanding changes. Called when this server begins to lead. The caller must
    /// apply the whole history to the tree before it calls `prepare` again.
    package mutating func reset() {
        outstanding = OutstandingChanges()
    }

    /// Creates the transaction of a request.
    ///
    /// - Parameters:
    ///   - input: The request.
    ///   - zxid: The zxid of the transaction. It must be above every earlier zxid.
    ///   - time: The wall clock, in milliseconds since 1970.
    ///   - tree: The applied tree. Prepared transactions that it does not have yet are outstanding.
    ///   - afterStep: Called after each operation of a multi, which can take long as a whole.
    /// - Returns: The record to propose, never longer than 2,097,150 bytes and `extraBytes`.
    @export(interface)
    package mutating func prepare(
        _ input: Input, zxid: Zxid, time: Int64, tree: DataTree, afterStep: () -> Void = {}
    ) -> TxnRecord {
        outstanding.begin(zxid, over: tree)
        let hasSession = input.isLeaderInternal || isLive(input.session, in: tree)
        let request = Request(input: input, zxid: zxid, time: time, hasSession: hasSession)
        do throws(ErrorCode) {
            let operation = try input.operation.get()
            // ZooKeeper cannot load a log with a check outside of a multi.
            if case .check = operation { throw .unimplemented }
            let txn = try txn(for: operation, request: request, in: tree, afterStep: afterStep)
            let record = record(
                txn, request: request, digest: TxnDigest(treeDigest: outstanding.digest))
            guard record.payload.count <= juteMaximumLength + extraBytes else {
                throw .marshallingError
            }
            switch txn {
            case .createSession: outstanding.noteSession(input.session, isOpen: true)
            case .closeSession: outstanding.noteSession(input.session, isOpen: false)
            default: break
            }
            return record
        } catch {
            outstanding.rollBack()
            return record(.error(error), request: request, digest: nil)
        }
    }

    private func record(_ txn: Txn, request: Request, digest: TxnDigest?) -> TxnRecord {
        let header = TxnHeader(
            session: request.input.session, cxid: request.input.cxid, zxid: request.zxid,
            time: request.time, type: txn.type)
        // Members compare the bytes of each epoch's first transaction, and ZooKeeper passes on no
        // author.
        let identities = request.zxid.counter > 1 ? request.input.identities : []
        let (attribution, purpose) = (identities.attribution, identities.purpose)
        let record = TxnRecord(
            header: header, txn: txn, digest: digest, author: attribution, purpose: purpose)
        if attribution == nil && purpose == nil
            || record.payload.count <= juteMaximumLength + extraBytes
        {
            return record
        }
        // A message must not make a write too large. Each member has room for the longest name.
        let author = request.input.identities.author
        let hasRoom = author?.utf8.count ?? 0 <= TxnRecord.maxAuthorBytes - 16
        return TxnRecord(
            header: header, txn: txn, digest: digest, author: author,
            purpose: hasRoom ? purpose : nil)
    }

    private mutating func txn(
        for operation: Operation, request: Request, in tree: DataTree, afterStep: () -> Void
    ) throws(ErrorCode) -> Txn {
        switch operation {
        case .create(let create): try self.create(create, request: request, in: tree)
        case .delete(let path, let version):
            try delete(path, version: version, request: request, in: tree)
        case .setData(let path, let data, let version):
            try setData(path, data: data, version: version, request: request, in: tree)
        case .check(let path, let version):
            try check(path, version: version, request: request, in: tree)
        case .multi(let operations):
            try multi(operations, request: request, in: tree, afterStep: afterStep)
        case .setACL(let path, let acl, let version):
            try setACL(path, acl: acl, version: version, request: request, in: tree)
        case .createSession(let timeoutMs):
            try createSession(timeoutMs: timeoutMs, request, tree)
        case .closeSession: closeSession(request, tree)
        case .deleteContainer(let path): try deleteContainer(path, request: request, in: tree)
        case .reconfig(let change):
            try requireConfigPermission(
                .reconfig(path: SystemPath.config, data: change.members, version: -1),
                request: request, in: tree
            )
        case .handOver: try requireConfigPermission(.multi([]), request: request, in: tree)
        }
    }

    /// Returns `txn` if the client may write `/zookeeper/config`. The digest does not include this
    /// znode, so no outstanding change is needed.
    private mutating func requireConfigPermission(
        _ txn: Txn, request: Request, in tree: DataTree
    ) throws(ErrorCode) -> Txn {
        try requireSession(request)
        try require(.write, on: try znode(at: SystemPath.config.bytes[...], tree), request)
        return txn
    }

    /// Prepares a multi. Either all of its operations are applied or none. If one fails, the record
    /// tells which one.
    ///
    /// - Source: docs/internals/zookeeper/files.md, "Transaction bodies".
    private mutating func multi(
        _ operations: [Operation], request: Request, in tree: DataTree, afterStep: () -> Void
    ) throws(ErrorCode) -> Txn {
        guard operations.allSatisfy(\.mayStandInMulti) else { throw .marshallingError }
        guard operations.count(where: Guard.needsHistory) <= 1 else { throw .badArguments }
        if operations.isEmpty { try requireSession(request) }
        var txns: [Txn] = []
        txns.reserveCapacity(operations.count)
        var aclBytes = 0
        for operation in operations {
            do throws(ErrorCode) {
                txns.append(
                    try txn(
                        for: operation.inMulti, request: request, in: tree, afterStep: afterStep))
                afterStep()
            } catch {
                outstanding.rollBack()
                txns.append(.error(error))
                let rest = operations.count - txns.count
                txns += Array(repeating: .error(.runtimeInconsistency), count: rest)
                return .multi(txns)
            }
            // In an ACL, an `auth` entry is replaced by the client's identities, which can be much
            // longer. So check the size after each operation, before the transaction needs much
            // memory.
            if case .create(let create)? = txns.last { aclBytes += create.acl.sizeBytes }
            guard aclBytes <= juteMaximumLength else { throw .marshallingError }
        }
        return .multi(txns)
    }

    /// Refuses slow work if earlier slow work has used too much time: counting the znodes of a new
    /// quota, searching a free sequence number, and checking many large ACLs. A member may spend a
    /// tenth of its time on it.
    mutating func throttleSlowWork(_ request: Request) throws(ErrorCode) {
        let now = Double(request.time)
        // If the time is far in the future, the clock was set back.
        slowWorkPaidUntil = slowWorkPaidUntil > now + 60_000 ? now : max(slowWorkPaidUntil, now)
        guard slowWorkPaidUntil <= now + 1_000 else { throw .throttledOp }
    }

    /// Counts slow work, after `throttleSlowWork` has allowed it.
    mutating func countSlowWork(steps: Int, perMillisecond: Int) {
        slowWorkPaidUntil += Double(10 * steps) / Double(perMillisecond)
    }

    func requireSession(_ request: Request) throws(ErrorCode) {
        guard request.hasSession else { throw .sessionExpired }
    }

    mutating func require(
        _ permission: Permissions, on znode: SpeculativeZnode, _ request: Request
    ) throws(ErrorCode) {
        if request.input.isLeaderInternal { return }
        if CachedAccessCheck.triviallyAllows(permission, by: znode.acl, request.input.identities) {
            return
        }
        if accessOf?.zxid != request.zxid {
            accessOf = (request.zxid, CachedAccessCheck(for: request.input.identities))
        }
        let before = accessOf?.access.evaluatedEntries ?? 0
        guard accessOf?.access.allows(permission, by: znode.acl) == true else { throw .noAuth }
        guard accessOf?.access.isSlow == true, let entries = accessOf?.access.evaluatedEntries,
            entries > before
        else { return }
        guard entries <= Self.maxACLEntries else { throw .marshallingError }
        try throttleSlowWork(request)
        countSlowWork(steps: entries - before, perMillisecond: 3_000)
    }
}

extension Operation {
    /// The operation in the form for a multi. A create2 becomes a create, which has the same body,
    /// because ZooKeeper 3.8.0 cannot apply a create2 in a multi.
    fileprivate var inMulti: Operation {
        guard case .create(var create) = self, create.code == .create2 else { return self }
        create.code = .create
        return .create(create)
    }

    /// Whether a multi may contain the operation. A setACL is not allowed: ZooKeeper would apply
    /// only a part of the multi, and then the trees of the members would differ.
    fileprivate var mayStandInMulti: Bool {
        switch self {
        case .create, .delete, .setData, .check: true
        case .setACL, .multi, .createSession, .closeSession, .deleteContainer, .reconfig, .handOver:
            false
        }
    }
}

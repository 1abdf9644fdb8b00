package import Jute
package import Zab
package import ZnodeTree

/// The client of a request, and its session.
package struct Caller: Sendable {
    /// All identities that the connection has proved, including `("ip", address)`.
    package var identities: [Identity]
    /// The client's own session; nil if the write uses the session of this node.
    package var session: SessionID?
    /// A write is applied only if this znode exists. The check is a part of the write's
    /// transaction.
    package var fence: ZnodePath?
    /// Where the client may write; nil for everywhere. No missing parent is created elsewhere.
    package var subtrees: [ZnodePath]?
    /// The write is applied only if its key is unused. The fingerprint is for the key's record.
    package var key: (name: IdempotencyKey, fingerprint: [UInt8])?
    /// Whether the write may create or change entries of locks. Other writes may only delete
    /// entries. The reason is that the versions of an entry's znode count the requests that share
    /// the entry, and a change would increase one of these versions.
    package var mayWriteEntries = false
    /// Whether a text may give a key of a document another type; see `TypeKeeper`.
    package var mayRetype: Bool = false
    /// Whether the client has closed its connection, or at least stopped sending on it. If so, the
    /// client has given up this request, and may have written something newer since then. Each call
    /// makes one system call.
    package var hasLeft: @Sendable () -> Bool
    /// Whether the client's credentials were revoked or changed. A write that has waited for a leader
    /// must not outlast them.
    package var hasLostRights: (@Sendable () -> Bool)?
    /// Whether the first call of `hasLeft` can be saved, because the client was seen a moment ago.
    package var wasJustConnected = false
    /// If the outcome of a write is `unknown` at its deadline, this closure is called once at a
    /// later time. It gets the real outcome, or `unknown` again if the real outcome cannot be found
    /// out.
    package var learnsLate: SendableWriteCompletion?

    package init(
        identities: [Identity], session: SessionID? = nil, fence: ZnodePath? = nil,
        hasLeft: @escaping @Sendable () -> Bool = { false }
    ) {
        self.hasLeft = hasLeft
        self.identities = identities
        self.session = session
        self.fence = fence
    }
}

/// What must be true of a znode; otherwise the write is refused. If several properties are given,
/// all of them must be true.
package struct Condition: Equatable, Sendable {
    /// `If-None-Match: *`
    package var mustBeMissing = false
    /// `If-Match`, with ETags or with `*`.
    package var mustExist = false
    /// The znode's mzxid must be one of these; nil for any. Empty if none of the request's ETags
    /// can belong to a znode.
    package var mzxids: [Zxid]?
    /// The expected version of the znode, or of its ACL if the write replaces the ACL; -1 for any.
    /// ZooKeeper leaders check this too.
    package var version: Int32 = -1
    /// The transaction that created the znode. The ETag of an ACL contains this zxid.
    package var czxid: Zxid?
    /// The last transaction that created or deleted a child.
    package var pzxid: Zxid?
    /// No transaction after this zxid may have changed anything at or below the znode.
    package var unchangedSince: Zxid?

    package static let none = Condition()

    package static let isMissing = Condition(mustBeMissing: true)

    package static let exists = Condition(mustExist: true)

    package static func mzxid(_ zxids: [Zxid]) -> Condition {
        Condition(mustExist: true, mzxids: zxids)
    }

    package static func version(_ version: Int32) -> Condition { Condition(version: version) }

    /// Whether the client has read the znode, and has named its version or tag.
    var namesState: Bool { version != -1 || mzxids != nil }

    /// Whether the condition is true of an existing znode.
    func holds(of stat: Stat) -> Bool {
        !mustBeMissing && mzxids?.contains(stat.mzxid) != false
            && (version == -1 || version == stat.version)
    }
}

package struct CreateOptions: Equatable, Sendable {
    /// If nil, a new znode is persistent, and an existing one may have any mode.
    package var mode: CreateOperation.Mode?
    /// If nil, a new znode gets a copy of its parent's ACL.
    package var acl: [ACL]?
    /// Whether missing ancestors are created too. They are persistent, and get a copy of their
    /// parent's ACL.
    package var parents: Bool

    package init(
        mode: CreateOperation.Mode? = nil, acl: [ACL]? = nil, parents: Bool = false
    ) {
        self.mode = mode
        self.acl = acl
        self.parents = parents
    }
}

/// A write as a client requests it. It can do more than ZooKeeper's requests, but it always becomes
/// ordinary ZooKeeper transactions.
///
/// - Source: docs/internals/zookeeper/semantics.md, "Requests that ZooKeeper lacks".
package indirect enum Write: Equatable, Sendable {
    /// Creates a znode, or replaces the data of an existing one.
    ///
    /// The `CreateOptions` is nil if the request does not say how to create the znode.
    case put(ZnodePath, data: [UInt8], Condition, CreateOptions?)
    /// Creates a znode. It is refused if the znode exists.
    case create(ZnodePath, data: [UInt8], CreateOptions)
    /// Deletes a znode. If `recursive` is true, it also deletes everything below the znode.
    case delete(ZnodePath, Condition, recursive: Bool)
    case setACL(ZnodePath, [ACL], Condition)
    case transaction([TransactionStep])
    case createSession(timeoutMs: Int32)
    case closeSession(SessionID)
    /// Changes nothing. When it is applied, everything that was committed before it is applied too.
    case barrier
    /// Replaces the members of the ensemble, if they still have the version `expected`.
    case changeMembers(to: Membership, expected: Zxid)
    /// Lets the leader give its role to another server.
    case handOver(to: PeerID)
}

extension Write {
    /// The znode that this write changes; nil if the write is not about a single znode.
    package var path: ZnodePath? {
        switch self {
        case .put(let path, _, _, _), .create(let path, _, _), .delete(let path, _, _),
            .setACL(let path, _, _):
            path
        case .transaction, .createSession, .closeSession, .barrier, .changeMembers, .handOver: nil
        }
    }

    /// See `Operation.isOfProgram`.
    package var isOfProgram: Bool {
        switch self {
        case .put(_, _, let condition, _), .delete(_, let condition, _): condition.namesState
        case .create(_, _, let creation): creation.mode?.isLastingSequence == true
        case .transaction(let steps):
            steps.contains {
                $0.operation.isOfProgram || $0.condition.namesState || $0.value != nil
            }
        default: false
        }
    }

    /// Whether this write demands an ACL of a znode that exists. Only this node compares the two.
    func comparesACL(in tree: DataTree) -> Bool {
        switch self {
        case .put(let path, _, _, let creation): creation?.acl != nil && tree.find(path) != nil
        case .transaction(let steps):
            steps.contains { $0.acl != nil && $0.operation.path.flatMap(tree.find) != nil }
        default: false
        }
    }

    /// Whether this write makes data grow. When a disk or the memory is full, only such writes
    /// are refused.
    package func causesGrowth(for caller: Caller) -> Bool {
        switch self {
        case .put, .create, .setACL, .createSession: true
        case .delete, .closeSession, .barrier, .changeMembers, .handOver: false
        case .transaction(let steps):
            Operation.causesGrowth(steps.map(\.operation), isKeyed: caller.key != nil)
        }
    }

    /// The size of the values and ACLs in this write, roughly.
    package var dataBytes: Int {
        switch self {
        case .put(_, let data, _, let creation): data.count + (creation?.acl?.sizeBytes ?? 0)
        case .create(_, let data, let creation): data.count + (creation.acl?.sizeBytes ?? 0)
        case .setACL(_, let acl, _): acl.sizeBytes
        // The 1,000 bytes stand for the other work that each operation needs.
        case .transaction(let steps):
            steps.reduce(0) {
                $0 + $1.operation.dataBytes + ($1.operation.path?.bytes.count ?? 0) + 1_000
            }
        case .delete, .createSession, .closeSession, .barrier, .changeMembers, .handOver: 0
        }
    }
}

extension Operation {
    package var grows: Bool {
        switch self {
        case .create, .setData, .setACL: true
        // A session is small, and nodes need their own sessions to forward deletes. New sessions of
        // clients are refused by the node that receives the request.
        case .delete, .check, .createSession, .closeSession, .deleteContainer, .reconfig, .handOver:
            false
        case .multi(let operations):
            operations.first.map(IdempotencyKey.storesRecord) == true
                ? Self.causesGrowth(operations.dropFirst(), isKeyed: true)
                : Self.causesGrowth(operations, isKeyed: false)
        }
    }

    /// Whether a client's operations make data grow. Checks and the record of a key use space in
    /// the log. So they are accepted only beside a delete, and checks only as far as it needs them.
    fileprivate static func causesGrowth(_ operations: some Collection<Operation>, isKeyed: Bool)
        -> Bool
    {
        var (deleted, checked) = (0, 0)
        for operation in operations {
            if case .delete(let path, _) = operation { deleted += path.bytes.count + 128 }
            if case .check(let path, _) = operation { checked += path.bytes.count + 16 }
        }
        if operations.contains(where: \.grows) { return true }
        return deleted == 0 ? isKeyed || checked > 0 : checked > 2 * deleted + 4_096
    }

    fileprivate var dataBytes: Int {
        switch self {
        case .create(let create): (create.data?.count ?? 0) + create.acl.sizeBytes
        case .setData(_, let data, _): data?.count ?? 0
        default: 0
        }
    }
}

package struct TransactionStep: Equatable, Sendable {
    package var operation: Operation
    /// What must be true of the znode, in addition to the version in the operation itself.
    package var condition: Condition
    /// For a `setData`: whether a missing znode is created instead.
    package var isUpsert = false
    /// For an upsert: the ACL that a new znode gets, and that an existing one must have.
    package var acl: [ACL]?
    /// Whether a creation also creates the missing ancestors.
    package var createsParents = false
    /// Whether a creation gets its parent's ACL, in place of the one in the operation.
    package var copiesACL: Bool = false
    /// For a `check`: the value that the znode must have.
    package var value: [UInt8]?

    package init(_ operation: Operation, _ condition: Condition = .none) {
        self.operation = operation
        self.condition = condition
    }
}

package typealias WriteCompletion = (WriteOutcome) -> Void
/// A `WriteCompletion` that another thread hands to the replica's thread.
package typealias SendableWriteCompletion = @Sendable (WriteOutcome) -> Void

package enum WriteOutcome: Sendable {
    case committed(Committed)
    /// Certainly not applied: this node or the leader has refused the write.
    indirect case refused(Refusal)
    /// Certainly not applied: this node has given up sending the write.
    case unavailable(Unavailability)
    /// Sent to the leader, but this node does not know whether the write was applied.
    case unknown

    package struct Committed: Sendable {
        package var zxid: Zxid
        /// One result for each of the client's operations, in the same order.
        package var results: [OperationResult]
        /// All changes of the transaction.
        package var changes: [Change]
        /// Whether a Java leader has compared the znode's version instead of the ETag.
        package var usedVersionCheck: Bool
    }

    package struct Refusal: Error, Equatable, Sendable {
        package var reason: Reason
        /// The transaction that records the failure; nil if the write never reached the leader.
        package var zxid: Zxid?
        /// The index of the operation that failed, among the client's operations.
        package var operationIndex: Int?

        package init(_ reason: Reason, zxid: Zxid? = nil, operationIndex: Int? = nil) {
            self.reason = reason
            self.zxid = zxid
            self.operationIndex = operationIndex
        }
    }

    package enum Reason: Equatable, Sendable {
        /// An error of ZooKeeper that has no case below.
        case code(ErrorCode)
        case missingParent
        case conditionFailed
        /// The caller lacks this permission on a znode. For a create or delete, the path is that of
        /// the parent.
        case forbidden(Permissions, on: ZnodePath)
        /// The znode exists with another mode.
        case modeMismatch
        /// The condition is true, but the ephemeral belongs to another session.
        case owned
        /// The znode exists, and its ACL or TTL differs from the one in the request.
        case creationOfExisting
        /// The write is too large. Its first `operations` operations already need `bytes` bytes,
        /// and it may have more operations.
        case tooLarge(bytes: Int, operations: Int)
        /// Other clients changed the tree before each attempt, so every attempt was refused.
        case contended
        case sessionExpired
        /// The session was used at another node after this write had been sent.
        case sessionMoved
        /// The fence, a znode that must exist, does not exist.
        case fenceLost
        /// The record of the write's key is not in the state before this write.
        case keyUsed
        /// The write would create or change an entry of a lock.
        case lockEntry
        /// The write would replace the note of a folder by a plain value.
        case hasNote
        indirect case changesType(TypeChange)
        /// The write needs a guard, which only an Aviary leader checks.
        case needsAviaryLeader
        /// A disk or the memory has no space for the write: on this node, on the leader, or on too
        /// many voters.
        case noSpace
        /// The write has a key, and the records of keys have used their share of this node's memory.
        case tooManyKeys
        /// The ensemble was restored, and opens no client's session yet.
        case restoreWait(leftMs: Milliseconds)
    }

    package enum Unavailability: Sendable {
        /// No leader was found before the deadline.
        case electing
        /// There is a leader, but the write could not be sent to it before the deadline, usually
        /// because the leader had no quorum.
        case noQuorum
        /// The write had to wait too long before it could be sent, usually because of other large
        /// writes.
        case busy
        case stopping
        /// The client has closed its connection, or stopped sending on it, before the write was
        /// sent.
        case abandoned
    }
}

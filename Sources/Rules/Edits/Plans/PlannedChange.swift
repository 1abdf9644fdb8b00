package import APITypes
package import Access
import JSON
package import Jute
package import Replica
package import ZnodeTree

/// All that a planner may know.
package struct PlanningContext: Sendable {
    package private(set) var tree: DataTree
    package let credentials: Credentials
    /// Whether znodes can have a TTL (`extendedTypesEnabled`).
    package var extendedTypes: Bool
    /// By how much this node's `jute.maxbuffer` exceeds its default.
    var configuredExtraBytes: Int
    /// The part of `configuredExtraBytes` that all members support.
    package var extraBytes: Int
    /// What earlier plans of the same request have applied.
    var progress: ChangeProgress

    package init(
        tree: DataTree, credentials: Credentials, extendedTypes: Bool = true,
        configuredExtraBytes: Int = 0, extraBytes: Int = 0,
        progress: ChangeProgress = ChangeProgress()
    ) {
        self.tree = tree
        self.credentials = credentials
        self.extendedTypes = extendedTypes
        self.configuredExtraBytes = configuredExtraBytes
        self.extraBytes = extraBytes
        self.progress = progress
    }

    /// This context as it would be after a plan's preparation, which leads to `result`.
    package func prepared(by last: PlannedWrite, to result: DataTree) -> PlanningContext {
        var next = self
        (next.tree, next.progress.preparedFor) = (result, last.prepares)
        return next
    }

    func fits(_ write: Write) -> Bool { DryRun.fits(write, in: tree, extraBytes: extraBytes) }

    /// The ancestors that a transaction must create for a path, top down.
    ///
    /// - Throws: `transaction-too-large` as soon as they do not fit into one, and `would-retype`.
    package func missingAncestors(of path: ZnodePath) throws(Problem) -> [ZnodePath] {
        try requireNoValue(above: path)
        var size = RequestSize()
        return try tree.missingAncestors(of: path).map { ancestor throws(Problem) in
            size.add(.create(CreateOperation(path: ancestor)))
            guard size.fits(extraBytes: extraBytes) else {
                throw tooLargeProblem(size, advice: "Create some of the missing parents first.")
            }
            return ancestor
        }
    }

    /// Refuses a new znode that would turn a value of a document into a folder.
    func requireNoValue(above path: ZnodePath) throws(Problem) {
        guard let above = path.parent.flatMap(tree.nearestZnode), !tree.isEphemeral(above),
            tree.isValueOfDocument(above)
        else { return }
        throw Problem(TypeChange(.keyBelowValue, of: tree.path(of: above)), offersRetype: false)
    }

    func tooLargeProblem(_ size: RequestSize, path: ZnodePath? = nil, advice: String) -> Problem {
        .transactionTooLarge(
            operations: size.operations, bytes: size.bytes, extra: extraBytes, path: path,
            zxid: tree.lastApplied, advice: advice)
    }
}

/// The writes that a planner has made from one state of the tree. Their conditions fail if that state
/// is out of date.
package protocol PlannedChange: Sendable {
    /// The write that begins with this step; nil at the end. A large plan makes its writes one at a
    /// time, to save memory.
    func write(at step: Int) -> PlannedWrite?
    /// The same write at the moment of sending it, when the tree has become `latest`.
    func write(at step: Int, latest: DataTree) -> PlannedWrite?
    /// Whether another plan must follow this one.
    var isPartial: Bool { get }
    /// The origins of the values that the client has not typed, by their new paths.
    var origins: [ZnodePath: Origin] { get }
    /// Changes of ACLs that must come before all other writes. They break the plan's guards, so it is
    /// made again after them.
    var preparation: [PlannedWrite] { get }
    /// The folder in which this plan collides with plans for other keys; see `FolderWriteQueue`.
    func contendedFolder(hasCollided: Bool) -> ZnodePath?
}

extension PlannedChange {
    package func write(at step: Int, latest: DataTree) -> PlannedWrite? { write(at: step) }

    package var isPartial: Bool { false }
    package var origins: [ZnodePath: Origin] { [:] }
    package var preparation: [PlannedWrite] { [] }

    package func contendedFolder(hasCollided: Bool) -> ZnodePath? { nil }

    package var writes: some Sequence<PlannedWrite> {
        sequence(state: 0) { step -> PlannedWrite? in
            let next = write(at: step)
            step += next?.steps ?? 0
            return next
        }
    }
}

/// One transaction. It can be a whole plan.
package struct PlannedWrite: PlannedChange {
    package var write: Write
    /// How many steps of its plan it covers.
    package var steps: Int = 1
    package var counts = ChangeCounts()
    package var isPartial: Bool = false
    /// If not nil, the guard of a subtree is about neither ephemerals nor these subtrees.
    package var spared: [ZnodePath]?
    /// Replaces the purpose of the request.
    var purpose: Purpose?
    /// For a write of a preparation: a hash of the rest of its plan, so that an approval can outlast it.
    package var prepares: EntityTag?

    /// What the leader must know about this write, besides the client's identities.
    package var identities: [Identity] {
        (spared.map(Identity.sparing) ?? []) + (purpose.map { [Identity(purpose: $0)] } ?? [])
    }

    /// Gives a change without differences a zxid of its own.
    package static let empty = PlannedWrite([])

    package func write(at step: Int) -> PlannedWrite? { step == 0 ? self : nil }

    package var changesNothing: Bool {
        guard case .transaction(let steps) = write else { return false }
        return steps.allSatisfy { $0.operation.code == .check }
    }

    package func needsSpace(for caller: Caller) -> Bool {
        !changesNothing && write.causesGrowth(for: caller)
            && !caller.identities.contains(AccessZnode.systemIdentity)
    }

    /// The znode that a refusal is about.
    package func path(of refusal: WriteOutcome.Refusal) -> ZnodePath? {
        guard case .transaction(let steps) = write else { return write.path }
        return refusal.operationIndex.flatMap { steps.dropFirst($0).first?.operation.path }
    }
}

extension PlannedWrite {
    /// Gives an existing znode an ACL, unless it has got another one meanwhile.
    init(giving acl: [ACL], to path: ZnodePath, _ stat: Stat) {
        var condition = Condition.version(stat.aversion)
        condition.czxid = stat.czxid
        self.init(write: .setACL(path, acl, condition))
    }

    package init(_ operations: [Operation]) {
        self.init(write: .transaction(operations.map { TransactionStep($0) }))
    }
}

package struct ChangeCounts: Sendable {
    package var (created, changed, deleted, acl): (Int, Int, Int, Int) = (0, 0, 0, 0)

    package var members: KeyValuePairs<StaticString, Int> {
        ["created": created, "changed": changed, "deleted": deleted, "acl": acl]
    }
}

/// What a change has applied so far.
package struct ChangeProgress: Sendable {
    package private(set) var counts = ChangeCounts()
    /// Its last transaction.
    package private(set) var last: WriteOutcome.Committed?
    /// A parent whose counter is below the numbers of its restored children.
    package private(set) var disorderedQueue: ZnodePath?
    /// How many plans in a row were out of date.
    package private(set) var collisions: Int = 0
    /// See `PlannedWrite.prepares`. Nil unless the last write was one of a preparation.
    package fileprivate(set) var preparedFor: EntityTag?
    /// Whether more than a preparation has been applied.
    package private(set) var hasBegun: Bool = false

    package init() {}

    package mutating func addCollision() { collisions += 1 }

    /// One guard of a subtree is small, but fails after any write there that is not spared. Guards of
    /// single znodes can be too many, and fail if a folder gets a new ephemeral. So the two take turns.
    var prefersSingleGuards: Bool { !collisions.isMultiple(of: 2) }

    package mutating func add(
        _ write: PlannedWrite, _ committed: WriteOutcome.Committed, in tree: DataTree
    ) {
        counts.created += write.counts.created
        counts.changed += write.counts.changed
        counts.deleted += write.counts.deleted
        counts.acl += write.counts.acl
        (last, collisions, preparedFor) = (committed, 0, write.prepares)
        if write.prepares == nil { hasBegun = true }
        let overtaken = committed.changes.last {
            $0.kind == .created && tree.exceedsSequenceCounter($0.path)
        }
        disorderedQueue = overtaken?.path.parent ?? disorderedQueue
    }

    /// Adds to a failure what was applied before it.
    package func addingProgress(_ failure: Problem) -> Problem {
        guard let last else { return failure }
        var problem = failure
        if problem.outcome == .notApplied { problem.outcome = .applied }
        problem.zxid = last.zxid
        problem.detail += " A part of the change has been applied."
        for (name, count) in counts.members { problem.members.append(("\(name)", count)) }
        return problem
    }
}

extension Caller {
    /// This client, for writes that may copy or restore a queue. New jobs then get higher numbers than
    /// the written ones.
    package var restoring: Caller {
        var caller = self
        caller.identities.append(.restorer)
        return caller
    }

    /// This client, for writes that the timeline shows.
    package func stating(_ purpose: Purpose) -> Caller {
        var caller = self
        caller.identities.append(Identity(purpose: purpose))
        return caller
    }
}

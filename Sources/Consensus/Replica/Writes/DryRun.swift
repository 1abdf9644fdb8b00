import Jute
package import ZnodeTree

/// Tries writes on a copy of a tree, with the code that an Aviary leader uses. So it finds each refusal
/// that depends only on the tree, and finds the same one on every member.
package struct DryRun {
    private var tree: DataTree
    private let caller: Caller
    private var preparer = RequestPreparer()
    /// Most changes have only one write, which then copies no page of the tree.
    private var unapplied: [TxnRecord] = []
    private var zxid: Zxid
    private var time: Int64 = 0

    private static let session = SessionID(rawValue: 1)
    /// For the author, an idempotency key and a fence. A dry run may lack those of its write.
    private static let spareBytes: Int = 512

    package init(on tree: DataTree, for caller: Caller, extraBytes: Int) {
        self.tree = tree
        self.caller = caller
        zxid = tree.lastApplied
        preparer.extraBytes = extraBytes
        prepare(.createSession(timeoutMs: 1))
    }

    /// False if `run` would refuse the write for its size.
    package static func fits(_ write: Write, in tree: DataTree, extraBytes: Int) -> Bool {
        var caller = Caller(identities: [.restorer])
        caller.mayWriteEntries = true
        do {
            _ = try compile(write, in: tree, for: caller, extraBytes: extraBytes)
        } catch {
            if case .tooLarge = error.reason { return false }
        }
        return true
    }

    /// Whether the write has a guard that a ZooKeeper leader cannot check.
    package static func needsAviaryLeader(_ write: Write, in tree: DataTree) -> Bool {
        do {
            _ = try RequestCompiler(
                tree: tree, leaderTakesGuards: false, for: Caller(identities: [.restorer])
            )
            .compile(write)
            return false
        } catch {
            return error.reason == .needsAviaryLeader
        }
    }

    /// Tries a write on the state that the earlier ones have left.
    package mutating func run(_ write: Write) throws(WriteOutcome.Refusal) {
        if unapplied.last?.header.type != .createSession { _ = finish() }
        let compiled = try Self.compile(
            write, in: tree, for: caller, extraBytes: preparer.extraBytes)
        let txn = prepare(compiled.operation)
        let parts = if case .multi(let parts) = txn { parts } else { [txn] }
        for case (let index, .error(let code)) in parts.enumerated() {
            if code == .marshallingError { throw .init(RequestSize(compiled.operation).refusal) }
            if code == .noSpace { throw .init(.noSpace) }
            let operation = compiled.operations.dropFirst(index).first ?? compiled.operation
            throw .init(
                write.reason(for: code, of: operation),
                operationIndex: compiled.indices?.firstIndex { $0 >= index })
        }
    }

    /// The state after the writes so far.
    package mutating func finish() -> DataTree {
        for record in exchange(&unapplied, with: []) { _ = tree.apply(record) {} }
        return tree
    }

    private static func compile(
        _ write: Write, in tree: DataTree, for caller: Caller, extraBytes: Int
    ) throws(WriteOutcome.Refusal) -> RequestCompiler.Compiled {
        let compiled = try RequestCompiler(
            tree: tree, leaderTakesGuards: true, leaderCopiesACLs: true, extraBytes: extraBytes,
            for: caller
        ).compile(write)
        let size = RequestSize(compiled.operation)
        guard size.fits(extraBytes: extraBytes - spareBytes) else { throw .init(size.refusal) }
        return compiled
    }

    @discardableResult
    private mutating func prepare(_ operation: Operation) -> Txn {
        // A minute passes, so that the slow work of one write does not throttle the next one.
        (zxid, time) = (zxid.next, time + 60_000)
        let input = RequestPreparer.Input(
            session: Self.session, cxid: 0, identities: caller.identities,
            operation: .success(operation))
        let record = preparer.prepare(input, zxid: zxid, time: time, tree: tree)
        unapplied.append(record)
        return record.txn
    }
}

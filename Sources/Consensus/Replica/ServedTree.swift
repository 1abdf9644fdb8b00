package import Jute
package import Synchronization
package import ZnodeTree

/// The committed state, read by many threads and written by one.
package final class ServedTree: Sendable {
    @usableFromInline let tree: Mutex<DataTree>
    /// The lineage that was last read, and the mzxid of its znode at that time.
    private let knownLineage = Mutex<(mzxid: Zxid, lineage: Lineage?)?>(nil)
    private let knownForgotten = Mutex(ForgottenValues())

    private let secretDeleted = Atomic(false)
    private let accessChanges = Atomic(0)
    private let knownNameInTags: Atomic<UInt32> = Atomic(0)
    private let seals = SubtreeSeals()

    package init(_ tree: DataTree) {
        self.tree = Mutex(tree)
        loadNameInTags(from: tree)
    }

    /// See `Lineage.nameInTags`. Most requests read it, without a lock.
    package var nameInTags: UInt32 { knownNameInTags.load(ordering: .acquiring) }

    private func loadNameInTags(from tree: borrowing DataTree) {
        knownNameInTags.store(Lineage(in: tree)?.nameInTags ?? 0, ordering: .releasing)
    }

    /// The name of the ensemble's history; nil if no Aviary node has taken part in the ensemble
    /// yet.
    ///
    /// Many requests need the lineage, and it changes very rarely. So it is read again only if its
    /// znode has changed.
    package var lineage: Lineage? {
        guard let mzxid = read({ $0.stat(of: SystemPath.lineage)?.mzxid }) else { return nil }
        return knownLineage.withLock { known in
            if let known, known.mzxid == mzxid { return known.lineage }
            let (stat, lineage) = read { ($0.stat(of: SystemPath.lineage), Lineage(in: $0)) }
            if let stat { known = (stat.mzxid, lineage) }
            return lineage
        }
    }

    /// Each read of events needs the marks, so they are read again only after a change.
    package var forgotten: ForgottenValues {
        let version = read { ForgottenValues.version(in: $0) }
        if version == .zero { return ForgottenValues() }
        return knownForgotten.withLock { known in
            if known.version != version { known = ForgottenValues(in: view()) }
            return known
        }
    }

    /// The keys that only members know: the current one, and perhaps the one that it has replaced.
    /// Empty if no Aviary node has taken part in the ensemble yet.
    package var secrets: [[UInt8]] {
        let data = read { ($0.data(of: SystemPath.secret) ?? nil) ?? [] }
        let length = ServedTree.secretBytes
        return stride(from: 0, to: data.count, by: length).map { Array(data[$0...].prefix(length)) }
    }

    /// Whether a transaction has deleted the secret since this state was loaded. Only a client of a
    /// ZooKeeper server can do this, and this client may have chosen the present secret.
    package var wasSecretDeleted: Bool {
        get { secretDeleted.load(ordering: .acquiring) }
        set { secretDeleted.store(newValue, ordering: .releasing) }
    }

    /// Grows whenever the access list may have changed. Each request reads it, without a lock.
    package var accessVersion: Int { accessChanges.load(ordering: .acquiring) }

    /// The length of one key.
    package static let secretBytes = 32

    /// Runs `body` under the lock. `body` must be short, and must not call other components.
    /// The exception is `ReplicaEnvironment.continueWork`, which does not use the tree.
    @inlinable
    package func read<Answer, Failure: Error>(
        _ body: (borrowing DataTree) throws(Failure) -> sending Answer
    ) throws(Failure) -> sending Answer {
        try tree.withLock { tree throws(Failure) in try body(tree) }
    }

    /// An exact copy of the current state. Only pages that change afterwards are really copied.
    package func view() -> DataTree {
        tree.withLock { $0 }
    }

    /// Like `view`, with a seal for a subtree. The caller must call `release` for it.
    package func view(sealing path: ZnodePath) -> (tree: DataTree, seal: SubtreeSeal) {
        tree.withLock { ($0, seals.seal(path)) }
    }

    /// The last applied transaction; nil if the seal is broken.
    package func zxid(ifIntact seal: SubtreeSeal) -> Zxid? {
        tree.withLock { seal.isIntact ? $0.lastApplied : nil }
    }

    package func release(_ seal: SubtreeSeal) { tree.withLock { _ in seals.breakSeal(seal) } }

    func apply(_ record: TxnRecord, afterStep: () -> Void) -> TxnResult {
        tree.withLock { tree in
            let result = tree.apply(record, afterStep: afterStep)
            seals.breakSeals(around: result.changes)
            if result.hasChanged(SystemPath.access) { accessChanges.add(1, ordering: .releasing) }
            if result.hasChanged(SystemPath.lineage) { loadNameInTags(from: tree) }
            return result
        }
    }

    /// A change without a transaction.
    func write<Answer>(_ body: (inout DataTree) -> sending Answer) -> sending Answer {
        tree.withLock { tree in
            seals.breakAll()
            accessChanges.add(1, ordering: .releasing)
            defer { loadNameInTags(from: tree) }
            return body(&tree)
        }
    }
}

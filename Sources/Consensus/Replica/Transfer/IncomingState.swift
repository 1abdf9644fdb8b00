import Jute
import Zab
import ZnodeTree

/// A leader's whole state, from its first byte until clients can read it or it is discarded.
struct IncomingState {
    /// Whether the state is exact, not fuzzy. Only an Aviary leader sends exact states.
    let isExact: Bool
    private let zxid: Zxid
    /// The digest that an Aviary leader has sent with its state.
    private let digest: UInt64?
    /// Reads the bytes as they arrive; nil after the last one, and after an error.
    private var loader: SnapshotLoader?
    /// The complete state. Later transactions are applied to it.
    private(set) var staged: DataTree?
    private(set) var receivedBytes = 0

    init(_ zxid: Zxid, isExact: Bool, digest: UInt64?, options: DataTree.Options) {
        self.zxid = zxid
        self.isExact = isExact
        self.digest = digest
        loader = SnapshotLoader(options: options)
    }

    var exactDigest: UInt64? { isExact ? staged?.digest : nil }

    /// - Returns: The bytes that belong to the state, and after its end the number of the others.
    ///   Nil if no bytes are expected.
    mutating func consume(_ chunk: [UInt8]) throws -> (own: [UInt8], unused: Int?)? {
        guard var loader = loader.take() else { return nil }
        let unused: Int? =
            if case .complete(let count) = try loader.consume(chunk) { count } else { nil }
        self.loader = consume loader
        let own = unused.map { Array(chunk.dropLast($0)) } ?? chunk
        receivedBytes += own.count
        return (own, unused)
    }

    /// Called after the last byte.
    ///
    /// - Returns: What to tell the protocol; nil for nothing.
    mutating func finish(replacing served: ServedTree, _ consensus: SharedPeer) throws -> Input? {
        guard let state = try loader.take()?.finish(lastApplied: zxid) else { return nil }
        assert(staged == nil, "a state is finished once")
        // If a bit of the state has flipped in the leader's memory or in the network, this node
        // must not take over the wrong state. This node waits until the leader closes the
        // connection, and only then tries again. Without this pause, the leader would send its
        // state all the time.
        if let digest, state.digest != digest { return nil }
        if let own = served.lineage, !own.mayInclude(state), !predatesEnsembleName(state, served) {
            return .hold(.otherEnsemble(Lineage(in: state)?.ensemble))
        }
        staged = state
        if let members = Membership(in: state) {
            isExact
                ? consensus.peer.recordMembership(committed: members)
                : consensus.peer.recordMembership(announced: members)
        }
        return .snapshotReceived
    }

    /// - Returns: False if the state is not complete, so that the served tree needs the transaction.
    mutating func apply(_ record: TxnRecord) -> Bool { staged?.apply(record) != nil }

    /// Whether a leader's state is from the time before the ensemble got its name. A new leader may
    /// not know yet whether its last transactions are committed. It sends them after its state, and
    /// one of them may contain the name.
    private func predatesEnsembleName(_ state: DataTree, _ served: ServedTree) -> Bool {
        guard state.find(SystemPath.lineage) == nil else { return false }
        return served.read { $0.stat(of: SystemPath.lineage).map { state.lastApplied < $0.czxid } }
            ?? false
    }
}

import Jute
import Zab
import ZnodeTree

/// The protocol, which the parts of a replica share. A step only queues effects, and the replica
/// performs them. So no part is called again while it talks to the protocol.
final class SharedPeer {
    var peer: Peer
    private(set) var proposed = 0
    private(set) var forwarded = 0

    init(_ peer: Peer) { self.peer = peer }

    /// Asks the protocol a question. Before a plain call such as `peer.nextDeadline`, Swift copies
    /// all of `peer`, which is too slow for every request. `inout` only avoids this copy, so
    /// `question` must change nothing.
    func withPeer<Answer>(_ question: (inout Peer) -> Answer) -> Answer { question(&peer) }

    func propose(_ proposal: Proposal, now: Milliseconds) {
        proposed += 1
        peer.step(.propose(proposal), now: now)
    }

    /// - Returns: False if there is no leader that takes the request.
    func forward(_ request: ForwardedRequest, of identities: [Identity]) -> Bool {
        guard peer.forward(request, identities: identities) else { return false }
        forwarded += 1
        return true
    }

    /// Tells the protocol the name of the ensemble, from the served tree.
    func loadLineage(from served: ServedTree) {
        if let lineage = served.lineage { setLineage(lineage, isCommitted: true) }
    }

    private func setLineage(_ lineage: Lineage, isCommitted: Bool) {
        peer.setEnsembleName(
            lineage.ensemble, replacing: lineage.replaced,
            restoredAt: lineage.discarded.last?.base, isCommitted: isCommitted)
    }

    /// Looks for the name of the ensemble in the transactions that are logged but not applied. Does
    /// nothing if the served tree already has the name. At the first start with a log of ZooKeeper,
    /// no transaction after the snapshot is applied, because the node does not know which of them
    /// are committed.
    func loadLoggedLineage(from served: ServedTree) {
        guard served.lineage == nil, peer.state.log.hasUncommitted else { return }
        var tree = served.view()
        do throws(JuteError) {
            for proposal in peer.state.log.tail {
                _ = tree.apply(try TxnRecord(payload: proposal.payload))
            }
        } catch {
            // One transaction cannot be read. This node can never apply it or a later one, so only
            // the earlier ones count.
        }
        guard let lineage = Lineage(in: tree), let stat = tree.stat(of: SystemPath.lineage) else {
            return
        }
        setLineage(lineage, isCommitted: stat.mzxid <= peer.state.log.knownCommitted)
    }

    /// Writes the members that this server knows into `/zookeeper/config`, unless a transaction has
    /// written the same or newer ones there.
    func setConfig(in tree: inout DataTree, time: Int64) {
        let version = peer.state.memberships?.committed.version ?? .zero
        if version > .zero, Membership(in: tree)?.version ?? .zero >= version { return }
        tree.setConfig(
            text: peer.state.ensemble.configText, mzxid: version, mtime: time)
    }
}

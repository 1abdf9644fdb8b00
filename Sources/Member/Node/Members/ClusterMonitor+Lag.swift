import Jute
package import Monitoring
import NodeCore
import PeerTransport
import Replica
import Synchronization
import Zab
import ZnodeTree

extension ClusterMonitor {
    /// The result of the last `updateHealth`.
    package var replication: ReplicationLag { replicationLag.withLock { $0 } }

    /// Compares this node's progress with the members' reports, and logs a change of the verdict.
    func updateLag(_ status: NodeStatus, reports: [PeerID: DatedReport]) {
        let ensemble = node.served.lineage?.name
        // A report without a proof could be forged, to take this node out of a balancer.
        let others = reports.filter { _, dated in
            dated.poll.isProven && !dated.poll.isRefused && dated.report.isSynchronized
                && dated.report.ensemble == ensemble
        }.mapValues { ReplicationLag.Progress(applied: $0.report.zxid, reportedAt: $0.receivedAt) }
        var applied = node.served.read { $0.lastApplied }
        var leader: PeerID?
        if status.isSynchronized {
            applied = max(applied, Zxid(epoch: status.currentEpoch, counter: 0))
            leader = status.role == .leading ? nil : status.protocolStatus.leader
        }
        let (wasLeftBehind, isLeftBehind) = replicationLag.withLock { replication in
            let before = replication.isLeftBehind
            replication.update(
                applied: applied, leader: leader, others: others, quorum: status.quorum, now: .now)
            return (before, replication.isLeftBehind)
        }
        if isLeftBehind, !wasLeftBehind, status.isSynchronized {
            node.recovery.warn("this node is behind the quorum: /readyz fails until it catches up")
        }
    }
}

package import Jute
import Monitoring
import Node
import NodeCore

// For changes that every member must have applied, such as a revocation.

extension ClusterMonitor {
    /// The members that have not reported in time that they have applied a transaction. Reports come
    /// every second.
    package func awaitUnconfirmedMembers(_ zxid: Zxid, _ call: Call) async -> [PeerID] {
        let deadline = ContinuousClock.now + min(.seconds(3), call.timeLeft)
        while true {
            let reports = datedReports
            let open = call.context.node.status.otherMembers.filter { id in
                reports[id].map {
                    !$0.isReachable || !$0.report.isSynchronized || $0.report.zxid < zxid
                } ?? true
            }
            if open.isEmpty || .now > deadline { return open }
            do { try await Task.sleep(for: .milliseconds(50)) } catch { return open }
        }
    }
}

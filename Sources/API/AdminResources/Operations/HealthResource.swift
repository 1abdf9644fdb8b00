package import APITypes
import Basics
import Monitoring
import Node
import NodeCore
package import Pipeline
import Routes
import Zab

/// `/livez` and `/readyz`.
package struct HealthResource: Sendable {
    let node: any NodeInterface
    let members: ClusterMonitor

    /// `GET /livez`: succeeds if the process answers HTTP requests. The state of the ensemble does
    /// not matter.
    package func live(_ call: Call) throws(Problem) -> Reply {
        let isVerbose = try call.query.flag("verbose")
        return .now(
            call.text(zxid: node.servedZxid, isVerbose ? formatChecks([("http", true)]) : "ok\n"))
    }

    /// `GET /readyz`: succeeds if the node is synchronized with the leader, and the quorum has not gone
    /// on without it.
    package func ready(_ call: Call) throws(Problem) -> Reply {
        let status = node.status
        let replication = members.replication
        guard try call.query.flag("verbose") else {
            guard status.isSynchronized else {
                let phase = status.protocolStatus.phase.rawValue
                let state =
                    status.role == .looking ? "electing" : "\(status.role.rawValue), in \(phase)"
                throw Problem(.electing, "The node is not ready: \(state).")
            }
            guard !replication.isLeftBehind else {
                let lag = replication.lag.milliseconds
                throw Problem(.nodeBehind, "The node is not ready: \(lag) ms behind the quorum.")
            }
            return .now(call.text(zxid: node.servedZxid, "ok\n"))
        }
        let body = formatChecks([
            ("leader", status.protocolStatus.leader != nil),
            ("synchronized", status.isSynchronized),
            ("serving", status.hasServed),
            ("current", !replication.isLeftBehind),
        ])
        let isReady = replication.isReady(isSynchronized: status.isSynchronized)
        return .now(call.text(status: isReady ? 200 : 503, zxid: node.servedZxid, body))
    }

    private func formatChecks(_ results: [(name: String, holds: Bool)]) -> String {
        results.map { "[\($0.holds ? "+" : "-")] \($0.name)\n" }.joined()
    }
}

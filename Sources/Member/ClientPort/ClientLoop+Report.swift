import ClientProtocol
import Jute
import Node

extension ClientLoop {
    func report(with details: ClientPortReport.Details) -> ClientPortReport {
        var report = ClientPortReport()
        let counts = service.statistics
        (report.connectionCount, report.watchCount) = (service.connectionCount, service.watchCount)
        (report.received, report.sent) = (counts.received, counts.sent)
        report.failedAuthentications = service.failedAuthentications
        report.latencyMs = (
            Int(counts.replies), Double(counts.totalMs), Int(counts.shortestMs),
            Int(counts.longestMs)
        )
        switch details {
        case .none:
            break
        case .connections:
            report.connections = service.allConnections.map(describe)
        case .watches(let others):
            let summary = service.watchSummary
            let shared = summary.paths == 0 ? 0 : others.count(where: service.isWatched)
            report.watches = (summary.connections, summary.paths - shared, summary.watches)
        }
        return report
    }

    private func describe(_ connection: ClientConnection) -> ClientPortReport.Connection {
        let counts = connection.statistics
        return .init(
            address: connection.address, isSecure: isOnSecurePort(connection),
            numbers: [
                "outstanding_requests": Int64(connection.outstandingRequests),
                "packets_received": Int64(counts.received), "packets_sent": Int64(counts.sent),
                "session_id": connection.session.rawValue,
                "session_timeout": Int64(connection.timeoutMs),
                "established": Node.wallClock - (thread.now - connection.connectedAt),
                "last_zxid": connection.lastReply?.zxid.rawValue ?? -1,
                "last_latency": counts.latestMs, "min_latency": counts.shortestMs,
                "avg_latency": Int64(counts.averageMs), "max_latency": counts.longestMs,
            ])
    }
}

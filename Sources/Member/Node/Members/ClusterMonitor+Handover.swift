package import History
package import Jute
package import Monitoring
import NodeCore
import Synchronization
package import Zab

// A member that this node replaces may have the only copy of some history.

extension ClusterMonitor {
    package var historyReport: HistoryReport {
        let fetch = historyFetcher.status
        var report = HistoryReport(
            floor: node.history.floor,
            fetch: fetch.progress.map { HistoryReport.Fetch(source: $0.source, bytes: $0.bytes) },
            awaited: awaitedMember.withLock { $0 },
            shortfall: fetch.shortfall(now: node.history.now))
        report.isIncomplete = node.history.hasHole
        return report
    }

    /// What this node knows about the history of the members that it replaces, and of all others.
    package func handoverSituation(replacing replaced: [PeerID], among members: Membership)
        -> HistoryHandover.Situation
    {
        let reports = datedReports
        let staying = reports.filter { id, dated in
            members[id] != nil && !replaced.contains(id) && dated.isFresh && dated.isReachable
        }.values.map(\.report)
        func knowledge(of id: PeerID) -> HistoryHandover.Replaced {
            if let floor = reports[id]?.report.historyFloor { return .reported(floor: floor) }
            // This node has just started, so the others know better whether the member runs.
            let opinions = staying.compactMap { $0.peers[id] }
            let hasFailed =
                !opinions.isEmpty && opinions.allSatisfy { !$0.isUp && $0.failure != nil }
            return hasFailed ? .failed : .unheard
        }
        return HistoryHandover.Situation(
            replaced: replaced.map(knowledge),
            stayingFloors: staying.compactMap(\.historyFloor) + [node.history.floor],
            wantsHistory: node.history.hasHole,
            fetchedBytes: historyFetcher.status.totalBytes)
    }

    /// Reports which replaced member stays for its history; nil if none does.
    package func reportAwaited(_ member: PeerID?) { awaitedMember.withLock { $0 = member } }

    /// Reports that a replaced member was removed before its history had arrived.
    package func reportStalledHandover() { historyFetcher.noteLostSource() }
}

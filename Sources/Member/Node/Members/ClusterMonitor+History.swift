import History
package import Jute
import Monitoring
import NodeCore
import PeerTransport
import Synchronization

// When a node receives a leader's whole state, its history gets a hole: the transactions that led
// to this state are missing. Members that have applied these transactions one by one have the
// missing part.

extension ClusterMonitor {
    func expireHistory() async {
        await awaitCompletion(orIfDropped: ()) { done in
            node.history.expire(now: .milliseconds(Node.wallClock)) { done(()) }
        }
    }

    /// Called every second.
    func backfillHistory() async {
        guard node.roleSummary.hasServed, node.history.hasHole else { return }
        await historyFetcher.tick(historySources)
    }

    /// Whether the history after a zxid is missing on this node, and another member could still
    /// have it.
    package func mayBackfill(historyAfter zxid: Zxid) -> Bool {
        zxid < node.history.floor && otherMemberMayHave(historyAfter: zxid)
    }

    /// Whether this node is getting the history before its floor from other members.
    package var isFetchingHistory: Bool {
        guard node.history.hasHole, case let floor = node.history.floor, floor > .zero else {
            return false
        }
        return otherMemberMayHave(historyAfter: floor.previous)
    }

    /// Where this node's history will begin when it has fetched what it lacks. Nil while no member that
    /// may have more can be asked.
    package var floorAfterFetching: Zxid? {
        let floor = node.history.floor
        guard isFetchingHistory else { return floor }
        return historySources.map(\.member).filter { $0.floor < floor && floor <= $0.last }.map(
            \.floor
        ).min()
    }

    /// The URL of a member that has the whole history after `zxid`.
    package func memberWithHistoryBack(to zxid: Zxid) -> String? {
        historySources.first { $0.member.floor <= zxid && zxid <= $0.member.last }?.url
    }

    /// Whether another member could have the history after a zxid. True if a member has reported
    /// within the last minute that it has this history. Also true in the first minute after this
    /// node's start, until all members have answered.
    package func otherMemberMayHave(historyAfter zxid: Zxid) -> Bool {
        let reports = poller.reports
        let recently = ContinuousClock.now - ClusterMonitor.maxSilence
        return node.status.otherMembers.contains { member in
            guard let report = reports[member], let receivedAt = report.receivedAt else {
                return startedAt > recently
            }
            guard receivedAt > recently,
                let told = parsedReport(report, of: member),
                let floor = told.historyFloor
            else { return false }
            return floor <= zxid && zxid <= told.zxid
        }
    }

    /// If a member's last answer is older than this, the node does not expect history from it.
    private static let maxSilence = Duration.seconds(60)

    /// The members that can be reached.
    private var historySources: [(member: HistoryFetch.Source, url: String)] {
        let addresses = self.addresses
        return datedReports.sorted { $0.key < $1.key }.compactMap { id, dated in
            guard dated.poll.isReachable, let address = addresses[id],
                let floor = dated.report.historyFloor
            else { return nil }
            return (HistoryFetch.Source(id: id, floor: floor, last: dated.report.zxid), address)
        }
    }
}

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
    /// A member that may have missing history.
    private struct Source {
        var id: PeerID
        var url: String
        /// Where its history begins.
        var floor: Zxid
    }

    /// The largest answer in bytes. A member ends a piece after 1 MiB, but the last record of the
    /// piece can be much longer.
    private static let maxPieceBytes = 300 << 20
    /// After a failure, `backfillHistory` usually does nothing for at most this many calls.
    private static let maxPause = 60

    func expireHistory() async {
        await awaitCompletion(orIfDropped: ()) { done in
            node.history.expire(now: .milliseconds(Node.wallClock)) { done(()) }
        }
    }

    /// Fetches missing history from the member whose history begins earliest. This function is
    /// called every second. After a failure, it pauses for some calls. Each further failure doubles
    /// the pause.
    func backfillHistory() async {
        guard node.roleSummary.hasServed, let hole = node.history.hole,
            let source = historySources(through: hole.through).min(by: { $0.floor < $1.floor }),
            source.floor < hole.through
        else { return }
        let isDue = historyPause.withLock { pause in
            pause.left -= 1
            return pause.left < 0
        }
        guard isDue else { return }
        historyFetch.withLock { $0.begin(from: source.id) }
        let hasFailed = await !backfill(hole, from: source)
        let lacksSpace = node.history.lacksSpace
        historyFetch.withLock { status in
            status.end()
            if lacksSpace || !hasFailed { status.record(lacksSpace ? .noRoom : nil, now: .now) }
        }
        historyPause.withLock { pause in
            pause.length = hasFailed ? min(ClusterMonitor.maxPause, max(1, 2 * pause.length)) : 0
            // A piece did not fit, even without the older ones. Each attempt may transfer nearly all
            // of the history before it fails, so the next attempt waits for an hour.
            if hasFailed, lacksSpace { pause.length = 3_600 }
            pause.left = pause.length
        }
    }

    /// Fetches missing history from one member.
    ///
    /// - Returns: False after a failure, so that the next attempt is delayed.
    private func backfill(
        _ hole: ChangeHistory.Hole, from source: Source
    ) async -> Bool {
        // The other member can confirm the last transaction before the hole only if its own history
        // contains this transaction.
        let isConfirmed = hole.lastBefore.map { source.floor < $0.zxid } ?? true
        if let last = hole.lastBefore?.zxid, isConfirmed {
            let place = HistoryPosition(zxid: last.previous)
            guard let piece = await fetchHistoryPiece(after: place, through: last, from: source),
                let isSame = node.history.confirm(hole, with: piece)
            else { return false }
            // The history files from before the hole belonged to another history, so they were
            // removed. The next attempt fetches all of the missing history.
            if !isSame { return true }
        }
        var place = HistoryPosition(zxid: max(source.floor, hole.after ?? source.floor))
        while place.zxid < hole.through, !Task.isCancelled {
            guard
                let piece = await fetchHistoryPiece(
                    after: place, through: hole.through, from: source),
                let end = node.history.fill(hole, with: piece, after: place)
            else { break }
            place = end
            historyFetch.withLock { $0.advance(by: piece.count) }
        }
        return node.history.finishFilling(hole, isComplete: place.zxid == hole.through)
            && isConfirmed
    }

    private func fetchHistoryPiece(
        after place: HistoryPosition, through: Zxid, from source: Source
    ) async -> [UInt8]? {
        let rest = place.remaining == 0 ? "" : "&remaining=\(place.remaining)"
        var request = PeerRequest("/v1/peer/history?after=\(place.zxid)&through=\(through)\(rest)")
        request.timeout = .seconds(30)
        request.maxBodyBytes = ClusterMonitor.maxPieceBytes
        guard case .body(let piece) = await client.ask(request, of: source.id, at: source.url)
        else { return nil }
        return piece
    }

    /// Whether the history after a zxid is missing on this node, and another member could still
    /// have it.
    package func mayBackfill(historyAfter zxid: Zxid) -> Bool {
        zxid < node.history.floor && otherMemberMayHave(historyAfter: zxid)
    }

    /// The URL of a member that has the whole history after `zxid`.
    package func memberWithHistoryBack(to zxid: Zxid) -> String? {
        historySources(through: zxid).first { $0.floor <= zxid }?.url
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

    /// The members that have applied `zxid`.
    private func historySources(through zxid: Zxid) -> [Source] {
        let addresses = self.addresses
        return datedReports.sorted { $0.key < $1.key }.compactMap { id, dated in
            guard dated.poll.isReachable, let address = addresses[id],
                let floor = dated.report.historyFloor, dated.report.zxid >= zxid
            else { return nil }
            return Source(id: id, url: address, floor: floor)
        }
    }
}

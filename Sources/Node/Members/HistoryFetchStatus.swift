import Jute
import Monitoring

/// How far this node has come with fetching its missing history.
struct HistoryFetchStatus: Sendable {
    /// How long a shortfall is reported. Nothing can mend it, so its notice must end by itself.
    private static let shortfallTime: Duration = .seconds(3_600)

    private var fetch: HistoryReport.Fetch?
    private var shortfall: (kind: HistoryReport.Shortfall, at: ContinuousClock.Instant)?
    /// The bytes of all attempts since the node's start.
    private(set) var totalBytes: Int = 0
    /// The replaced member that stays until this node has its history.
    var awaited: PeerID?

    mutating func begin(from source: PeerID) { fetch = HistoryReport.Fetch(source: source) }

    mutating func advance(by bytes: Int) {
        fetch?.bytes += bytes
        totalBytes += bytes
    }

    mutating func end() { fetch = nil }

    /// Nil ends the report of an earlier shortfall.
    mutating func record(_ kind: HistoryReport.Shortfall?, now: ContinuousClock.Instant) {
        shortfall = kind.map { ($0, now) }
    }

    func report(floor: Zxid, now: ContinuousClock.Instant) -> HistoryReport {
        HistoryReport(
            floor: floor, fetch: fetch, awaited: awaited,
            shortfall: shortfall.flatMap { now - $0.at < Self.shortfallTime ? $0.kind : nil })
    }
}

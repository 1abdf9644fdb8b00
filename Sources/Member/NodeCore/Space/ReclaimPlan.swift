/// Decides which of a node's own files give way to its backups: first spare snapshots and old logs,
/// then the older history. Nothing goes while the backups lack no space.
struct ReclaimPlan: Equatable {
    /// What the node could remove from the disk of the backups.
    struct Stock {
        /// All snapshots but `keptSnapshots`, and the logs that only they need.
        var oldFileBytes: Int = 0
        /// The log after the newest snapshot, if `isWorthSnapshot`.
        var longLogBytes: Int = 0
        /// The history beyond `keptHistoryBytes`.
        var historyBytes: Int = 0
    }

    static let keptSnapshots: Int = 2
    /// So much history stays, so that a recent wrong change can be rolled back.
    static let keptHistoryBytes: Int = 128 << 20

    var purges: Bool = false
    /// Whether to write a snapshot, so that a later purge can remove more of the log.
    var takesSnapshot: Bool = false
    /// How much of the oldest history goes.
    var historyBytes: Int = 0
    /// What remains of the stock.
    var reclaimableBytes: Int = 0

    /// Whether the log after the newest snapshot is long enough to justify another one.
    static func isWorthSnapshot(logBytes: Int, snapshotBytes: Int) -> Bool {
        logBytes > max(snapshotBytes / 2, 32 << 20)
    }
}

extension ReclaimPlan {
    init(missingBytes: Int, from stock: Stock) {
        purges = missingBytes > 0 && stock.oldFileBytes > 0
        let rest = max(0, missingBytes - stock.oldFileBytes)
        takesSnapshot = rest > 0 && stock.longLogBytes > 0
        // The history does not wait for that snapshot, because the backups would go meanwhile.
        historyBytes = min(rest, stock.historyBytes)
        reclaimableBytes =
            (purges ? 0 : stock.oldFileBytes) + stock.longLogBytes + stock.historyBytes
            - historyBytes
    }
}

/// Decides when the next snapshot is due, from the amount of log after the last snapshot.
///
/// As in ZooKeeper, there is a limit for transactions and one for bytes. For each snapshot, both
/// limits are chosen at random, between half of the configured limit and the full limit. All nodes
/// of an ensemble count the same transactions. So with fixed limits, they would write their
/// snapshots at the same moment (`SyncRequestProcessor.shouldSnapshot`).
///
/// In ZooKeeper, the default limit for transactions is fixed. Here it grows with the tree: it is
/// half the number of znodes. So the log that a node reads at its start does not become larger than
/// the snapshot. And a snapshot of n znodes is written only after at least n/4 transactions, so
/// snapshots write at most four znodes for each transaction.
package struct SnapshotSchedule: Sendable {
    package struct Limits: Sendable {
        /// The largest number of transactions after a snapshot (`snapCount`). Nil means half the
        /// number of znodes, but at least `minTransactions`.
        package var transactions: Int?
        /// The largest size of the transactions after a snapshot, in bytes, without the framing of
        /// the log (`snapSizeLimitInKb`). Nil means no limit.
        package var bytes: Int?

        /// ZooKeeper's limit.
        package static let minTransactions = 100_000
    }

    /// What has been logged and applied since a snapshot.
    package struct Amount: Equatable, Sendable {
        package var transactions = 0
        package var bytes = 0

        package init() {}

        package mutating func add(_ payload: [UInt8]) {
            transactions += 1
            bytes += payload.count
        }
    }

    private let limits: Limits
    private(set) var since: Amount
    private var due = Amount()
    /// Whether a snapshot was requested, and has not begun yet.
    package private(set) var isDemanded = false

    /// Creates the schedule of a node that starts.
    ///
    /// - Parameters:
    ///   - limits: The limits from the configuration.
    ///   - since: The part of the log that was applied after the last snapshot. This part counts
    ///     toward the limits for the next snapshot. So a node that restarts often still writes
    ///     snapshots.
    package init(_ limits: Limits, since: Amount = Amount()) {
        self.limits = limits
        self.since = since
    }

    package var isDue: Bool {
        isDemanded || since.transactions >= due.transactions || since.bytes >= due.bytes
    }

    package mutating func applied(_ payload: [UInt8]) {
        since.add(payload)
    }

    package mutating func requestSnapshot() {
        isDemanded = true
    }

    /// Called when a snapshot is being written. Begins to count from 0 again.
    package mutating func restart(znodes: Int, using random: inout some RandomNumberGenerator) {
        since = Amount()
        isDemanded = false
        randomizeThresholds(znodes: znodes, using: &random)
    }

    /// Chooses at random when the next snapshot is due, for a tree with this many znodes.
    package mutating func randomizeThresholds(
        znodes: Int, using random: inout some RandomNumberGenerator
    ) {
        let transactions =
            limits.transactions ?? max(Limits.minTransactions, znodes / 2)
        due.transactions = Self.randomThreshold(transactions, using: &random)
        due.bytes = limits.bytes.map { Self.randomThreshold($0, using: &random) } ?? .max
    }

    private static func randomThreshold(
        _ limit: Int, using random: inout some RandomNumberGenerator
    ) -> Int {
        let half = max(1, limit / 2)
        return half + Int.random(in: 0..<half, using: &random)
    }
}

package import Jute

/// How many snapshots and how much history to keep.
package struct RetentionPolicy: Equatable, Sendable {
    /// The setting `autopurge.snapRetainCount`: how many snapshots to keep. Values below 3 count as
    /// 3.
    package var snapshots = 3
    /// The setting `autopurge.purgeInterval`: the shortest time between two purges; nil for no
    /// purges.
    package var interval: Duration? = .zero
    /// Logs and snapshots that are older than this can be removed.
    package var historyTime: Duration = .seconds(7 * 24 * 3600)
    /// The setting `history.retention.time`. Without it, only size ends the history.
    package var statedHistoryTime: Duration? {
        didSet { historyTime = statedHistoryTime ?? historyTime }
    }
    /// The setting `history.retention.bytes`: if all files together are larger than this, the
    /// oldest ones can be removed.
    package var historyBytes = 4 << 30

    /// At least this many snapshots are kept, even if `snapshots` is lower.
    fileprivate var minSnapshots = 3

    package init() {}

    /// The policy when the disk is nearly full.
    ///
    /// - Parameter snapshots: How many snapshots to keep. Two are safer than one, because the
    ///   newest snapshot may get damaged.
    /// - Returns: A policy that keeps these snapshots, and the logs after the oldest of them.
    package func forLowSpace(keeping snapshots: Int) -> RetentionPolicy {
        var policy = self
        policy.historyTime = .zero
        policy.snapshots = snapshots
        policy.minSnapshots = snapshots
        return policy
    }

    var retainedSnapshots: Int { max(minSnapshots, snapshots) }
}

/// Decides which old logs and snapshots can be removed.
package struct PurgePlanner: Sendable {
    package enum Kind: Sendable {
        case log
        case snapshot
    }

    package struct File: Equatable, Sendable {
        package var kind: Kind
        package var zxid: Zxid
        package var fileName: String
        /// For a log, this includes its sidecar, which can be a third of all bytes.
        package var sizeBytes: Int
        /// When the file was last written, as time since 1970.
        package var modified: Duration
    }

    /// The files that can be removed, the oldest first.
    ///
    /// The result never contains a file that is needed to start from one of the snapshots that the
    /// policy keeps. Any other file can be removed if it is older than `historyTime`, or if this
    /// file and all newer files together are larger than `historyBytes`.
    ///
    /// - Parameters:
    ///   - files: Snapshots that look complete, and all logs.
    ///   - policy: How much to keep.
    ///   - awaited: Logs with transactions after this zxid are kept too, because these transactions
    ///     are being sent to other members.
    ///   - now: Time since 1970.
    /// - Returns: The files. Empty if there are fewer snapshots than the policy keeps.
    package static func plan(
        _ files: [File], policy: RetentionPolicy, awaited: Zxid? = nil, now: Duration
    ) -> [File] {
        let retained = retainedSnapshots(files, policy: policy)
        guard retained.count == policy.retainedSnapshots, let oldest = retained.last else {
            return []
        }
        // If a snapshot and a log have the same zxid, the log counts as newer, because it has later
        // transactions.
        let newestFirst = files.sorted {
            ($0.zxid, $0.kind == .log ? 1 : 0) > ($1.zxid, $1.kind == .log ? 1 : 0)
        }
        var bytes = 0
        let firstExpired =
            newestFirst.firstIndex { file in
                bytes += file.sizeBytes
                return now - file.modified > policy.historyTime || bytes > policy.historyBytes
            } ?? newestFirst.endIndex
        let expired = newestFirst[firstExpired...]
        let goingSnapshots = expired.filter { $0.kind == .snapshot && $0.zxid < oldest.zxid }
        let first =
            files.filter { $0.kind == .snapshot && !goingSnapshots.contains($0) }
            .map(\.zxid).min() ?? oldest.zxid
        // The first record that is still needed: for a start from the oldest remaining snapshot, or
        // because it is being sent to another member.
        let firstRecord = min(first, awaited ?? first).next
        let firstLog =
            files.filter { $0.kind == .log && $0.zxid <= firstRecord }.map(\.zxid).max()
        return expired.reversed().filter { file in
            switch file.kind {
            case .snapshot: file.zxid < first
            case .log: file.zxid < firstLog ?? firstRecord
            }
        }
    }

    /// The snapshots that are kept regardless of their age, the newest first.
    package static func retainedSnapshots(
        _ files: [File], policy: RetentionPolicy
    ) -> ArraySlice<File> {
        files.filter { $0.kind == .snapshot }.sorted { $0.zxid > $1.zxid }
            .prefix(policy.retainedSnapshots)
    }
}

/// The space on a disk that holds both the backups and the node's data. In all functions, `sizes`
/// are those of the present backups, the newest first.
package struct BackupSpace: Equatable, Sendable {
    let freeBytes: Int
    /// How much must stay free, so that the node accepts writes.
    private let marginBytes: Int

    /// So many backups stay even on a full disk.
    private static let minBackups: Int = 2

    package init(freeBytes: Int, marginBytes: Int) {
        self.freeBytes = freeBytes
        self.marginBytes = marginBytes
    }

    /// How much free space to ask the node for; nil if the disk has space for all `keep` backups.
    /// The node's old files give way one margin earlier than a backup, because the log grows while
    /// they are being removed.
    func wantedFreeBytes(for sizes: [Int], keep: Int) -> Int? {
        guard let newest = sizes.first else { return nil }
        let wanted = 2 * marginBytes + 2 * newest
        return freeBytes < wanted || capacity(for: sizes) < keep ? wanted : nil
    }

    /// Whether the disk fills so fast that the next look must not wait for its usual time.
    func hasShrunk(to laterFreeBytes: Int) -> Bool { freeBytes - laterFreeBytes > marginBytes / 8 }

    /// How many backups the disk can hold, if the node removes `reclaimableBytes` of its own files.
    /// Space remains for the next snapshot and its copy, which exist before old files are removed.
    func capacity(for sizes: [Int], reclaimableBytes: Int = 0) -> Int {
        guard let newest = sizes.first else { return .max }
        var rest = freeBytes + reclaimableBytes - marginBytes + sizes.reduce(0, +) - 2 * newest
        for (count, size) in sizes.enumerated() {
            rest -= size
            if rest < 0 { return count }
        }
        return sizes.count + rest / max(1, newest)
    }

    /// How many of the present backups stay. Only space that is really free counts, so writes never
    /// depend on files that are yet to be removed.
    ///
    /// - Parameters:
    ///   - sizes: Those of the present backups.
    ///   - isNodeBusy: Whether the node could not remove its old files yet, usually because it is
    ///     writing a snapshot. The space for that snapshot may then be in use; only the margin
    ///     counts.
    /// - Returns: At most the number of `sizes`.
    func retainedCount(of sizes: [Int], isNodeBusy: Bool) -> Int {
        let inUse = isNodeBusy ? 2 * (sizes.first ?? 0) : 0
        let fitting = capacity(for: sizes, reclaimableBytes: inUse)
        return min(sizes.count, max(fitting, Self.minBackups))
    }
}

/// What a node has done when its backups needed space.
package struct ReclaimResult: Equatable, Sendable {
    package var hasRemovedFiles: Bool = false
    /// How much more of its own files the node would remove.
    package var reclaimableBytes: Int = 0

    package init() {}
}

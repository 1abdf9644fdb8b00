import Synchronization

/// Tells whether the disks of log and snapshots have enough space for data to grow.
///
/// It reports a lack of space early, before the disk is completely full. So two kinds of writes
/// still succeed without the reserve: writes that are in progress, and writes that make the data
/// smaller.
package final class DiskSpaceTracker: Sendable {
    /// The last one is in the folder of the log.
    package let reserves: [DiskReserve]
    private let disk: any Disk
    private let low = Atomic(false)
    /// What the log's reserve needs for deletes; nil until the tree is known.
    private let deleteBytes = Mutex<Int?>(nil)
    /// See `keepFree`.
    private let keptFree = Atomic(0)
    /// If a snapshot is missing: how much free space its disk needs before the node tries one.
    private let wantedForSnapshot = Mutex<Int?>(nil)

    init(_ reserves: [DiskReserve], on disk: any Disk) {
        self.reserves = reserves
        self.disk = disk
    }

    /// Whether the last `update` found too little space, or a part of a reserve is used now.
    package var isLow: Bool {
        low.load(ordering: .acquiring) || !reserves.allSatisfy { $0.isWhole }
    }

    /// Makes the log's reserve large enough for recursive deletes, from the next `update` on. A delete
    /// writes the znode's path to the log. The reserve gets twice as much, in whole MiB, for the rest
    /// of these records and for the znodes that are created before the next `update`.
    ///
    /// - Parameter pathBytes: `DataTree.pathBytes`.
    package func reserve(forDeleting pathBytes: Int) {
        deleteBytes.withLock { $0 = ((2 * pathBytes) >> 20) << 20 }
    }

    /// From the next `update` on, this much of the snapshots' disk does not count as free space.
    package func keepFree(forSnapshot bytes: Int) { keptFree.store(bytes, ordering: .relaxed) }

    /// Checks the free space.
    ///
    /// There is too little space if the free space is smaller than the configured reserve. The
    /// reserve itself does not count as free space. There is enough space again when the free space
    /// is twice as large, and the reserve has its full size.
    ///
    /// - Returns: Whether there is too little space.
    /// - Throws: `.disk`.
    @discardableResult
    package func update() throws(StorageError) -> Bool {
        let wasLow = isLow
        var isLow = false
        if let bytes = deleteBytes.withLock({ $0 }) { try reserves.last?.resize(extraBytes: bytes) }
        for reserve in reserves {
            let kept = reserve === reserves[0] ? keptFree.load(ordering: .relaxed) : 0
            if try freeBytesWithFullReserve(reserve) - kept < (wasLow ? 2 : 1) * reserve.minBytes {
                isLow = true
            } else if !reserve.isWhole, try !reserve.fill() {
                isLow = true
            }
        }
        low.store(isLow, ordering: .releasing)
        return isLow
    }

    /// Whether each disk would still have enough free space (see `update`) after a snapshot of this
    /// size was written.
    ///
    /// - Parameter bytes: The size.
    /// - Returns: False if one of the disks has too little space.
    /// - Throws: `.disk`.
    package func hasSpace(for bytes: Int) throws(StorageError) -> Bool {
        for reserve in reserves {
            let snapshotBytes = reserve === reserves[0] ? bytes : 0
            if try freeBytesWithFullReserve(reserve) < 2 * reserve.minBytes + snapshotBytes {
                return false
            }
        }
        return true
    }

    /// Whether the disk of the snapshots has this much free space.
    ///
    /// - Throws: `.disk`.
    package func fits(snapshotOf bytes: Int) throws(StorageError) -> Bool {
        try disk.freeBytes(in: reserves[0].folder) >= bytes
    }

    /// Called after each attempt to write a snapshot, when its temporary file is gone.
    ///
    /// - Throws: `.disk`.
    package func recordSnapshotAttempt(lackedSpace: Bool) throws(StorageError) {
        let tooLittle =
            lackedSpace && reserves.count > 1 ? try freeBytesWithFullReserve(reserves[0]) : nil
        wantedForSnapshot.withLock { $0 = tooLittle.map { max(0, $0) + marginBytes } }
    }

    /// Called while the node can write no snapshot. If a snapshot would free much of the log's disk,
    /// that snapshot counts as missing.
    package func recordLogAfterSnapshot(bytes: Int) {
        guard reserves.count > 1, bytes > reserves[1].minBytes else { return }
        wantedForSnapshot.withLock { $0 = $0 ?? marginBytes }
    }

    /// Whether a snapshot is missing, and its disk has more space now than at the last attempt.
    /// Always false if the log has no separate folder.
    ///
    /// - Throws: `.disk`.
    package func hasNewSpaceForSnapshot() throws(StorageError) -> Bool {
        guard let wanted = wantedForSnapshot.withLock({ $0 }) else { return false }
        return try freeBytesWithFullReserve(reserves[0]) >= wanted
    }

    /// The free space that ends a lack of space. This much more space also makes another attempt to
    /// write a snapshot worthwhile.
    package var marginBytes: Int { 2 * reserves[0].minBytes }

    /// The space that would be free if the reserve had its full size.
    private func freeBytesWithFullReserve(_ reserve: DiskReserve) throws(StorageError) -> Int {
        try disk.freeBytes(in: reserve.folder) - (reserve.fullBytes - reserve.heldBytes)
    }
}

package import Jute
import Storage

// Another member sends the missing history in pieces. These are stored in separate files until all
// pieces have arrived. They come in the order of their zxids, so if they do not all fit, the oldest
// ones give way.

extension HistoryFiles {
    /// The state of one attempt to fill the hole.
    struct Filling {
        let budget: FetchBudget
        /// How much old history has given way to newer pieces.
        var droppedBytes: Int = 0
        /// Whether the disk was too full for a piece.
        var wasDiskFull: Bool = false

        /// Whether the node keeps clearly less than it has fetched.
        var lacksRoom: Bool { wasDiskFull || budget.isUnusual(droppedBytes: droppedBytes) }
    }

    /// Compares the last transaction before the hole with another member's transaction that has the
    /// same zxid. If the transactions differ, the files before the hole belong to another history
    /// and are removed.
    ///
    /// - Parameter bytes: The other member's transaction.
    /// - Returns: Whether the transactions are the same. Nil if the files were removed meanwhile.
    ///   Also nil if `bytes` cannot be read, for example because the other member runs a newer
    ///   version.
    /// - Throws: `.disk`.
    func verifyOlderHistory(with bytes: [UInt8]) throws(StorageError) -> Bool? {
        guard let known = older else { return nil }
        guard let step = try fetched.firstStep(of: bytes, after: known.transaction.zxid.previous)
        else { return nil }
        let isSame =
            if case .part(let part) = step { TransactionStamp(part) == known.transaction } else {
                false
            }
        if isSame {
            older?.isConfirmed = true
        } else {
            older = nil
            try erase(known.segments.flatMap { [$0.path, $0.indexPath] })
            if let gap { try saveGap(Gap(base: gap.base)) }
        }
        return isSame
    }

    /// Removes the oldest history until the next piece fits on the disk, and into the retention.
    ///
    /// - Parameters:
    ///   - bytes: The size of the piece.
    ///   - retentionBytes: How large the whole history may be.
    /// - Returns: False if the disk has no space for the piece even then.
    /// - Throws: `.disk`.
    func makeRoom(forPiece bytes: Int, retentionBytes: Int) throws(StorageError) -> Bool {
        let free = try disk.freeBytes(in: folder)
        if filling == nil {
            var own = 0
            for segment in segments { own += try size(of: segment) }
            let budget = FetchBudget(
                freeBytes: free, retentionBytes: retentionBytes, ownBytes: own,
                segmentBytes: segmentBytes)
            filling = Filling(budget: budget)
        }
        guard let budget = filling?.budget else { return false }
        var missing = budget.missingBytes(forPiece: bytes, freeBytes: free)
        while missing > 0 {
            filling?.wasDiskFull = true
            guard let removed = try removeOldestFile() else { return false }
            missing -= removed
        }
        while fetched.bytes + bytes > budget.maxBytes, fetched.hasFinishedFile {
            try removeOldestFile()
        }
        return true
    }

    /// Removes one file from before the end of the hole, and returns its size; nil if none can go.
    @discardableResult
    private func removeOldestFile() throws(StorageError) -> Int? {
        var bytes = try removeOldestBeforeHole()
        if bytes == nil { bytes = try fetched.removeOldest() }
        filling?.droppedBytes += bytes ?? 0
        return bytes
    }

    private func removeOldestBeforeHole() throws(StorageError) -> Int? {
        guard let oldest = older?.segments.first else { return nil }
        let bytes = try size(of: oldest)
        older?.segments.removeFirst()
        if older?.segments.isEmpty == true { older = nil }
        try remove(oldest)
        return bytes
    }

    /// Stores a piece after `makeRoom`. See `FetchedFiles.store`.
    func storeFetched(
        _ bytes: [UInt8], after place: HistoryPosition, through limit: Zxid
    ) throws(StorageError) -> HistoryPosition? {
        try fetched.store(
            bytes, after: place, through: limit,
            fileBytes: filling?.budget.fileBytes ?? segmentBytes)
    }

    func discardFetched() throws(StorageError) {
        filling = nil
        try fetched.discard()
    }

    /// Adds the pieces to the history. The files before the hole become part of the history again
    /// if they are confirmed and the pieces fill the hole completely.
    ///
    /// A hole can remain even then: this node may have had a second one, or the other member may have
    /// one. But what had no room is not missing.
    func adoptFetched() throws(StorageError) {
        try removeAllFiles(but: segments + (older?.segments ?? []))
        guard let base = fetched.base ?? floor else { return }
        if filling?.droppedBytes ?? 0 > 0 { origin = older?.segments.first?.base ?? base }
        if let older { try saveGap(Gap(base: base, isDoubtful: !older.isConfirmed)) }
        segments = try fetched.rename() + segments
        // If the last file before the hole is empty, the next one has its name.
        older?.segments.removeAll { $0.base >= base }
        if let known = older, known.isConfirmed, known.end == base {
            try known.segments.last?.finish(at: base, on: disk)
            segments = known.segments + segments
            older = nil
        }
        try saveWhatIsMissing()
    }
}

/// A position in the history: directly after the transaction `zxid`, or within the next
/// transaction.
package struct HistoryPosition: Equatable, Sendable {
    package var zxid: Zxid
    /// If the position is within the next transaction, the number of this transaction's changes
    /// after the position; otherwise 0.
    package var remaining: Int

    package init(zxid: Zxid, remaining: Int = 0) {
        self.zxid = zxid
        self.remaining = remaining
    }
}

/// Identifies a transaction. After a loss of data, two different transactions can have the same
/// zxid, but their stamps differ.
package struct TransactionStamp: Equatable, Sendable {
    package var zxid: Zxid
    var time: Int64
    var session: SessionID

    init(_ part: HistoricTransaction) {
        zxid = part.zxid
        time = part.time
        session = part.session
    }
}

/// The history before a hole.
struct OlderHistory: Sendable {
    /// The files, never empty. Each file begins where the file before it ends.
    var segments: [HistorySegment]
    /// The files are complete up to this zxid.
    var end: Zxid
    /// The last transaction in the files.
    var transaction: TransactionStamp
    /// Whether the files are known to belong to the same history as the files after the hole.
    var isConfirmed: Bool
}

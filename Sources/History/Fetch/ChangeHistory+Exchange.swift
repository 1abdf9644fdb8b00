import DequeModule
package import Jute
import Logging
import Storage
import Synchronization

extension ChangeHistory {
    /// Copies a piece of the history for another member, in the format of the history's files.
    ///
    /// - Parameters:
    ///   - place: The piece begins directly after this place.
    ///   - limit: The last transaction to export. It must not be after the last transaction of the
    ///     served tree.
    ///   - complete: Called on a background thread, with the piece, or with nil if the piece cannot
    ///     be read from the files.
    package func export(
        after place: HistoryPosition, through limit: Zxid,
        complete: @escaping @Sendable ([UInt8]?) -> Void
    ) {
        // The piece is copied from the files, record by record, because a single transaction may be
        // too large for the memory. So all transactions must first be written to the files.
        writer.run {
            self.write()
            self.queues.reader.run { complete(self.piece(after: place, through: limit)) }
        }
    }

    private func piece(after place: HistoryPosition, through limit: Zxid)
        -> [UInt8]?
    {
        let isWritten = state.withLock { state in
            let next = state.window.firstIndex(after: state.written)
            return state.restartsAt == nil
                && (next == state.window.count || state.window[next].zxid > limit)
        }
        let listing = listing.withLock { $0 }
        guard isWritten, let (segment, next) = listing.files(after: place.zxid) else { return nil }
        do throws(StorageError) {
            let file = try disk.open(segment.path, .read)
            let end = next == nil ? listing.size : try file.size()
            return try piece(
                of: file, segment: segment, to: end, after: place, through: limit,
                isNewest: next == nil)
        } catch {
            handleReadError(segment, next: next, error)
            return nil
        }
    }

    /// When a piece has at least this many bytes, it ends before the next record. A piece must
    /// arrive within the time limit of a request, also over a slow link.
    private static let pieceBytes = 1 << 20

    private func piece(
        of file: any DiskFile, segment: HistorySegment, to end: Int, after place: HistoryPosition,
        through limit: Zxid, isNewest: Bool
    ) throws(StorageError) -> [UInt8] {
        // A member requests one piece after the other. So a piece often begins where the last
        // exported piece ended. If so, reading starts there.
        var start = HistorySegment.headerSize
        if let known = lastExport.withLock({ $0 }), known.path == segment.path,
            known.place == place
        {
            start = known.offset
        }
        var records = RecordScanner(file, from: start, to: end)
        var bytes = place.remaining == 0 ? HistorySegment.header(after: place.zxid) : []
        // A member that has received `bytes` has all transactions up to `complete`, and at least
        // the first changes of the transaction `open`.
        var complete = place.zxid
        var open: Zxid?
        while true {
            let offset = records.offset
            guard let record = try records.next() else { break }
            guard let head = try? HistoryRecord.Head(record) else {
                throw .damagedFile(path: segment.path, problem: "no record of the history")
            }
            if head.zxid > limit { return bytes + HistoryRecord.mark(limit) }
            let isKnown =
                head.zxid <= place.zxid
                || (open == nil && place.remaining > 0 && head.remaining != place.remaining)
            if isKnown { continue }
            if bytes.count >= ChangeHistory.pieceBytes {
                // The next record may be another part of the transaction `open`, or a mark with the
                // same zxid. Only a mark has `remaining` 0.
                let next =
                    head.zxid == open && head.remaining > 0
                    ? HistoryPosition(zxid: complete, remaining: head.remaining)
                    : HistoryPosition(zxid: open ?? complete)
                lastExport.withLock { $0 = (segment.path, next, offset) }
                return bytes
            }
            if head.zxid != open {
                complete = open ?? complete
                open = head.zxid
            }
            HistoryRecord.append(payload: record.remainingBytes(), to: &bytes)
        }
        guard records.offset == end else {
            throw .damagedFile(path: segment.path, problem: "a record is damaged")
        }
        // A finished file already ends with a mark.
        return isNewest ? bytes + HistoryRecord.mark(limit) : bytes
    }
}

// If a member receives a leader's whole state, it does not get the transactions that led to this
// state. So its history has a hole. The member closes the hole with pieces of other members'
// histories.

extension ChangeHistory {
    /// A missing part of this node's history. Another member may have it.
    package struct Hole: Equatable, Sendable {
        /// The history before the hole ends with this zxid; nil if there is no history before the
        /// hole.
        package var after: Zxid?
        /// The last transaction before the hole. If another member has a different transaction with
        /// the same zxid, everything before the hole belongs to another history. Nil if no
        /// comparison is needed.
        package var lastBefore: TransactionStamp?
        /// The hole ends with this zxid. This node's history has every transaction after it.
        package var through: Zxid
    }

    /// Whether the files still have this hole.
    private func isOpen(_ hole: Hole) -> Bool {
        state.withLock {
            $0.hasHole && $0.filesFloor == hole.through && $0.restartsAt == nil
        }
    }

    /// Whether `hole` is not nil. Unlike that property, this does not wait for the disk.
    package var hasHole: Bool { state.withLock { $0.hasHole } }

    /// The missing part of the history, which other members may have; nil if no part is missing.
    package var hole: Hole? {
        guard let through = state.withLock({ $0.hasHole ? $0.filesFloor : nil }) else { return nil }
        let before = writer.runAndWait {
            // If the file after the hole does not exist yet, `write` creates it and updates
            // `files.older`.
            write()
            return files.older
        }
        return Hole(
            after: before?.end,
            lastBefore: before?.isConfirmed == false ? before?.transaction : nil,
            through: through)
    }

    /// Compares the last transaction before a hole with another member's transaction that has the
    /// same zxid. Blocks the calling thread.
    ///
    /// - Parameters:
    ///   - hole: The value that the property `hole` had when the transaction was requested.
    ///   - bytes: The other member's transaction, as `export` returns it.
    /// - Returns: True if the transactions are the same. False if they differ: then the method has
    ///   removed the history before the hole. Nil if they could not be compared.
    package func confirm(_ hole: Hole, with bytes: [UInt8]) -> Bool? {
        runOnWriterQueue { () throws(StorageError) in
            guard isOpen(hole), let isSame = try files.verifyOlderHistory(with: bytes) else {
                return nil
            }
            if isSame { return true }
            logger.warning(
                "removed history before \(hole.through): the others have other transactions")
            state.withLock { $0.revocations += 1 }
            return false
        }
    }

    /// Runs `body` on the writer's queue. Returns nil if `body` throws.
    private func runOnWriterQueue<Answer>(_ body: () throws(StorageError) -> Answer?) -> Answer? {
        writer.runAndWait {
            do throws(StorageError) {
                return try body()
            } catch {
                logger.error("the history cannot be completed: \(error)")
                return nil
            }
        }
    }

    /// How often this node has found out that a part of its history was wrong or never committed.
    /// Events from this part may already have been sent.
    package var revocations: Int { state.withLock { $0.revocations } }

    /// Stores a piece of the missing history. Blocks the calling thread.
    ///
    /// - Parameters:
    ///   - hole: The value that the property `hole` had when the first piece was requested.
    ///   - bytes: The piece, as another member's `export` returns it.
    ///   - place: Where the piece begins. The previous piece has ended there.
    /// - Returns: Where the piece ends; nil if the piece cannot be used.
    package func fill(
        _ hole: Hole, with bytes: [UInt8], after place: HistoryPosition
    ) -> HistoryPosition? {
        runOnWriterQueue { () throws(StorageError) in
            guard isOpen(hole) else { return nil }
            let hasSpace = try files.makeRoom(
                forPiece: bytes.count, retentionBytes: retention.historyBytes)
            state.withLock { $0.lacksSpace = !hasSpace }
            return hasSpace
                ? try files.storeFetched(bytes, after: place, through: hole.through) : nil
        }
    }

    /// Whether the last attempt to fill a hole had no room for all of the missing history.
    package var lacksSpace: Bool { state.withLock { $0.lacksSpace } }

    /// Adds the stored pieces to the history if they are complete. Otherwise removes them.
    ///
    /// - Parameters:
    ///   - hole: The value that the property `hole` had when the first piece was requested.
    ///   - isComplete: Whether the last piece reached the end of the hole.
    /// - Returns: Whether the pieces were added. A smaller hole may remain.
    @discardableResult
    package func finishFilling(_ hole: Hole, isComplete: Bool) -> Bool {
        let floor = runOnWriterQueue { () throws(StorageError) -> Zxid? in
            guard isComplete, isOpen(hole) else { return nil }
            let isShortened = files.filling?.droppedBytes ?? 0 > 0
            let lacksRoom = files.filling?.lacksRoom ?? false
            try files.adoptFetched()
            publishListing()
            guard let floor = files.floor else { return nil }
            state.withLock { state in
                // While the pieces were added, a leader's state may have replaced the history.
                guard state.restartsAt == nil else { return }
                state.filesFloor = floor
                // The history of the other member may have a hole too. A third member may have the
                // transactions that are still missing. What had no room is not fetched again.
                state.hasHole = files.hasHole || (!isShortened && floor > hole.after ?? .zero)
                state.lacksSpace = lacksRoom
            }
            if lacksRoom {
                logger.warning(
                    "this node has room for only the newest part of the history, after \(floor)")
            } else {
                logger.info("the history reaches back to \(floor) again")
            }
            return floor
        }
        _ = runOnWriterQueue { () throws(StorageError) -> Void? in try files.discardFetched() }
        return floor != nil
    }
}

package import Jute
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
        let isWritten = ledger.withLock { $0.hasWritten(through: limit) }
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

import Jute
import Storage
import ZnodeTree

/// Reads the transactions and marks of a file of the history, up to its end or to the first damaged
/// record.
struct HistoryFileScanner {
    enum Step {
        /// The history is complete up to `last`.
        case mark
        /// Some changes of a transaction.
        case part(HistoricTransaction)
    }

    private var records: RecordScanner
    private var parts = HistoryPartReader()
    /// The file is complete up to this zxid.
    private(set) var last: Zxid
    /// The offset after the last complete transaction or mark.
    private(set) var validBytes: Int
    /// The offset of the transaction whose part was read last.
    private(set) var transactionOffset: Int
    private var isBroken = false

    /// - Parameters:
    ///   - file: The open file.
    ///   - last: The part of the file before `offset` is complete up to this zxid.
    ///   - offset: The offset of a transaction or a mark.
    ///   - end: The offset at which reading ends.
    ///   - subject: If given, a part has only the changes that concern it, so it may have none.
    init(
        _ file: any DiskFile, after last: Zxid, from offset: Int, to end: Int,
        concerning subject: HistoryFilter? = nil
    ) {
        records = RecordScanner(file, from: offset, to: end)
        self.last = last
        validBytes = offset
        transactionOffset = offset
        parts.subject = subject
    }

    /// The position after the last part or mark.
    var place: HistoryPosition { HistoryPosition(zxid: last, remaining: remaining) }

    /// How many changes of the last transaction have not been read yet.
    var remaining: Int { parts.remaining }

    /// Whether all records were valid. The last transaction may be incomplete.
    var isSound: Bool { !isBroken && records.offset == records.end }

    /// Sets a new end for reading. Called after the file has grown.
    mutating func extend(to end: Int) { records.end = end }

    mutating func next() throws(StorageError) -> Step? {
        let offset = records.offset
        guard !isBroken, var payload = try records.next() else { return nil }
        if let step = try? decodeStep(&payload, at: offset) { return step }
        // The checksum is right, but the record is not valid.
        isBroken = true
        return nil
    }

    /// The next part of a transaction. Skips marks.
    mutating func nextPart() throws(StorageError) -> HistoricTransaction? {
        while let step = try next() {
            if case .part(let part) = step { return part }
        }
        return nil
    }

    private mutating func decodeStep(
        _ payload: inout JuteReader, at offset: Int
    ) throws(JuteError) -> Step? {
        guard let tag = HistoryRecord.Tag(rawValue: try payload.readByte()) else { return nil }
        if tag == .mark {
            let zxid = try payload.readZxid()
            guard remaining == 0, zxid >= last else { return nil }
            last = zxid
            validBytes = records.offset
            return .mark
        }
        if remaining == 0 { transactionOffset = offset }
        let part = try parts.read(tag, &payload)
        guard part.zxid > last else { return nil }
        if remaining == 0 {
            last = part.zxid
            validBytes = records.offset
        }
        return .part(part)
    }
}

extension HistorySegment {
    /// A walk over the whole file; nil if the file has no valid header.
    func scanner(over file: any DiskFile) throws(StorageError) -> HistoryFileScanner? {
        let size = try file.size()
        guard try file.read(HistorySegment.headerSize, at: 0) == header else { return nil }
        return HistoryFileScanner(file, after: base, from: HistorySegment.headerSize, to: size)
    }

    /// The result of reading a file up to its end, or to the first damaged record.
    struct Survey {
        var index = HistoryIndex()
        /// The file is complete up to this zxid.
        var last: Zxid
        /// The offset after the last complete transaction or mark.
        var size = HistorySegment.headerSize
    }

    /// Reads the file and builds its index. Does not keep the transactions in memory.
    ///
    /// - Parameters:
    ///   - file: The opened file.
    ///   - limit: Transactions after this zxid are ignored.
    /// - Returns: Nil if the file has no valid header.
    /// - Throws: `.disk`.
    func survey(
        _ file: any DiskFile, through limit: Zxid = Zxid(rawValue: .max)
    ) throws(StorageError) -> Survey? {
        guard var walk = try scanner(over: file) else { return nil }
        var survey = Survey(last: base)
        var place: RecordPosition?
        while let step = try walk.next() {
            let zxid = if case .part(let part) = step { part.zxid } else { walk.last }
            guard zxid <= limit else {
                survey.last = limit
                break
            }
            if case .part(let part) = step {
                place = survey.index.add(part, at: walk.transactionOffset)
            }
            survey.last = walk.last
            survey.size = walk.validBytes
        }
        if let place, place.offset >= survey.size { survey.index.removeLastTransaction(place) }
        return survey
    }

    struct Content: Sendable {
        var transactions: [HistoricTransaction] = []
        /// The file is complete up to this zxid.
        var last: Zxid
    }

    /// The transactions of the file up to the first damaged record. Of the data that a transaction
    /// has replaced or deleted, only the first `maxPreviousBytes` are kept.
    func content(on disk: any Disk) throws(StorageError) -> Content {
        guard var walk = try scanner(over: try disk.open(path, .read)) else {
            throw .damagedFile(path: path, problem: "no header of the history")
        }
        var content = Content(last: base)
        var previousBytes = 0
        while var part = try walk.nextPart() {
            let isContinued = content.transactions.last?.zxid == part.zxid
            if !isContinued { previousBytes = 0 }
            if previousBytes > HistoricTransaction.maxPreviousBytes {
                part.changes.forgetReplacedData()
            }
            previousBytes += part.changes.reduce(0) { $0 + ($1.replaced.data?.count ?? 0) }
            if isContinued {
                content.transactions[content.transactions.count - 1].changes += part.changes
            } else {
                content.transactions.append(part)
            }
        }
        if walk.remaining > 0 { content.transactions.removeLast() }
        content.last = walk.last
        return content
    }

    /// Visits those changes of a transaction that concern a subject. Reads one record at a time,
    /// because a transaction with deleted data may be very large.
    ///
    /// - Parameters:
    ///   - subject: Changes that do not concern this subject are left out.
    ///   - place: The position of the transaction, from the index.
    ///   - file: The opened file.
    ///   - body: Returns whether to continue.
    /// - Returns: False if `body` has returned false.
    /// - Throws: `.damagedFile` if the transaction is not at `place`, `.disk`.
    func visit(
        _ subject: HistoryFilter, at place: RecordPosition, in file: any DiskFile,
        _ body: (HistoricTransaction) -> Bool
    ) throws(StorageError) -> Bool {
        var walk = HistoryFileScanner(
            file, after: place.zxid.previous, from: place.offset, to: try file.size(),
            concerning: subject.showsMessages ? nil : subject)
        while walk.last < place.zxid {
            guard case .part(var part)? = try walk.next(), part.zxid == place.zxid else {
                throw .damagedFile(path: path, problem: "a record is not where it was written")
            }
            if subject.showsMessages, Attribution(stored: part.author).message == nil {
                part.changes.removeAll { !subject.matches($0) }
            }
            guard part.changes.isEmpty || body(part) else { return false }
        }
        return true
    }
}

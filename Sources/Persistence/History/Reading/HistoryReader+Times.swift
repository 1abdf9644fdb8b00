package import Jute
import Storage
import Synchronization
import ZnodeTree

/// A search for a time that has seen the history up to `position`. A client that reads many pages sends
/// the same time with each. The search then continues with the newer transactions.
struct SavedTimeSearch: Sendable {
    /// What the result depends on, apart from the transactions and the reader's clock.
    struct Key: Equatable, Sendable {
        var time: Int64
        var floor: Zxid
        var revocations: Int
    }

    let key: Key
    /// The reader's clock when the search began.
    let began: Int64
    var search: TimeSearch
    var position: Zxid

    /// The search judges times by the clock at its beginning, and allows them to be a minute ahead. So
    /// it must be much younger than that.
    func answers(_ key: Key, now: Int64) -> Bool {
        key == self.key && key.time < began && (0...10_000).contains(now &- began)
    }
}

// Times are milliseconds since 1970.
extension HistoryReader {
    /// The states that a time can mean; see `TimeSearch`. For a time in the future, the last state.
    ///
    /// - Throws: An error if the history does not reach back to `time`.
    package func states(at time: Int64, now: Int64) throws(HistoryGone) -> ClosedRange<Zxid> {
        let (floor, last, expired, revocations) = history.ledger.withLock {
            ($0.floor, $0.visible, $0.expired, $0.revocations)
        }
        if let expired, time < expired.time { throw HistoryGone(floor: floor) }
        let key = SavedTimeSearch.Key(time: time, floor: floor, revocations: revocations)
        let start = SavedTimeSearch(
            key: key, began: now, search: TimeSearch(for: time, now: now, from: floor),
            position: floor)
        var saved = history.lastTimeSearch.withLock { $0 } ?? start
        if !saved.answers(key, now: now) || saved.position > last { saved = start }
        try advance(&saved, through: last, readingFile: nil)
        if let file = saved.search.unconfirmedFile {
            saved = start
            try advance(&saved, through: last, readingFile: file)
        }
        history.lastTimeSearch.withLock { $0 = saved }
        let search = saved.search
        // Earlier transactions were removed, and some of them may be later than `time` too.
        if search.states.lowerBound == floor, floor < last, floor != .zero,
            floor != expired?.through
        {
            throw HistoryGone(floor: floor)
        }
        return search.states
    }

    /// Whether a subject differs between these states.
    package func hasChanged(_ subject: HistoryFilter, between states: ClosedRange<Zxid>)
        throws(HistoryGone) -> Bool
    {
        var isChanged = false
        try forEachBackward(subject, after: states.lowerBound, through: states.upperBound) {
            transaction in
            isChanged = transaction.changes.contains {
                subject.matches($0) && !SystemPath.isHidden($0.path, from: subject.path)
            }
            return !isChanged
        }
        return isChanged
    }

    /// The time of the first change after a zxid; nil if there is none.
    package func timeOfChange(after zxid: Zxid) throws(HistoryGone) -> Int64? {
        var time: Int64?
        try forEach(HistoryFilter(.root, .subtree), after: zxid, through: history.last) {
            transaction in
            time = transaction.time
            return false
        }
        return time
    }

    /// `readingFile` is the end of a file that must not be skipped.
    private func advance(_ saved: inout SavedTimeSearch, through last: Zxid, readingFile: Zxid?)
        throws(HistoryGone)
    {
        while saved.position < last {
            try checkNotInterrupted()
            let end = try addPiece(
                after: saved.position, to: &saved.search, readingFile: readingFile)
            guard end > saved.position else { break }
            saved.search.skip(through: end)
            saved.position = end
        }
    }

    /// Gives `search` the next transactions, or lets it skip a file.
    ///
    /// - Returns: The zxid at which this piece of the history ends.
    private func addPiece(after position: Zxid, to search: inout TimeSearch, readingFile: Zxid?)
        throws(HistoryGone) -> Zxid
    {
        switch history.recentTransactions(after: position, limit: Self.pieceLimit) {
        case .gone(let floor): throw HistoryGone(floor: floor)
        case .transactions(let recent, let end):
            for transaction in recent { search.add(transaction.zxid, at: transaction.time) }
            return end
        case .onDisk: break
        }
        let file = try file(after: position)
        do throws(StorageError) {
            if let times = try times(of: file),
                file.end == readingFile || !search.skip(times, through: file.end)
            {
                try forEachTime(in: file, after: position) { search.add($0, at: $1) }
            }
            return file.end
        } catch {
            throw handleReadError(file, error)
        }
    }

    /// Visits the transactions of a file with their times. Decodes only the head of each record.
    private func forEachTime(in file: File, after position: Zxid, _ body: (Zxid, Int64) -> Void)
        throws(StorageError)
    {
        let open = try history.disk.open(file.segment.path, .read)
        var records = RecordScanner(open, from: HistorySegment.headerSize, to: try open.size())
        var last = position
        while last < file.end {
            guard let payload = try records.next(), let head = try? HistoryRecord.Head(payload)
            else {
                throw .damagedFile(path: file.segment.path, problem: "a record is damaged")
            }
            if let time = head.time, head.zxid > last, head.zxid <= file.end {
                body(head.zxid, time)
            }
            last = max(last, head.zxid)
        }
    }

    private func times(of file: File) throws(StorageError) -> FileTimes? {
        guard file.next != nil else {
            return file.growing.content.withLock { $0.times }.map(FileTimes.init)
        }
        // An index that cannot be read is built again.
        if let index = try? index(of: file) { return index.times }
        return try rebuildIndex(of: file).times.map(FileTimes.init)
    }
}

import Jute
import Storage
import Zab

/// The transactions in the log after the snapshot, during a start.
///
/// A start knows only at the end of the log which transactions it may apply. It keeps a log of the
/// usual length in memory until then. But while a slow snapshot is written, the log can grow larger
/// than the memory. Such a log is read from the disk a second time.
struct LogAfterSnapshot {
    /// Nil if there are too many.
    private var kept: [Proposal]? = []
    /// How much more may be kept.
    private var capacity: (count: Int, bytes: Int)
    private var last = Zxid.zero

    /// - Parameter recent: How much of the log a running node keeps in memory.
    init(recent: RecentLog.Limits) {
        capacity = (16 * recent.count, 4 * recent.bytes)
    }

    mutating func append(_ record: LoggedRecord) {
        last = record.zxid
        capacity.count -= 1
        capacity.bytes -= record.payload.count
        if capacity.count < 0 || capacity.bytes < 0 { kept = nil }
        kept?.append(Proposal(zxid: record.zxid, payload: record.payload))
    }

    /// Calls `body` for each transaction, in order. `snapshot` is the zxid before the first one.
    func forEach(
        in directory: DataDirectory, after snapshot: Zxid,
        _ body: (Proposal) throws(StorageError) -> Void
    ) throws(StorageError) {
        if let kept {
            for proposal in kept { try body(proposal) }
            return
        }
        var reader = try LogReader(directory, after: snapshot, through: last)
        while let record = try reader.next() {
            try body(Proposal(zxid: record.zxid, payload: record.payload))
        }
    }
}

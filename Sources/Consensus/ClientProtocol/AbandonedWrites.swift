import Jute
import Zab

/// The writes of closed connections that are not applied yet. They still need capacity between the
/// members. If they did not count, a client could send any amount by closing its connections.
struct AbandonedWrites {
    private struct Key: Hashable {
        var session: SessionID
        var cxid: Int32
    }

    private var writes: [Key: (sizeBytes: Int, deadline: Milliseconds)] = [:]
    private(set) var sizeBytes = 0

    var count: Int { writes.count }

    /// Adds a write. After the deadline it no longer counts, because the leader may have dropped it.
    mutating func add(session: SessionID, cxid: Int32, sizeBytes: Int, deadline: Milliseconds) {
        remove(session: session, cxid: cxid)
        writes[Key(session: session, cxid: cxid)] = (sizeBytes, deadline)
        self.sizeBytes += sizeBytes
    }

    mutating func remove(session: SessionID, cxid: Int32) {
        guard !writes.isEmpty else { return }
        sizeBytes -= writes.removeValue(forKey: Key(session: session, cxid: cxid))?.sizeBytes ?? 0
    }

    mutating func expire(_ now: Milliseconds) {
        for (key, write) in writes where write.deadline <= now {
            remove(session: key.session, cxid: key.cxid)
        }
    }
}

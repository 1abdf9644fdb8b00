import Storage

/// Decides whether a node takes in transactions faster than its disk can write and purge them.
///
/// This is backpressure, without credits or messages: a learner that is behind stops reading from
/// its leader for some time, and TCP slows the sender down.
struct LogBackpressure {
    /// Bytes of all transactions that were appended since the start.
    private var appendedBytes = 0
    /// Bytes of leaders' states that were received since the start.
    private var receivedBytes = 0
    /// The sum of `appendedBytes` and `receivedBytes` when `isBehind` last computed the backlog.
    private var lookedAt = 0
    /// Like `appendedBytes`, but as space on the disk. For small transactions, this is up to three
    /// times as much.
    private(set) var position = 0
    /// A follower pauses if `position` exceeds this while a snapshot is being written. Nil
    /// before the first snapshot.
    private var limitDuringSnapshot: Int?
    /// `position` when the newest log file began.
    private var positionOfFile = 0
    private let longLogBytes: Int

    private static let maxBacklog = 32 << 20

    /// How far the other threads are.
    struct Progress {
        /// Bytes of transactions that are on the disk.
        let writtenBytes: Int
        /// Bytes of a leader's state that are not.
        let waitingBytes: Int
    }

    init(longLogBytes: Int) { self.longLogBytes = longLogBytes }

    /// - Returns: Whether a new log file must begin. A snapshot often lacks the last transactions of a
    ///   file, so that the whole file must stay.
    mutating func append(bytes: Int) -> Bool {
        appendedBytes += bytes
        position += bytes + LogFormat.diskOverhead
        guard position - positionOfFile > longLogBytes / 4 else { return false }
        positionOfFile = position
        return true
    }

    mutating func receive(bytes: Int) { receivedBytes += bytes }

    mutating func beginSnapshot(after savedPosition: Int) {
        positionOfFile = position
        // A long log before the first snapshot means that earlier processes did not finish theirs.
        // If each of them added to the log, a series of crashes would fill the disk.
        let isOverdue = limitDuringSnapshot == nil && isLogLong(after: savedPosition)
        limitDuringSnapshot = isOverdue ? -1 : position + longLogBytes / 2
    }

    private func backlogBytes(_ progress: Progress) -> Int {
        appendedBytes - progress.writtenBytes + progress.waitingBytes
    }

    /// Whether the log after the newest saved snapshot is long, because snapshots are slow or fail.
    /// Only a snapshot lets the node remove logs. So if the log took the space for the next
    /// snapshot, the disk would stay full.
    func isLogLong(after savedPosition: Int) -> Bool { position - savedPosition > longLogBytes }

    /// Whether the log must wait if a snapshot is still being written. A follower must then
    /// slow down, because the others go on even if its disk is full.
    var mustAwaitSnapshot: Bool {
        position > limitDuringSnapshot ?? .max
    }

    /// Whether too many bytes wait to be written. If so,
    /// the node should stop reading from the leader for some time. To save time, most calls return
    /// false without computing the backlog.
    mutating func isBehind(_ progress: @autoclosure () -> Progress) -> Bool {
        let come = appendedBytes + receivedBytes
        guard come - lookedAt > Self.maxBacklog / 8 else { return false }
        lookedAt = come
        return backlogBytes(progress()) > Self.maxBacklog
    }

    /// Whether the node can read from the leader again after `isBehind` was true. The node does not
    /// wait until the whole backlog is written, because the leader disconnects a node that reads
    /// nothing for too long.
    func hasCaughtUp(_ progress: Progress) -> Bool {
        backlogBytes(progress) < Self.maxBacklog / 4 * 3
    }
    /// Whether a leader's disk is so slow that another server should lead. The other servers do not
    /// wait for the leader's disk, so the leader's backlog would fill its memory.
    func isTooSlowToLead(_ progress: Progress) -> Bool {
        backlogBytes(progress) > 4 * Self.maxBacklog
    }
}

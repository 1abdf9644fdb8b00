import Dispatch
import History
import JSON
import Jute
import Logging
import Monitoring
import Node
import Storage
import Synchronization

/// Owns this node's timeline: records it, completes it from other members, and keeps it in a file.
///
/// A damaged or unwritable file costs only the timeline.
final class TimelineKeeper: Sendable {
    private struct SavedFile: Sendable {
        let json: JSONValue
        let lastWrite: Int64?
        let readAt: Duration

        var time: Int64 { json["now"]?.integer ?? 0 }

        func timeline(of node: PeerID, startedAt: Int64) -> Timeline? {
            Timeline(saved: json, of: node, lastWrite: lastWrite, startedAt: startedAt)
        }
    }

    /// After a power failure, a machine's clock can be behind until NTP has set it.
    private static let timeForClock: Duration = .seconds(600)
    private static let fileName: String = "aviary-timeline"
    /// The timeline's limits keep its file far below this size.
    private static let maxFileBytes: Int = 5_000_000

    private let node: any NodeInterface
    private let members: ClusterMonitor
    private let disk: any Disk
    private let path: String
    private let logger: Logger
    private let state: Mutex<Timeline>
    /// The file, while it is from the future. It is not replaced during that time.
    private let fileAhead: Mutex<SavedFile?>
    private let schedule: Mutex<SaveSchedule> = Mutex(SaveSchedule())
    /// Writes the file, so that a slow disk delays nothing else.
    private let writer: DispatchQueue = DispatchQueue(label: "aviary.timeline", qos: .utility)
    private let isWriting: Atomic<Bool> = Atomic(false)
    private let hasFailed: Atomic<Bool> = Atomic(false)

    /// Reads the file. The node must not have applied new transactions yet.
    init(
        node: any NodeInterface, members: ClusterMonitor, directory: String, disk: any Disk,
        logger: Logger
    ) {
        self.node = node
        self.members = members
        self.disk = disk
        self.logger = logger
        let path = directory + "/" + Self.fileName
        self.path = path
        var saved: SavedFile?
        do {
            saved = try Self.load(path, on: disk, for: node)
        } catch {
            logger.warning("the timeline begins anew, because \(path) is unusable: \(error)")
        }
        state = Mutex(
            saved?.timeline(of: node.id, startedAt: node.startedAt) ?? Timeline(of: node.id))
        fileAhead = Mutex(saved.flatMap { $0.time > node.wallClock + 10_000 ? $0 : nil })
    }

    /// Nil without a file, and for the file of another member, whose data were copied.
    private static func load(_ path: String, on disk: any Disk, for node: any NodeInterface) throws
        -> SavedFile?
    {
        guard try disk.exists(path) else { return nil }
        let json = try JSONParser.parse(disk.open(path, .read).read(maxFileBytes, at: 0))
        guard json["member"]?.integer == node.id else { return nil }
        return SavedFile(
            json: json, lastWrite: timeOfLastWrite(in: node.history), readAt: node.steadyTime)
    }

    /// Takes the file's timeline again if the clock has been set right since the start.
    private func checkClock() {
        guard let saved = fileAhead.withLock({ $0 }) else { return }
        let uptime = node.steadyTime - saved.readAt
        if node.wallClock >= saved.time,
            let timeline = saved.timeline(
                of: node.id, startedAt: node.wallClock - uptime.milliseconds)
        {
            state.withLock { $0 = timeline }
        } else if uptime < Self.timeForClock {
            return
        }
        fileAhead.withLock { $0 = nil }
    }

    /// Nil if the history does not tell, or not within a second.
    private static func timeOfLastWrite(in history: ChangeHistory) -> Int64? {
        let (last, done) = (history.last, DispatchSemaphore(value: 0))
        let time = Mutex<Int64?>(nil)
        history.readInBackground(isUrgent: true) { reader throws(HistoryGone) in
            try reader.forEachBackward(HistoryFilter(.root, .subtree), after: nil, through: last) {
                transaction in
                time.withLock { $0 = transaction.time }
                return false
            }
        } complete: { _ in
            done.signal()
        }
        _ = done.wait(timeout: .now() + .seconds(1))
        return time.withLock { $0 }
    }

    var timeline: Timeline { state.withLock { $0 } }

    func record(_ view: ClusterView) {
        checkClock()
        let marks = node.takeChangeMarks()
        state.withLock { timeline in
            timeline.record(view, at: node.wallClock)
            timeline.record(marks)
        }
    }

    /// Asks another member for the time that this node has missed, if that is due.
    func complete() async {
        guard state.withLock({ $0.isDueToAsk(at: node.wallClock) }) else { return }
        // The member that has run longest knows most.
        let uptimes = members.provenReports.mapValues { $0.process?.uptimeMs ?? 0 }
        guard !uptimes.isEmpty else { return }
        state.withLock { $0.noteAsked(at: node.wallClock) }
        for (id, _) in uptimes.sorted(by: { $0.value > $1.value }) {
            // A member gets the whole week without asking for it.
            let answer = await members.queryMember(
                id, "/v1/cluster/timeline", maxBytes: Self.maxFileBytes)
            guard state.withLock({ $0.merge(answer, at: node.wallClock) }) == .incomplete else {
                break
            }
        }
    }

    func saveIfDue() {
        let version = state.withLock { $0.version }
        guard !isWriting.load(ordering: .acquiring),
            schedule.withLock({ $0.takeTurn(version: version, now: node.steadyTime) })
        else { return }
        isWriting.store(true, ordering: .releasing)
        writer.async {
            self.write()
            self.isWriting.store(false, ordering: .releasing)
        }
    }

    /// Waits for at most two seconds, because a disk that hangs must not delay the node's stop.
    func saveAtStop() {
        // A node that has failed to start has nothing to add.
        guard state.withLock({ $0.hasRecord }) else { return }
        let marks = node.takeChangeMarks()
        state.withLock { $0.record(marks) }
        let done = DispatchSemaphore(value: 0)
        writer.async {
            self.write()
            done.signal()
        }
        _ = done.wait(timeout: .now() + .seconds(2))
    }

    private func write() {
        guard fileAhead.withLock({ $0 == nil }) else { return }
        let content = JSONWriter.line { json in
            json.member("member", node.id)
            timeline.write(to: &json, now: node.wallClock, since: 0, detail: .whole)
        }
        do throws(StorageError) {
            // If a power failure undoes the renaming, the earlier content is still there.
            try disk.replaceContent(of: path, with: content)
            hasFailed.store(false, ordering: .relaxed)
        } catch {
            if !hasFailed.exchange(true, ordering: .relaxed) {
                logger.warning("the timeline cannot be saved: \(error)")
            }
        }
    }
}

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
package final class TimelineKeeper: Sendable {
    private static let fileName: String = "aviary-timeline"
    /// The timeline's limits keep its file far below this size.
    private static let maxFileBytes: Int = 5_000_000

    private let node: any NodeInterface
    private let members: ClusterMonitor
    private let disk: any Disk
    private let path: String
    private let logger: Logger
    private let state: Mutex<TimelineRecorder>
    private let steadyStart: Duration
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
        var file: JSONValue?
        do {
            if try disk.exists(path) {
                file = try JSONParser.parse(disk.open(path, .read).read(Self.maxFileBytes, at: 0))
            }
        } catch {
            logger.warning("the timeline begins anew, because \(path) is unusable: \(error)")
        }
        let lastWrite = file == nil ? nil : Self.timeOfLastWrite(in: node.history)
        state = Mutex(
            TimelineRecorder(
                of: node.id, file: file, lastWrite: lastWrite, startedAt: node.startedAt))
        steadyStart = node.steadyTime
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

    var timeline: Timeline { state.withLock { $0.timeline } }

    func record(_ view: ClusterView) {
        let marks = node.takeChangeMarks()
        state.withLock { recorder in
            recorder.record(view, at: node.wallClock, uptime: node.steadyTime - steadyStart)
            recorder.timeline.record(marks)
        }
    }

    /// Asks another member for the time that this node has missed, if that is due.
    package func complete() async {
        guard state.withLock({ $0.timeline.isDueToAsk(at: node.wallClock) }) else { return }
        // The member that has run longest knows most.
        let uptimes = members.provenReports.mapValues { $0.process?.uptimeMs ?? 0 }
        guard !uptimes.isEmpty else { return }
        state.withLock { $0.timeline.noteAsked(at: node.wallClock) }
        for (id, _) in uptimes.sorted(by: { $0.value > $1.value }) {
            // A member gets the whole week without asking for it.
            let answer = await members.queryMember(
                id, "/v1/cluster/timeline", maxBytes: Self.maxFileBytes)
            guard state.withLock({ $0.timeline.merge(answer, at: node.wallClock) }) == .incomplete
            else {
                break
            }
        }
    }

    package func saveIfDue() {
        let version = state.withLock { $0.timeline.version }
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
    package func saveAtStop() {
        // A node that has failed to start has nothing to add.
        guard state.withLock({ $0.timeline.hasRecord }) else { return }
        let marks = node.takeChangeMarks()
        state.withLock { $0.timeline.record(marks) }
        let done = DispatchSemaphore(value: 0)
        writer.async {
            self.write()
            done.signal()
        }
        _ = done.wait(timeout: .now() + .seconds(2))
    }

    private func write() {
        let content = state.withLock { $0 }.file(now: node.wallClock)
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

import History
import Jute
import Logging
import NIOCore
import NodeCore
import PeerTransport
import Storage
import Zab
import ZnodeTree

/// The replica's thread: an event loop that runs a `Core` with a real disk, sockets and timers. No
/// other thread uses this object.
final class NodeLoop: NodeHost {
    let history: ChangeHistory
    let log: LogWriter
    /// Nil only until the initializer returns.
    private(set) var core: Core?
    private let shared: NodeShared
    private let links: SocketLinks
    private let onFailure: (String) -> Void
    /// An empty buffer. It is swapped with the mailbox's buffer, so that both buffers are used
    /// repeatedly.
    private var spareJobs: [NodeThreads.Job] = []
    /// Nil outside `runPostedBatch`.
    private var isBatchEndDue: Bool?
    private var timer: Scheduled<Void>?

    /// Opens the data directory.
    init(
        settings: NodeSettings, addresses: LinkSettings, shared: NodeShared, logger: Logger,
        onFailure: @escaping (String) -> Void
    ) throws(StorageError) {
        let (disk, directory) = (PosixDisk(), settings.directory)
        var settings = settings
        settings.memory = settings.memory.limited(to: ProcessMemory().limitBytes)
        for folder in [directory.dataDirectory, directory.logDirectory].compactMap({ $0 }) {
            settings.fit(diskOf: try disk.totalBytes(in: folder))
        }
        let retention = settings.retention
        var opened = try OpenedNode.open(settings, on: disk, now: shared.now, logger: logger) {
            start, committed, identity throws(StorageError) in
            ChangeHistory(
                try HistoryFiles(
                    in: directory.dataDirectory + "/" + ChangeHistory.folderName, of: identity,
                    through: committed, on: disk,
                    segmentBytes: min(16 << 20, retention.historyBytes / 8)),
                from: start, retention: retention, queues: .real(), logger: logger)
        }
        guard let history = opened.history, let openedLog = opened.log.take() else {
            preconditionFailure("a history was asked for, and the log has no other owner")
        }
        log = LogWriter(openedLog, slowSync: settings.slowSync) { completion in
            shared.post { $0.handleLogCompletion(completion) }
        }
        self.history = history
        self.shared = shared
        self.onFailure = onFailure
        links = SocketLinks(
            addresses, settings, on: shared.eventLoop, logger: logger, fail: onFailure)
        core = Core(
            opened: opened, settings: settings,
            environment: Core.Environment(
                threads: shared, links: links, host: self, logger: logger),
            log: log, history: history, random: SystemRandomNumberGenerator())
    }

    private var eventLoop: any EventLoop { shared.eventLoop }
    /// This object, for closures that run on the event loop later.
    var bound: NIOLoopBound<NodeLoop> { NIOLoopBound(self, eventLoop: eventLoop) }

    func start(_ whenBound: @escaping @Sendable (Result<Void, NodeError>) -> Void) {
        guard let core else { return }
        links.start(for: core) { error in
            if let error { return whenBound(.failure(NodeError(description: "\(error)"))) }
            whenBound(.success(()))
            core.start()
        }
    }

    func stop() {
        core?.stop()
        shared.loop.value = nil
    }

    // MARK: NodeHost

    func endBatchSoon() {
        if isBatchEndDue != nil { return isBatchEndDue = true }
        eventLoop.execute { [bound] in bound.value.core?.endBatch() }
    }

    /// Runs the jobs of other threads as a task of the event loop. Tasks come after all reads of a turn,
    /// so a batch that begins here needs no further task to end it.
    func runPostedBatch() {
        isBatchEndDue = false
        runPostedJobs()
        if isBatchEndDue.take() == true { core?.endBatch() }
    }

    func schedule(after delay: Milliseconds, _ work: @escaping () -> Void) {
        let work = NIOLoopBound(work, eventLoop: eventLoop)
        if delay == 0 { return eventLoop.execute { work.value() } }
        eventLoop.scheduleTask(in: .milliseconds(delay)) { work.value() }
    }

    func setTimer(after delay: Milliseconds?) {
        timer.take()?.cancel()
        guard let delay else { return }
        timer = eventLoop.scheduleTask(in: .milliseconds(delay)) { [bound] in
            bound.value.timer = nil
            bound.value.core?.timerFired()
        }
    }

    func runPostedJobs() {
        var jobs = exchange(&spareJobs, with: [])
        shared.mailbox.takeAll(into: &jobs)
        core?.run(jobs)
        jobs.removeAll(keepingCapacity: true)
        spareJobs = jobs
    }

    func applied(_ result: TxnResult) {
        shared.endedSessions.applied(result)
        shared.changeMarks.applied(result)
        shared.waits.applied(result) { core?.continueWork() }
    }

    func replacedState(through zxid: Zxid) { shared.waits.replacedState(through: zxid) }

    func batchEnded() { shared.batchListener.batchEnded() }

    func fail(_ reason: String) { onFailure(reason) }
}

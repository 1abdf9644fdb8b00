import Jute
import NodeCore
import Storage

/// The log thread, in virtual time. It writes a batch, and syncs it a little later. If the process
/// ends before the sync, the batch is in the operating system's memory, but not on the disk.
final class SimulatedLog: LogThread, @unchecked Sendable {
    private enum Job {
        case write([Proposal], Generation)
        case sync([Proposal], Generation)
        case work(LogWriter.Work, then: (Result<Void, StorageError>) -> Void)
    }

    private unowned let node: SimulatedNode
    private let threads: SimulatedThreads
    private var environment: NodeSimulation { node.environment }
    private var log: TransactionLog
    private var jobs: [Job] = []
    private var isBusy = false
    private var committed = Zxid(rawValue: .min)
    private(set) var failure: StorageError?
    private(set) var counters = LogCounters()

    init(_ log: consuming TransactionLog, of node: SimulatedNode, _ threads: SimulatedThreads) {
        self.log = log
        self.node = node
        self.threads = threads
    }

    func discardJobs() { jobs = [] }

    private func scheduleNextJob() {
        guard !isBusy, let first = jobs.first else { return }
        isBusy = true
        let duration = if case .write = first { environment.faults.syncDelay } else { Int64(3) }
        if case .write = first { runNext() }
        let extraDelay = max(node.extraSyncDelay, node.diskHangsUntil - environment.now)
        node.lastHangEnds = max(node.lastHangEnds, node.diskHangsUntil)
        threads.inBackground(after: extraDelay + environment.randomDelay(duration)) { [self] in
            if !jobs.isEmpty { runNext() }
            isBusy = false
            scheduleNextJob()
        }
    }

    private func runNext() {
        switch jobs.removeFirst() {
        case .write(let records, let generation):
            _ = withLog(isVital: true) { log throws(StorageError) in try log.append(records) }
            jobs.insert(.sync(records, generation), at: 0)
        case .sync(let records, let generation):
            guard
                case .success = withLog(
                    isVital: true, { log throws(StorageError) in try log.sync() })
            else { return }
            let last = log.lastSynced
            counters.bytes += records.reduce(0) { $0 + $1.payload.count }
            node.didSync(through: last)
            threads.post {
                $0.handleLogCompletion(.persisted(generation: generation, through: last))
            }
            if environment.random.oneIn(3) { _ = flushWatermark() }
        case .work(let work, let then):
            then(withLog(isVital: false, work))
        }
    }

    private func withLog(isVital: Bool, _ work: LogWriter.Work) -> Result<Void, StorageError> {
        guard failure == nil else { return .failure(.dead) }
        log.recordCommitted(committed)
        do throws(StorageError) {
            return .success(try work(&log))
        } catch {
            if isVital || log.isDead {
                failure = error
                threads.post { $0.handleLogCompletion(.failed(error)) }
            }
            return .failure(error)
        }
    }

    /// Records on the disk how far the log is synced.
    func flushWatermark() -> Bool {
        _ = withLog(isVital: true) { log throws(StorageError) in try log.flushWatermark() }
        return failure == nil
    }

    // MARK: LogThread

    func append(_ records: [Proposal], generation: Generation) {
        if case .write(let earlier, generation)? = jobs.last {
            jobs[jobs.count - 1] = .write(earlier + records, generation)
        } else {
            jobs.append(.write(records, generation))
        }
        scheduleNextJob()
    }

    /// No sync is quick enough for this.
    func writeInline(_ records: [Proposal], generation: Generation) -> Bool { false }

    func setCommitted(_ zxid: Zxid) { committed = zxid }

    func perform(
        _ work: @escaping LogWriter.Work,
        then: @escaping @Sendable (Result<Void, StorageError>) -> Void
    ) {
        jobs.append(.work(work, then: then))
        scheduleNextJob()
    }

    func performAndWait(_ work: @escaping LogWriter.Work) throws(StorageError) {
        node.waitForDisk()
        stop()
        try withLog(isVital: false, work).get()
    }

    func drain(late: @escaping @Sendable () -> Void) throws(StorageError) -> Bool {
        guard node.diskHangsUntil > environment.now else {
            try performAndWait { _ throws(StorageError) in }
            return true
        }
        environment.count(.logDrainedLate)
        perform({ _ throws(StorageError) in }, then: { if case .success = $0 { late() } })
        return false
    }

    func stop() { while !jobs.isEmpty { runNext() } }
}

package import Basics
package import Jute
import Synchronization

/// A number that changes when the node's role ends, or the log is cut or replaced. Writes that were
/// queued in an earlier generation are never acknowledged.
package typealias Generation = Int

package enum LogCompletion: Equatable, Sendable {
    /// All transactions up to `through` that were queued in this generation are on the disk.
    case persisted(generation: Generation, through: Zxid)
    /// The log has failed and accepts no further writes. Reported once.
    case failed(StorageError)
}

package struct LogCounters: Equatable, Sendable {
    /// The size of all payloads that were written.
    package var bytes = 0
    /// Syncs of the log, one for each batch. Syncs of the sidecar, and syncs during `perform`, are
    /// not included.
    package var syncs = 0
    package var watermarkFlushes = 0
    /// The number of batches and of sidecar syncs that took longer than `slowSync`.
    package var slowSyncs = 0

    package init() {}
}

/// The log thread. It writes queued records in batches, each with one write and one `fdatasync`.
///
/// This is group commit, without a timer: a batch is what was queued while the thread was busy, so
/// a single record never waits for others.
///
/// - Source: docs/internals/threads.md.
package final class LogWriter: Sendable {
    package typealias Work = @Sendable (inout TransactionLog) throws(StorageError) -> Void

    /// Records that are written as one batch, or the work of one call of `perform`.
    private struct Job: Sendable {
        var records: [Proposal] = []
        var generation: Generation = 0
        var bytes = 0
        var work: Work?
        var then: (@Sendable (Result<Void, StorageError>) -> Void)?
    }

    private struct Mailbox {
        var jobs: [Job] = []
        var isWaiting = false
        var isStopping = false
        var failure: StorageError?
    }

    private struct Writing {
        var counters = LogCounters()
        /// The start of the write or sync in progress.
        var beganAt: ContinuousClock.Instant?
        var lastSlowAt: ContinuousClock.Instant?
        var syncTimes: Histogram = Histogram()

        mutating func noteSlowSync() {
            lastSlowAt = .now
            counters.slowSyncs += 1
        }
    }

    private let mailbox = Mutex(Mailbox())
    /// Locked during a write: by the log thread, or by the caller of `writeInline` while the log
    /// thread sleeps.
    private let log: Mutex<TransactionLog>
    /// Whether the last sync took no longer than `quickSync`.
    private let wasSyncQuick = Atomic(false)
    /// The batches of `writeInline` since the last sync of the sidecar began.
    private let inlineBatches: Atomic<Int> = Atomic(0)
    private let committed = Atomic(Int64.min)
    private let parker: ThreadParker
    private let syncer: SidecarSyncer
    private let thread = Mutex<PosixThread?>(nil)
    private let slowSync: Duration
    private let writing = Mutex(Writing())
    private let onCompletion: @Sendable (LogCompletion) -> Void

    /// The approximate limit for the size of a batch. A record is acknowledged only when its whole
    /// batch is synced, so a batch must not be too large.
    private static let batchBytes = 4 << 20
    /// The sidecar is synced when the log has been idle for this time.
    private static let idleMilliseconds = 20
    /// `writeInline` writes only if the last sync took no longer than this.
    private static let quickSync = Duration.milliseconds(1)

    /// - Parameters:
    ///   - log: The log. Nothing else may write to it from now on.
    ///   - slowSync: A sync that takes longer than this counts as slow.
    ///   - onCompletion: Called once for each batch, on the thread that has written the batch.
    package init(
        _ log: consuming TransactionLog, slowSync: Duration = .seconds(1),
        onCompletion: @escaping @Sendable (LogCompletion) -> Void
    ) {
        self.log = Mutex(log)
        self.slowSync = slowSync
        self.onCompletion = onCompletion
        parker = ThreadParker()
        syncer = SidecarSyncer(onEnd: parker.unpark)
        let started = PosixThread { [self] in run() }
        thread.withLock { $0 = started }
    }

    /// Queues transactions.
    ///
    /// - Parameters:
    ///   - records: Each record must follow the record before it. A gap makes the log fail.
    ///   - generation: `onCompletion` reports this generation.
    package func append(_ records: [Proposal], generation: Generation) {
        if records.isEmpty { return }
        let bytes = records.reduce(0) { $0 + $1.payload.count }
        updateMailbox { mailbox in
            if let last = mailbox.jobs.indices.last, mailbox.jobs[last].work == nil,
                mailbox.jobs[last].generation == generation,
                mailbox.jobs[last].bytes < LogWriter.batchBytes
            {
                mailbox.jobs[last].records.append(contentsOf: records)
                mailbox.jobs[last].bytes += bytes
            } else {
                mailbox.jobs.append(Job(records: records, generation: generation, bytes: bytes))
            }
        }
    }

    /// Writes and syncs transactions on the calling thread, if the log thread sleeps and the last
    /// sync was quick. Switching to the log thread and back would take longer than such a sync.
    ///
    /// - Parameters:
    ///   - records: Each record must follow the record before it. A gap makes the log fail.
    ///   - generation: `onCompletion` reports this generation.
    /// - Returns: True if the records were written, or the log has failed. In both cases,
    ///   `onCompletion` was called. False if nothing was written. In this case, the caller must
    ///   queue the records with `append`.
    package func writeInline(_ records: [Proposal], generation: Generation) -> Bool {
        // Only the log thread can wait for the sidecar, so it writes while the sidecar is being synced.
        guard wasSyncQuick.load(ordering: .relaxed), isIdle, !syncer.isBusy else { return false }
        let written = log.withLockIfAvailable { log in
            let wasFlushed = log.watermarkIsFlushed
            inlineBatches.add(1, ordering: .relaxed)
            return (write(records, to: &log), wasFlushed)
        }
        guard let (result, wasFlushed) = written else { return false }
        report(result, records, generation: generation)
        // The log thread syncs the sidecar. If the sidecar was already synced before this write,
        // the log thread sleeps without a timeout, so it must be woken.
        if wasFlushed { parker.unpark() }
        return true
    }

    private var isIdle: Bool {
        mailbox.withLock { mailbox in
            mailbox.isWaiting && mailbox.jobs.isEmpty && !mailbox.isStopping
                && mailbox.failure == nil
        }
    }

    /// Queues work that needs exclusive use of the log. When `work` is called, everything that was
    /// queued before it is on the disk, and nothing else writes to the log. Used to begin a new log
    /// file, to truncate the log, to install a snapshot, and to save an epoch after the log is
    /// durable.
    ///
    /// - Parameters:
    ///   - work: Called on the log thread.
    ///   - then: Called with the result, on the log thread. If the log has already failed or
    ///     stopped, called with `.dead`, maybe on the calling thread.
    package func perform(
        _ work: @escaping Work,
        then: @escaping @Sendable (Result<Void, StorageError>) -> Void = { _ in }
    ) {
        let accepted = updateMailbox { $0.jobs.append(Job(work: work, then: then)) }
        if !accepted { then(.failure(.dead)) }
    }

    /// Finishes the current file. The next transaction begins a new file.
    package func roll() {
        perform { log throws(StorageError) in try log.roll() }
    }

    /// Sets the last committed transaction. Does not wake the log thread, so this zxid is saved
    /// with a later write.
    package func setCommitted(_ zxid: Zxid) {
        committed.store(zxid.rawValue, ordering: .relaxed)
    }

    /// Writes everything that is queued, and ends the thread. Later records are ignored. Must not
    /// be called on the log thread.
    ///
    /// Must be called for every log writer. Otherwise, the log thread runs forever, and this object
    /// and the log stay in memory.
    package func stop() {
        let thread = thread.withLock { $0.take() }
        precondition(thread?.isCurrent != true, "the log thread cannot wait for its own end")
        mailbox.withLock { $0.isStopping = true }
        parker.unpark()
        thread?.join()
    }

    /// The error that made the log fail; nil if the log has not failed.
    package var failure: StorageError? { mailbox.withLock { $0.failure } }

    /// Whether the current sync has already taken longer than `slowSync`, or a slow sync has ended
    /// within the last `period`.
    package func wasSlow(within period: Duration) -> Bool {
        let times = writing.withLock { $0 }
        let now = ContinuousClock.now
        for case let beganAt? in [times.beganAt, syncer.beganAt] where now - beganAt > slowSync {
            return true
        }
        return times.lastSlowAt.map { now - $0 < period } ?? false
    }

    package var counters: LogCounters { writing.withLock { $0.counters } }

    /// How long the sync of each batch has taken.
    package var syncTimes: Histogram { writing.withLock { $0.syncTimes } }

    /// - Returns: False if the log has failed or is stopping.
    @discardableResult
    private func updateMailbox(_ change: (inout Mailbox) -> Void) -> Bool {
        let (isOpen, wake) = mailbox.withLock { mailbox in
            if mailbox.isStopping || mailbox.failure != nil { return (false, false) }
            change(&mailbox)
            return (true, exchange(&mailbox.isWaiting, with: false))
        }
        if wake { parker.unpark() }
        return isOpen
    }

    private func run() {
        var jobs: [Job] = []
        var lag = SidecarLag()
        defer { syncer.stop() }
        while true {
            endSidecarSync(&lag, waits: false)
            let (isStopping, isFailed) = mailbox.withLock { mailbox in
                jobs.removeAll(keepingCapacity: true)
                swap(&jobs, &mailbox.jobs)
                mailbox.isWaiting = jobs.isEmpty
                return (mailbox.isStopping, mailbox.failure != nil)
            }
            for job in jobs {
                while lag.blocksLog {
                    if !lag.isSyncing { beginSidecarSync(&lag) }
                    endSidecarSync(&lag, waits: true)
                }
                // Other work may roll or cut the log.
                endSidecarSync(&lag, waits: job.work != nil)
                run(job, &lag)
                lag.noteBatch()
                if lag.isSyncDue { beginSidecarSync(&lag) }
            }
            guard jobs.isEmpty else { continue }
            if isFailed || isStopping {
                endSidecarSync(&lag, waits: true)
                if !isFailed { beginSidecarSync(&lag) }
                return endSidecarSync(&lag, waits: true)
            }
            let isFlushed = log.withLock { log in
                recordCommitted(&log)
                return log.watermarkIsFlushed
            }
            // The end of a sync wakes this thread.
            let limit = isFlushed || lag.isSyncing ? nil : LogWriter.idleMilliseconds
            if !parker.park(milliseconds: limit) { beginSidecarSync(&lag) }
        }
    }

    private func run(_ job: Job, _ lag: inout SidecarLag) {
        if mailbox.withLock({ $0.failure != nil }) {
            job.then?(.failure(.dead))
        } else if let work = job.work {
            job.then?(runExclusively(work))
        } else {
            let result = log.withLock { log in write(job.records, to: &log) }
            // The sidecar's sync has failed meanwhile. Its error says whether the disk is only full.
            if case .failure(let error) = result, error.reason == .poisoned {
                endSidecarSync(&lag, waits: true)
            }
            report(result, job.records, generation: job.generation)
        }
    }

    private func runExclusively(_ work: Work) -> Result<Void, StorageError> {
        let (result, isDead) = log.withLock { log in
            recordCommitted(&log)
            let result = Result { () throws(StorageError) in try work(&log) }
            return (result, log.isDead)
        }
        if isDead {
            if case .failure(let error) = result { fail(error) } else { fail(.dead) }
        }
        return result
    }

    /// - Returns: The last transaction on the disk.
    private func write(
        _ records: [Proposal], to log: inout TransactionLog
    ) -> Result<Zxid, StorageError> {
        beginWriting()
        defer { endWriting() }
        recordCommitted(&log)
        return Result { () throws(StorageError) in
            try log.append(records)
            let start = ContinuousClock.now
            try log.sync()
            let time = ContinuousClock.now - start
            wasSyncQuick.store(time <= LogWriter.quickSync, ordering: .relaxed)
            writing.withLock { $0.syncTimes.add(time) }
            return log.lastSynced
        }
    }

    private func report(
        _ result: Result<Zxid, StorageError>, _ records: [Proposal], generation: Generation
    ) {
        switch result {
        case .success(let zxid):
            writing.withLock { writing in
                writing.counters.syncs += 1
                writing.counters.bytes += records.reduce(0) { $0 + $1.payload.count }
            }
            onCompletion(.persisted(generation: generation, through: zxid))
        case .failure(let error):
            fail(error)
        }
    }

    private func beginSidecarSync(_ lag: inout SidecarLag) {
        lag.noteSyncBegan(inlineBatches: inlineBatches.exchange(0, ordering: .relaxed))
        do throws(StorageError) {
            let sync = try log.withLock { log throws(StorageError) in
                recordCommitted(&log)
                return try log.beginWatermarkFlush()
            }
            if let sync { return syncer.begin(sync) }
        } catch {
            fail(error)
        }
        lag.noteSyncEnded()
    }

    /// Takes the result of the sidecar's sync, if there is one.
    private func endSidecarSync(_ lag: inout SidecarLag, waits: Bool) {
        while lag.isSyncing {
            guard let (result, duration) = syncer.takeResult() else {
                guard waits else { return }
                _ = parker.park(milliseconds: nil)
                continue
            }
            lag.noteSyncEnded()
            do throws(StorageError) {
                try log.withLock { log throws(StorageError) in try log.endWatermarkFlush(result) }
            } catch {
                fail(error)
            }
            writing.withLock { writing in
                writing.counters.watermarkFlushes += 1
                if duration > slowSync { writing.noteSlowSync() }
            }
        }
    }

    private func beginWriting() {
        writing.withLock { $0.beganAt = .now }
    }

    private func endWriting() {
        let now = ContinuousClock.now
        writing.withLock { writing in
            guard let beganAt = writing.beganAt.take(), now - beganAt > slowSync else { return }
            writing.noteSlowSync()
        }
    }

    private func recordCommitted(_ log: inout TransactionLog) {
        log.recordCommitted(Zxid(rawValue: committed.load(ordering: .relaxed)))
    }

    private func fail(_ error: StorageError) {
        let abandoned = mailbox.withLock { mailbox -> [Job]? in
            if mailbox.failure != nil { return nil }
            mailbox.failure = error
            return exchange(&mailbox.jobs, with: [])
        }
        guard let abandoned else { return }
        onCompletion(.failed(error))
        for job in abandoned { job.then?(.failure(.dead)) }
    }
}

import Synchronization

/// A sync that makes the first `slots` slots of a sidecar durable.
struct SidecarSync: Sendable {
    let file: any DiskFile
    let slots: Int

    func perform() -> Result<SidecarSync, StorageError> {
        Result { () throws(StorageError) in try file.sync() }.map { self }
    }
}

/// Decides when the sidecar of a busy log is synced, and when the log must wait for that.
///
/// After a power failure, damage to the batches above the durable watermark passes as a torn write.
/// So the log thread writes no batch while there are `maxBatches` of them.
struct SidecarLag {
    static let maxBatches: Int = 16
    /// A sync begins early, so that it is usually over before the log has to wait.
    static let batchesBetweenSyncs: Int = 13

    /// The batches above the durable watermark.
    private var batches: Int = 0
    /// How many of them the running sync covers; nil if none runs.
    private var covered: Int?

    var isSyncing: Bool { covered != nil }
    var isSyncDue: Bool { !isSyncing && batches >= Self.batchesBetweenSyncs }
    var blocksLog: Bool { batches >= Self.maxBatches }

    mutating func noteBatch() {
        assert(!blocksLog, "the log has not waited for its sidecar")
        batches += 1
    }

    /// `inlineBatches` were written by another thread since the last sync began.
    mutating func noteSyncBegan(inlineBatches: Int) {
        batches += inlineBatches
        covered = batches
    }

    mutating func noteSyncEnded() { batches -= covered.take() ?? 0 }
}

/// The thread that syncs the sidecar, so that the log's thread can go on writing.
final class SidecarSyncer: Sendable {
    private enum Stage {
        case idle
        case running(SidecarSync, since: ContinuousClock.Instant)
        case over(Result<SidecarSync, StorageError>, duration: Duration)
        case stopped
    }

    private let stage: Mutex<Stage> = Mutex(.idle)
    private let parker: ThreadParker = ThreadParker()
    private let thread: Mutex<PosixThread?> = Mutex(nil)

    /// `onEnd` is called after each sync.
    init(onEnd: @escaping @Sendable () -> Void) {
        let started = PosixThread { [self] in run(onEnd) }
        thread.withLock { $0 = started }
    }

    /// Whether a sync has begun, and `takeResult` has not yet returned its result.
    var isBusy: Bool { stage.withLock { if case .idle = $0 { false } else { true } } }

    /// When the running sync began.
    var beganAt: ContinuousClock.Instant? {
        stage.withLock { if case .running(_, let since) = $0 { since } else { nil } }
    }

    func begin(_ sync: SidecarSync) {
        assert(!isBusy, "two syncs of the sidecar would run at once")
        stage.withLock { $0 = .running(sync, since: .now) }
        parker.unpark()
    }

    /// Nil unless a sync is over.
    func takeResult() -> (result: Result<SidecarSync, StorageError>, duration: Duration)? {
        stage.withLock { stage in
            guard case .over(let result, let duration) = stage else { return nil }
            stage = .idle
            return (result, duration)
        }
    }

    func stop() {
        assert(!isBusy, "the result of a sync would be lost")
        stage.withLock { $0 = .stopped }
        parker.unpark()
        thread.withLock { $0.take() }?.join()
    }

    private func run(_ onEnd: () -> Void) {
        while true {
            switch stage.withLock({ $0 }) {
            case .running(let sync, let since):
                let result = sync.perform()
                stage.withLock { $0 = .over(result, duration: .now - since) }
                onEnd()
            case .idle, .over:
                _ = parker.park(milliseconds: nil)
            case .stopped:
                return
            }
        }
    }
}

import History
import Jute
import Logging
import Storage
import ZnodeTree

/// One member of a `HistoryTrial`. It calls its real history as a node does, and remembers what that
/// history has promised.
final class HistoryMember {
    /// What ends with the process.
    final class Process {
        let history: ChangeHistory
        let queues: SteppedQueues
        var fetch: HistoryFetch = HistoryFetch()
        /// The next input of `fetch`. It is empty while a job is making it, and nil between attempts.
        var fetchInput: JobResult<HistoryFetch.Input>?
        var handover: HistoryHandover = HistoryHandover()
        /// The least value of `ChangeHistory.revocations`.
        var revocations: Int = 0

        init(_ history: ChangeHistory, _ queues: SteppedQueues) {
            self.history = history
            self.queues = queues
        }
    }

    /// How a member's transactions can differ from the committed ones.
    enum Divergence {
        /// It has applied transactions that a recovery has discarded.
        case forked
        /// It has applied the right transactions with a wrong result.
        case wrong(isKnown: Bool)
    }

    /// A reason for which the floor may rise at any later time, until it is `settled`.
    enum Trouble {
        case slowDisk, failingDisk, retention
        /// Only a start makes the history read all that is damaged.
        case damage
        /// The lost pages show only after a loss of power.
        case failedSync
    }

    static let folder: String = "/data/" + ChangeHistory.folderName

    let id: PeerID
    let disk: MemoryDisk = MemoryDisk()
    private(set) var process: Process?
    /// The transactions that have led to the member's state, and those that it has logged beyond that.
    private(set) var log: [TxnResult] = []
    private(set) var appliedCount: Int = 0
    /// How many transactions the newest snapshot covers.
    private(set) var snapshotCount: Int = 0
    var divergence: Divergence?
    /// Whether its files may have transactions that were discarded.
    var hasForked: Bool = false
    /// Whether it has purged history or had no room for it, and so need not fetch it again.
    var hasGivenUpHistory: Bool = false
    /// Without trouble, the floor is never above this zxid, not even after a loss of power.
    var allowedFloor: Zxid = .zero
    /// Where its hole ended at the last `settle`.
    private(set) var holeEnd: Zxid?
    private(set) var troubles: Set<Trouble> = []
    /// The troubles that may not have shown yet.
    private var latentTroubles: Set<Trouble> = []

    init(id: PeerID) { self.id = id }

    var history: ChangeHistory? { process?.history }
    var applied: Zxid { zxid(after: appliedCount) }
    var hasPower: Bool { disk.changesUntilPowerLoss != 0 }
    var hasHealthyDisk: Bool {
        disk.freeBytes == nil && disk.changesUntilPowerLoss == nil && !disk.failsNextWrite
            && disk.syncsUntilFailure == nil
    }
    var isWrong: Bool { if case .wrong = divergence { true } else { false } }

    private func zxid(after count: Int) -> Zxid { count == 0 ? .zero : log[count - 1].zxid }

    // MARK: Troubles

    func note(_ trouble: Trouble) {
        troubles.insert(trouble)
        if [.damage, .failedSync, .retention].contains(trouble) { latentTroubles.insert(trouble) }
    }

    /// Called when all history is written, synced and read. The history must keep it from now on.
    func settle(floor: Zxid, holeEnd: Zxid?) {
        // The memory may begin earlier than the files.
        let floor = max(floor, holeEnd ?? .zero)
        self.holeEnd = holeEnd
        troubles = latentTroubles
        allowedFloor = troubles.isEmpty ? floor : max(allowedFloor, floor)
    }

    func healDisk() {
        (disk.freeBytes, disk.changesUntilPowerLoss) = (nil, nil)
        (disk.failsNextWrite, disk.syncsUntilFailure) = (false, nil)
    }

    // MARK: Life

    /// Opens the history, and applies the log up to the last transaction that is known to be committed.
    func start(
        _ profile: HistoryTrial.Profile, clock: SteppedQueues.Clock, logger: Logger,
        using random: inout SeededGenerator
    ) throws(StorageError) {
        let least = divergence == nil ? snapshotCount : appliedCount
        let committed = Int.random(in: least...max(least, appliedCount), using: &random)
        let queues = SteppedQueues(clock)
        let history = ChangeHistory(
            try HistoryFiles(
                in: Self.folder, of: StorageIdentity(history: 1, node: id, disk: 1),
                through: zxid(after: committed), on: disk, segmentBytes: profile.segmentBytes),
            from: zxid(after: snapshotCount), retention: profile.retention,
            windowBytes: profile.windowBytes, queues: queues.historyQueues, logger: logger)
        process = Process(history, queues)
        latentTroubles.remove(.damage)
        appliedCount = snapshotCount
        while appliedCount < committed {
            apply(log[appliedCount])
            history.waitIfBehind()
        }
    }

    func stop(powerLoss: Bool, using random: inout SeededGenerator) {
        process.take()?.queues.discardJobs()
        guard powerLoss else { return disk.restart() }
        disk.crash(using: &random)
        // What a failed sync has lost is damage now.
        if latentTroubles.remove(.failedSync) != nil { note(.damage) }
    }

    // MARK: What a node does with its history

    func apply(_ result: TxnResult) {
        guard let history else { return }
        if history.backlog == .nearlyLost { note(.slowDisk) }
        if appliedCount == log.count { log.append(result) }
        appliedCount += 1
        history.applied(result)
    }

    func saveSnapshot() {
        let count = appliedCount
        history?.sync(through: applied)
        if hasPower { snapshotCount = count }
    }

    /// Called when the member finds out that its state is wrong.
    func distrust() {
        divergence = .wrong(isKnown: true)
        allowedFloor = max(allowedFloor, applied)
        process?.revocations += 1
        history?.restart(at: applied, wasWrong: true)
    }

    /// Replaces the data on the disk with a leader's state. Nothing must be applied before `serve`.
    func install(_ state: [TxnResult]) {
        if isWrong {
            distrust()
            history?.sync(through: applied)
        }
        guard hasPower else { return }
        (log, appliedCount, snapshotCount) = (state, state.count, state.count)
        allowedFloor = max(allowedFloor, applied)
        divergence = nil
    }

    func serveInstalledState(wasWrong: Bool) {
        guard let process else { return }
        if wasWrong || applied < process.history.last { process.revocations += 1 }
        process.history.restart(at: applied, wasWrong: wasWrong)
    }
}

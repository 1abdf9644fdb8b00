import Jute
import Logging
import NodeCore
import Replica
import Storage
import Zab
import ZnodeTree

/// One simulated node. When its process ends, only the disk keeps its content. Everything else
/// begins anew at the next start.
final class SimulatedNode {
    let id: PeerID
    unowned let environment: NodeSimulation
    private(set) var disk = MemoryDisk()
    private(set) var hasPower = true
    /// The number of the node's process, counted from the first start.
    private(set) var life = 0
    private(set) var process: SimulatedProcess?
    private(set) lazy var links = SimulatedLinks(of: self)
    private(set) lazy var realHistory: RealHistory? =
        environment.faults.hasRealHistory ? RealHistory(of: self) : nil

    enum PendingExit {
        case death(powerLoss: Bool)
        /// The node has asked for it.
        case restart, failure
    }

    /// What happens to the process at the end of this step.
    private var fate: PendingExit?

    /// When the process continues after a pause. Until then, its inputs wait.
    private var goesOnAt: Int64 = 0
    private var waiting: [Input] = []
    /// The numbers of the requests that the process has read from clients, but has not answered
    /// yet.
    var unanswered: Set<Int> = []
    /// Until this time, no sync of the disk ends.
    var diskHangsUntil: Int64 = 0
    /// A sync that has begun to hang goes on until this time, even if the disk is healed.
    var lastHangEnds: Int64 = 0
    /// By how many milliseconds a slow disk delays each sync.
    var extraSyncDelay: Int64 = 0

    /// The answers that clients get at the end of the step.
    private var answers: [(number: Int, tell: () -> Void)] = []

    /// The integrity that the node would find if it started now.
    private(set) var integrity: LogIntegrity = .empty
    /// The newest epoch and transaction that the node may have acknowledged. If the disk is intact,
    /// it has everything up to this point.
    private(set) var end = LogEnd(epoch: 0, zxid: .zero)
    /// The last transaction of the served state.
    private(set) var served = Zxid.zero
    /// Whether any node had applied a transaction when this process started.
    private(set) var startedAfterCommits = false

    /// How often the protocol has stopped relying on the disk, as before it takes a leader's state.
    var distrusts: Int = 0

    /// Decides whether the process gives up its state.
    var repair: StateRepairPolicy?
    /// Whether the node publishes wrong digests. This ends when its state is replaced.
    var hasWrongDigests = false
    private var recentDigests: [(zxid: Zxid, digest: UInt64)] = []

    init(id: PeerID, environment: NodeSimulation) {
        self.id = id
        self.environment = environment
    }

    var core: Core? { process?.core }
    var replica: Replica? { process?.core.replica }
    var isRunning: Bool { process != nil }
    /// Whether the process ends in this step. If so, its remaining effects are ignored.
    var isDying: Bool { if case .death? = fate { true } else { false } }
    var hasLeft: Bool { process?.core.participation.isActive == false }
    var isVoter: Bool { environment.ensemble.voters.contains(id) }
    /// Whether the node has everything that it has ever acknowledged.
    var isWhole: Bool { integrity == .trusted }
    /// The newest epoch that the node has promised to follow; nil while it does not run.
    var promise: Epoch? { replica?.peer.state.acceptedEpoch }
    /// For how many milliseconds the process is still paused. Packets that it sends now are delayed
    /// by this time.
    var pause: Int64 { max(0, goesOnAt - environment.now) }

    /// The digests that the node publishes.
    var digests: [Zxid: UInt64] {
        Dictionary(uniqueKeysWithValues: recentDigests).mapValues { hasWrongDigests ? ~$0 : $0 }
    }

    /// The lines `server.N` of a machine that was set up for another ensemble.
    var otherLines: Membership?

    private var settings: NodeSettings {
        var options = Replica.Options()
        options.snapshots.transactions = environment.faults.snapshotInterval
        options.ephemeralsAtOnce = 1
        options.keyRetentionMs = NodeSimulation.keyRetention
        var directory = environment.faults.directory
        directory.reserveBytes = environment.faults.reserveBytes
        // Smaller than in production. The allocated space is read at each start, and there are many
        // starts here.
        directory.preallocationBytes = 64 << 10
        let members = otherLines ?? environment.configuredMembers
        var settings = NodeSettings(
            id: id, ensemble: EnsembleMembers(quorum: members.quorum),
            directory: directory
        )
        settings.membership = members
        settings.allowsChanges = environment.memberChanges != nil
        settings.replica = options
        if !environment.faults.hasHeartbeats { settings.timing.silenceLimit = nil }
        // With a short history in memory, learners are synchronized from the log files.
        settings.recentLog = RecentLog.Limits(
            count: environment.faults.recentTransactions,
            batchBytes: 50 * environment.faults.recentTransactions)
        settings.pieceBytes = (log: 600, state: 128)
        settings.longLogBytes = environment.faults.longLogBytes
        // Keep no log files for the history, so that as many as possible are purged.
        settings.retention.historyTime = .zero
        return settings
    }

    // MARK: Life

    func start() {
        guard replica == nil else { return }
        hasPower = true
        life += 1
        startedAfterCommits = environment.historyChecker.last > .zero
        repair = StateRepairPolicy(id: id)
        links = SimulatedLinks(of: self)
        let logger = Logger(label: "") { _ in TraceHandler { [unowned self] in didLog($0) } }
        if life == 1, !environment.faults.beginsEmpty { createInitializeFile() }
        let threads = SimulatedThreads(of: self)
        do throws(StorageError) {
            try finishRewriting(on: disk)
            let opened = try OpenedNode.open(
                settings, on: disk, now: environment.now, logger: logger,
                keepHistory: realHistory?.opener(threads, logger: logger))
            let state = opened.peer.state
            try checkStart(state)
            environment.addTrace("\(id) starts at \(state.log.lastLogged), \(state.integrity)")
            environment.didStart(self, state.integrity)
            if state.integrity == .trusted {
                markTrusted(state, epochOnDisk: opened.epochs.current)
            } else {
                set(state.integrity)
            }
            process = SimulatedProcess(opened, settings, of: self, threads: threads, logger: logger)
        } catch {
            threads.discardWork()
            realHistory?.didStop()
            if disk.changesUntilPowerLoss == 0 { return stop(powerLoss: true) }
            guard disk.freeBytes == nil else {
                environment.addTrace("\(id) cannot start: \(error)")
                return environment.after(500) { [self] in start() }
            }
            return environment.fail("\(id) cannot start: \(error)")
        }
        didReplaceState()
        deliver(life) { [self] _, _ in
            core?.start()
            process?.port?.tickPeriodically()
        }
        environment.openElectionConnections(self)
    }

    /// As `aviary serve` does first.
    private func finishRewriting(on disk: MemoryDisk) throws(StorageError) {
        try NewFolders(beside: settings.directory, now: environment.wallClock, on: disk).recover()
    }

    private func didLog(_ line: String) {
        environment.addTrace("\(id): \(line)")
        realHistory?.didLog(line)
        if line.hasPrefix("wrote snapshot") { environment.count(.snapshotWritten) }
        if line.hasPrefix("this node has written its state") {
            environment.count(.filesWrittenAgain)
        }
        if line.hasPrefix("purged") { environment.count(.logPurged) }
    }

    /// Checks the start of a node that relies on its disk. The disk must have everything that the
    /// node has ever acknowledged, even if the machine loses its power now.
    private func checkStart(_ state: PeerState) throws(StorageError) {
        guard state.integrity == .trusted else { return }
        let last = state.log.lastLogged
        guard last >= end.zxid else {
            return environment.fail("\(id) starts with \(last), but has acknowledged \(end.zxid)")
        }
        guard environment.random.oneIn(4) else { return }
        guard try stateAfterPowerLoss(on: disk.copy()).log.lastLogged >= last else {
            return environment.fail("\(id) relies on \(last), which is only in the system's memory")
        }
    }

    /// What a start finds on a copy of this node's disk, after a loss of power.
    func stateAfterPowerLoss(on copy: MemoryDisk) throws(StorageError) -> PeerState {
        (copy.freeBytes, copy.changesUntilPowerLoss) = (nil, nil)
        (copy.failsNextSync, copy.failsNextWrite) = (false, false)
        copy.crash(using: &environment.random)
        let logger = Logger(label: "") { _ in SwiftLogNoOpLogHandler() }
        try finishRewriting(on: copy)
        let again = try OpenedNode.open(settings, on: copy, now: environment.now, logger: logger)
        return again.peer.state
    }

    /// Whether a copy of the disk opens with the lines of these voters.
    func opens(withVoters voters: [PeerID]) -> Bool {
        var edited = settings
        edited.membership = .simulated(voters: voters, observers: [])
        edited.ensemble = EnsembleMembers(quorum: edited.membership.quorum)
        let copy = disk.copy()
        copy.restart()
        let logger = Logger(label: "") { _ in SwiftLogNoOpLogHandler() }
        do throws(StorageError) {
            _ = try OpenedNode.open(edited, on: copy, now: environment.now, logger: logger)
            return true
        } catch {
            return false
        }
    }

    /// Creates the marker file that allows an empty disk, or other voters. An operator does this in an
    /// ensemble with ZooKeeper servers, or to force a start.
    func createInitializeFile() {
        do throws(StorageError) {
            for folder in environment.faults.folders { try disk.makeDirectory(folder) }
            try disk.replaceContent(
                of: MarkerFiles(environment.faults.directory, on: disk).initialize.path, with: [])
        } catch {
            environment.fail("\(id) has no room for a marker: \(error)")
        }
    }

    /// Ends the process, or cuts the power of the whole machine.
    func stop(powerLoss: Bool) {
        realHistory?.didStop()
        // What the process releases must not remove its unfinished files.
        disk.changesUntilPowerLoss = 0
        (goesOnAt, waiting, answers, unanswered) = (0, [], [], [])
        (process, fate, links) = (nil, nil, SimulatedLinks(of: self))
        if powerLoss {
            hasPower = false
            disk.crash(using: &environment.random)
        } else {
            disk.restart()
        }
    }

    /// Replaces the disk while the node is down.
    func replaceDisk(_ other: MemoryDisk) {
        precondition(replica == nil, "a node that runs has its disk")
        disk = other
        realHistory?.didReplaceDisk()
        integrity = .empty
        end = LogEnd(epoch: 0, zxid: .zero)
    }

    func set(_ integrity: LogIntegrity) {
        self.integrity = integrity
        if case .mayHaveLost(let bound?) = integrity { end = bound }
    }

    func didSync(through zxid: Zxid) {
        if isWhole { end.zxid = max(end.zxid, zxid) }
    }

    func mayHaveCut(after zxid: Zxid) {
        if isWhole { end.zxid = min(end.zxid, zxid) }
    }

    func didEnterEpoch(_ epoch: Epoch) {
        if isWhole { end.epoch = epoch }
    }

    /// Called when the node can rely on its history as it is now.
    func markTrusted(_ state: PeerState, epochOnDisk: Epoch) {
        integrity = .trusted
        // The epoch is taken from the disk, because the epoch in memory is perhaps not saved yet.
        let durable = state.log.durable
        end = LogEnd(epoch: max(epochOnDisk, durable.epoch), zxid: durable)
    }

    // MARK: Steps

    /// An input for a replica, as a closure that runs when the replica processes it.
    typealias Input = (Replica, Milliseconds) -> Void

    /// Gives an input to a process, immediately or after its pause. Does nothing if the process has
    /// ended.
    ///
    /// - Parameters:
    ///   - life: The number of the process, counted from the first start.
    ///   - isFromClient: Whether the input comes from a client. Each client has its own connection,
    ///     so the process can read this input before or after other waiting inputs.
    ///   - input: The input.
    func deliver(_ life: Int, isFromClient: Bool = false, _ input: @escaping Input) {
        guard life == self.life, replica != nil else { return }
        if pause > 0 || !waiting.isEmpty {
            guard isFromClient else { return waiting.append(input) }
            if environment.random.oneIn(2) { return waiting.insert(input, at: 0) }
            environment.after(pause + 1) { [self] in deliver(life, input) }
        } else {
            step(input)
        }
    }

    /// Gives a process something that comes from another member, unless its connections are closed.
    func receive(_ life: Int, _ input: @escaping (Core) -> Void) {
        deliver(life) { [self] _, _ in if let core, !links.isStopped { input(core) } }
    }

    func deliverZabInput(_ life: Int, _ input: Zab.Input) { receive(life) { $0.step(input) } }

    private func step(_ input: Input) {
        if let process, let replica = process.core.replica {
            let committed = replica.peer.state.log.lastCommitted
            process.core.beginBatch()
            input(replica, environment.now)
            while !isDying, process.threads.takeBatch() { process.core.endBatch() }
            if !isDying { checkInvariants(of: process, committedBefore: committed) }
        }
        finishStep()
    }

    private func checkInvariants(of process: SimulatedProcess, committedBefore: Zxid) {
        do throws(InvariantViolation) {
            try process.core.checkInvariants(committedBefore: committedBefore)
            try process.port?.checkInvariants()
        } catch {
            environment.fail("at \(id), \(error)")
        }
    }

    /// Called when the replica's thread uses the disk.
    func waitForDisk() {
        if diskHangsUntil > environment.now { freeze(for: diskHangsUntil - environment.now) }
    }

    /// Called when the replica's thread has saved an epoch, which takes five syncs. Virtual time
    /// does not advance within a step, so the core cannot measure this delay itself.
    func waitForEpochFiles() {
        guard extraSyncDelay > 0 else { return }
        let duration = 5 * extraSyncDelay
        freeze(for: pause + duration)
        deliverZabInput(life, .wasBusy(for: duration))
    }

    func freeze(for duration: Int64) {
        guard replica != nil else { return }
        goesOnAt = max(goesOnAt, environment.now + duration)
        let life = life
        environment.after(duration) { [self] in
            while life == self.life, pause == 0, !waiting.isEmpty { step(waiting.removeFirst()) }
        }
    }

    /// Whether to perform the next effect. Sometimes this method ends the process instead, because
    /// a real process can end between any two effects.
    func survivesNextEffect() -> Bool {
        if !isDying, environment.mayDieInsideStep() {
            environment.count(.processDiedInsideStep)
            scheduleExit(.death(powerLoss: false))
        }
        return !isDying
    }

    func scheduleExit(_ fate: PendingExit) { if !isDying { self.fate = fate } }

    func finishStep() {
        if case .restart? = fate { core?.stop() }
        if disk.changesUntilPowerLoss == 0 {
            environment.count(.powerLostInsideDiskOperation)
            fate = .death(powerLoss: true)
        }
        if case .failed(let error, _)? = core?.participation, error.reason == nil, error != .dead {
            environment.fail("\(id) cannot use its disk: \(error)")
        }
        if !answers.isEmpty {
            for answer in exchange(&answers, with: []).sorted(by: { $0.number < $1.number }) {
                answer.tell()
            }
        }
        switch fate {
        case nil: break
        case .death(let powerLoss): environment.stop(self, powerLoss: powerLoss)
        case .restart: environment.restart(self)
        case .failure: environment.restartAfterFailure(self)
        }
    }

    // MARK: Clients

    /// Makes a completion that gives the answer to the client at the end of the step, unless the
    /// process ends earlier.
    func makeCompletion<Outcome: Sendable>(
        _ number: Int, _ tell: @escaping (Outcome) -> Void
    ) -> @Sendable (Outcome) -> Void {
        let answer = Answer(node: self, tell: tell)
        return { outcome in answer.give(outcome, number) }
    }

    // `@unchecked Sendable` is correct, because a simulation runs on a single thread.
    private final class Answer<Outcome: Sendable>: @unchecked Sendable {
        let node: SimulatedNode
        let tell: (Outcome) -> Void

        init(node: SimulatedNode, tell: @escaping (Outcome) -> Void) {
            self.node = node
            self.tell = tell
        }

        func give(_ outcome: Outcome, _ number: Int) {
            node.unanswered.remove(number)
            if node.isDying { return }
            node.answers.append((number, { self.tell(outcome) }))
        }
    }

    // MARK: What is served

    /// Called when a transaction was applied to the served tree.
    func didApply(_ result: TxnResult) {
        guard !isDying, let replica else { return }
        let digest = replica.served.read { $0.digest }
        environment.didApply(result, digest, after: served, at: self)
        recentDigests = recentDigests.suffix(7) + [(result.zxid, digest)]
        served = result.zxid
    }

    /// Called when another tree has replaced the served one.
    func didReplaceState() {
        guard !isDying, let replica else { return }
        let (zxid, digest) = replica.served.read { ($0.lastApplied, $0.digest) }
        environment.didReplaceState(zxid, digest, at: self)
        (recentDigests, hasWrongDigests) = ([(zxid, digest)], false)
        served = zxid
    }
}

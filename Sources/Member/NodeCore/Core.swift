package import Basics
package import Jute
package import Logging
package import Replica
import Storage
package import Zab
import ZnodeTree

/// One member: it gives inputs to its replica in batches, performs the replica's effects, and carries
/// out what the policies decide. It has no thread, clock or socket of its own, so production and the
/// simulation run the same code.
///
/// Used only on the replica's thread.
package final class Core {
    /// What a core is given.
    package struct Environment {
        package let threads: any NodeThreads
        package let links: any PeerLinks
        /// Must outlive the core.
        package unowned let host: any NodeHost
        package let logger: Logger

        package init(
            threads: any NodeThreads, links: any PeerLinks, host: any NodeHost, logger: Logger
        ) {
            self.threads = threads
            self.links = links
            self.logger = logger
            self.host = host
        }
    }

    package let settings: NodeSettings
    package let served: ServedTree
    package let link = WeakLink<Core>()
    package let statusPublisher: StatusPublisher
    package let recoveryCoordinator: RecoveryCoordinator
    package let digests: DigestLog
    /// Nil after the node has stopped.
    package private(set) var replica: Replica?
    /// Nil without a client port, and after the node has stopped.
    package var service: (any ReplicaThreadService)?
    package internal(set) var participation = Participation.active
    /// The last `DiskMark` that this process has announced.
    package internal(set) var diskMark: Zxid = .zero

    let threads: any NodeThreads
    let links: any PeerLinks
    unowned let host: any NodeHost
    let logger: Logger
    let storage: NodeStorage
    let space: SpaceManager
    let writeQueue: WriteQueue
    var diskMarkSchedule: DiskMarkSchedule = DiskMarkSchedule()
    var statusBuilder = StatusBuilder()
    var operatorLog: OperatorLog
    var knownServers: KnownServers
    /// See `OpenedNode.hasOutdatedMembers`.
    var hasOutdatedMembers: Bool
    /// As on the disk; see `PeerState.hasZooKeeperLog`.
    var hasZooKeeperLog: Bool
    /// Why the node is held when it starts; nil if it is not held.
    private let initialHold: HoldReason?
    private var replicaTimer: ReplicaTimer
    private var isBatchOpen = false

    /// - Parameters:
    ///   - opened: What is on the disk.
    ///   - settings: The settings with which it was opened.
    ///   - environment: Threads, clocks and connections.
    ///   - log: Has the opened log, and posts its completions to `handleLogCompletion`.
    ///   - history: Gets the applied transactions.
    ///   - random: Real or seeded.
    ///   - interceptor: Stands between the replica and this core, to see or drop each effect.
    package init(
        opened: borrowing OpenedNode, settings: NodeSettings, environment: Environment,
        log: any LogThread,
        history: any HistoryThread, random: any RandomNumberGenerator & Sendable,
        interceptor: (any ReplicaEnvironment)? = nil
    ) {
        self.settings = settings
        threads = environment.threads
        links = environment.links
        logger = environment.logger
        host = environment.host
        served = ServedTree(opened.tree)
        statusPublisher = StatusPublisher(settings.timing)
        storage = NodeStorage(
            directory: opened.directory, log: log, epochs: opened.epochs, history: history,
            found: (opened.sinceSnapshot.transactions, opened.sinceSnapshot.bytes),
            settings: settings, threads: threads, logger: logger)
        recoveryCoordinator = RecoveryCoordinator(
            opened.directory, firstMembers: settings.firstMembers, statusPublisher: statusPublisher,
            threads: threads,
            logger: logger)
        digests = DigestLog(exactAfter: opened.exactAfter)
        initialHold = opened.hold
        hasOutdatedMembers = opened.hasOutdatedMembers
        hasZooKeeperLog = opened.peer.state.hasZooKeeperLog
        space = SpaceManager(settings, storage, threads: threads, logger: logger)
        writeQueue = WriteQueue(history)
        operatorLog = OperatorLog(logger, initializePath: opened.directory.markers.initialize.path)
        knownServers = KnownServers(configured: settings.membership.servers, hasTLS: links.hasTLS)
        replicaTimer = ReplicaTimer(settings.timing)
        replica = Replica(
            peer: opened.peer, served: served, options: settings.replica,
            environment: interceptor ?? self,
            random: random, clock: wallClock, exactAfter: opened.exactAfter,
            sinceSnapshot: opened.sinceSnapshot)
        // Before any client can write: otherwise each start would accept writes for a moment, even if
        // the log is too long.
        space.start(with: served)
        membersChanged(opened.peer.state.memberships?.servers)
        link.attach(self)
    }

    deinit { link.detach() }

    package var now: Milliseconds { threads.now }
    package var currentEpochOnDisk: Epoch { storage.epochs.current }

    /// Called at the start, and whenever the members have changed. Nil stands for static members.
    func membersChanged(_ servers: [Server]?) {
        if let servers { links.setMembers(servers) }
        updateKnownServers()
        let quorum = replica?.peer.state.memberships?.committed.quorum ?? settings.ensemble.quorum
        space.setQuorum(quorum)
        writeQueue.voters = quorum.voters.count
        publishStatus()
    }

    package func publishStatus() {
        guard let replica else { return }
        let now = now
        var status = statusBuilder.status(
            of: replica, participation: participation, space: space.present, settings: settings,
            connected: links.connected, now: now
        )
        status.damagedViews = storage.snapshots.damagedViews
        statusPublisher.publish(status, now: now)
    }

    // MARK: Batches

    /// Begins a batch, unless one is open. All inputs of one turn of the event loop are a batch. At
    /// the end of the turn, there is one write to each connection, one write to the log and one
    /// wake-up for all answers.
    package func beginBatch() {
        guard let replica else { return }
        replica.refusesGrowth = space.refusesGrowth(leader: replica.status.leader)
        if !exchange(&isBatchOpen, with: true) { host.endBatchSoon() }
    }

    /// Tells the protocol what has happened, as a part of the present batch.
    package func step(_ input: Input) {
        beginBatch()
        replica?.step(input, now: now)
    }

    /// Runs the jobs of other threads.
    package func run(_ jobs: [NodeThreads.Job]) {
        guard !jobs.isEmpty, replica != nil else { return }
        beginBatch()
        for job in jobs {
            job(self)
            sendHeartbeatsIfBusy(now)
        }
    }

    package func endBatch() {
        // The requests of each `ReplicaThreadService` are a part of this batch.
        service?.submitRequests()
        isBatchOpen = false
        guard let replica else { return }
        // Before any other member hears of this batch.
        if statusBuilder.hasStoppedBeingOnlyVoter(replica, participation) { publishStatus() }
        flush()
        let now = now
        if diskMarkSchedule.takeDue(now: now) { schedule { $0.renewDiskMark() } }
        if statusBuilder.isDue(now) || statusBuilder.extraBytes != replica.extraBytes {
            for input in space.checkSpaceAndLeadership(replica, now: now) { step(input) }
            publishStatus()
        }
        if participation.isActive,
            let delay = replicaTimer.delay(until: replica.nextDeadline, now: now)
        {
            host.setTimer(after: delay)
        }
    }

    /// Writes the transactions of a batch, sends its packets, and reports that it has ended.
    private func flush() {
        // A leader does not sync on this thread. During the sync, the followers' acknowledgements
        // arrive, and this thread must handle them.
        let writesAtOnce = storage.mayWriteAtOnce && replica?.status.role != .leading
        let isActive = participation.isActive
        if isActive {
            if !writesAtOnce { storage.flushAppends() }
            links.flush()
        }
        host.batchEnded()
        service?.flush()
        if isActive, writesAtOnce { storage.writeAppends() }
    }

    // MARK: Timer

    package func timerFired() {
        replicaTimer.fired()
        beginBatch()
        replica?.tick(now: now)
    }

    func sendHeartbeatsIfBusy(_ now: Milliseconds) {
        if replicaTimer.isHeartbeatDue(now) { sendHeartbeats() }
    }

    package func continueWork() { sendHeartbeatsIfBusy(now) }

    package func beginLongWork() {
        replicaTimer.isInLongWork = true
        sendHeartbeats()
    }

    private func sendHeartbeats() {
        guard let replica, participation.isActive else { return }
        for effect in replica.peer.heartbeatsWhileBusy(isBeforeLongWork: replicaTimer.isInLongWork)
        {
            perform(effect)
        }
        links.flush()
    }

    // MARK: Taking part

    /// Begins the first election.
    package func start() {
        recoveryCoordinator.pollForFlag()
        watchFiles(on: threads.makeQueue(.space))
        step(.start(heldFor: initialHold))
        // A long log gets its snapshot before a leader adds to it. But the folder of a held node may
        // belong to another ensemble.
        if storage.isLogLong, initialHold == nil, replica?.peer.state.integrity == .trusted {
            replica?.requestSnapshot()
        }
    }

    package func stop() {
        guard let replica else { return }
        replica.stop()
        service.take()?.stop()
        flush()
        (participation, self.replica) = (.stopped, nil)
        disconnect()
        recoveryCoordinator.stop()
        space.stop()
        storage.stop()
        // Waiting writes fail now, because the node stops.
        writeQueue.release(now: .max)
    }

    func restart(because reason: String) {
        guard participation.isActive else { return }
        participation = .restarting
        logger.notice("\(reason): this node restarts from its disk")
        recoveryCoordinator.restartNow()
    }

    /// Called when a necessary operation on the disk has failed. `bytes` is how much more space it
    /// needs.
    func storageFailed(_ error: StorageError, _ reason: String, needing bytes: Int = 0) {
        // The error `.dead` only says that the log has failed before.
        let cause = error == .dead ? storage.log.failure ?? error : error
        guard let next = participation.afterStorageError(cause, monitorsSpace: space.isWatched)
        else { return }
        let wasActive = exchange(&participation, with: next).isActive
        if next == .rewriting {
            logger.critical("\(reason): \(cause): this node refuses writes until it has new files")
            schedule { $0.rewriteFiles() }
        } else if next.hasFailed {
            logger.critical("\(reason): \(error): this node takes no part any more, and ends")
            // In this time, the other members poll this node, and read the reason in its status.
            schedule(after: 3_000) { core in
                if core.mayForgetState() { core.host.fail("\(reason): \(error)") }
            }
        } else {
            logger.critical("\(reason): \(error): this node takes no part until there is room")
            space.didLeaveEnsemble(needing: bytes)
        }
        // The replica may still be performing its effects.
        if wasActive { schedule { $0.finishLeavingEnsemble() } } else { publishStatus() }
    }

    private func finishLeavingEnsemble() {
        guard let replica else { return }
        replica.stop()
        service?.statusChanged()
        flush()
        storage.cancelSnapshotWait()
        disconnect()
        publishStatus()
    }

    private func disconnect() {
        host.setTimer(after: nil)
        links.stop()
    }

    func schedule(after delay: Milliseconds = 0, _ work: @escaping (Core) -> Void) {
        host.schedule(after: delay) { work(self) }
    }

    func handleSpaceMeasurement(_ found: SpaceMonitor.Measurement) {
        guard let replica,
            space.applyRemedies(found, replica: replica, participation: participation),
            mayForgetState()
        else { return }
        logger.notice("there is room again: this node restarts")
        recoveryCoordinator.restartNow()
    }
}

extension Core {
    /// Checks this member and all its parts, between two batches. `committedBefore` is the last
    /// transaction that was committed before the batch.
    package func checkInvariants(committedBefore: Zxid) throws(InvariantViolation) {
        try invariant((replica == nil) == (participation == .stopped), "a node has a replica")
        // A node that has left drops effects, so its parts need not agree.
        guard let replica, participation.isActive else { return }
        try replica.checkInvariants(committedBefore: committedBefore)
        try invariant(!storage.hasUnsentAppends, "each batch passes its transactions to the log")
        try invariant(
            storage.epochs.accepted == replica.peer.state.acceptedEpoch, "acceptedEpoch is saved")
        try invariant(
            storage.epochs.current == replica.peer.state.currentEpoch, "currentEpoch is saved")
    }
}

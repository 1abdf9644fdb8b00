import Jute
import Logging
import NIOCore
import PeerTransport
import Replica
import Storage
import Zab
import ZnodeTree

/// The replica's thread: one event loop that owns the protocol, the connections to other servers
/// and the timers. No other thread uses this object.
///
/// The sockets belong to the same loop, so that a packet reaches the protocol without a change of
/// thread, a lock or a wake-up.
final class NodeLoop {
    let logger: Logger
    let settings: NodeSettings
    let shared: NodeShared
    let served: ServedTree
    let storage: NodeStorage
    let desk: RecoveryDesk
    let digests: DigestLog
    /// Why the node is held when it starts; nil if it is not held.
    let initialHold: Hold?
    /// See `OpenedNode.hasOutdatedMembers`.
    var hasOutdatedMembers: Bool
    var spaceGuard: SpaceGuard
    /// The time when this node became unfit to lead, or when it last gave up the leadership because
    /// it was unfit. See `leaveLeadershipIfUnfit`.
    private var unfitSince: Milliseconds?
    /// When this node last had too little room.
    private var lastFullAt: Milliseconds?
    /// How long a leader that is unfit to lead waits before it gives up the leadership.
    private var patienceIfUnfit = NodeLoop.shortestPatience
    /// Nil if no disk space is reserved.
    let roomWatch: RoomWatch?
    let writeQueue: WriteQueue
    /// An empty buffer. It is swapped with the mailbox's buffer, so that both buffers are used
    /// again and again.
    private var spareJobs: [NodeShared.Job] = []
    /// Nil after the node has stopped.
    private(set) var replica: Replica?

    /// Nil without a client port, and after the node has stopped.
    var companion: (any ReplicaCompanion)?
    /// Limits the warnings about them.
    var mixedQueues = Throttle()

    let election: ElectionTransport?
    let listener: QuorumListener
    var leaderConnection: LeaderConnection?
    /// Limits the log lines about failed attempts to connect to a leader.
    var failedDials = Throttle()
    /// Limits the log lines about members of other ensembles.
    var refusedOutsiders = Throttle()
    var quorumAddresses: [PeerID: PeerAddress]

    private var isBatchOpen = false
    var timer: Scheduled<Void>?
    private var timerAt = Milliseconds.max
    private var nextBusyBeat: Milliseconds = 0
    /// Whether a long step was announced since the timer last fired. Further long steps may follow,
    /// so all heartbeats until the next tick ask the learners for patience.
    private var isInLongWork = false
    private var nextPublication: Milliseconds = 0
    /// Limits how often the allocator is asked, because it locks all its arenas to answer.
    private var fragmentationChecks = Throttle()
    private(set) var hasServed = false
    private var leaderlessSince: Milliseconds?
    /// When the last message arrived from each server (in an election, or as an earlier leader),
    /// from each learner, and from the leader.
    var heardFromServers: [PeerID: Milliseconds] = [:]
    var heardFromLearners: [LearnerConnection: Milliseconds] = [:]
    var heardFromLeader: Milliseconds?
    /// See `NodeStatus.silentLeaders`.
    var silentLeaders: [PeerID: ContinuousClock.Instant] = [:]
    /// Whether the node has left the ensemble, because its disk is full or has failed, or because it
    /// restarts from its disk. `SpaceGuard.waitsForSpace` is true only for a full disk.
    var hasLeft = false
    /// Whether the node has left because its disk has failed. The process is then about to end.
    var hasDiskFailed = false
    private(set) var isStopping = false

    /// Opens the data directory, on the replica's thread.
    init(_ settings: NodeSettings, _ shared: NodeShared, logger: Logger) throws(StorageError) {
        let disk = PosixDisk()
        let directory = settings.directory
        let memoryBytes = disk.memoryBytes
        var settings = settings
        for folder in [directory.dataDirectory, directory.logDirectory].compactMap({ $0 }) {
            settings.fit(diskOf: try disk.totalBytes(in: folder), memoryOf: memoryBytes)
        }
        let retention = settings.retention
        var opened = try OpenedNode.open(
            settings, on: disk, now: monotonicMillis(), logger: logger
        ) { start, committed, identity throws(StorageError) in
            ChangeHistory(
                try HistoryFiles(
                    in: directory.dataDirectory + "/" + ChangeHistory.folderName, of: identity,
                    through: committed, on: disk,
                    segmentBytes: min(16 << 20, retention.historyBytes / 8)),
                from: start, retention: retention, logger: logger)
        }
        guard let history = opened.history, let openedLog = opened.log.take() else {
            preconditionFailure("a history was asked for, and the log has no other owner")
        }
        let log = LogWriter(openedLog, slowSync: settings.slowSync) { completion in
            shared.post { loop, replica in
                switch completion {
                case .persisted(let generation, let zxid):
                    replica.logged(through: zxid, generation: generation, now: loop.now)
                case .failed(let error):
                    loop.storageFailed(error, "the log cannot be written")
                }
            }
        }
        self.logger = logger
        self.settings = settings
        self.shared = shared
        served = ServedTree(opened.tree)
        storage = NodeStorage(
            directory: opened.directory, log: log, epochs: opened.epochs, history: history,
            found: (opened.sinceSnapshot.transactions, opened.sinceSnapshot.bytes),
            settings: settings, logger: logger)
        let desk = RecoveryDesk(
            opened.directory, dataDirectory: directory.dataDirectory,
            firstMembers: settings.firstMembers, on: disk, logger: logger)
        self.desk = desk
        digests = DigestLog(exactAfter: opened.exactAfter)
        initialHold = opened.hold
        hasOutdatedMembers = opened.hasOutdatedMembers
        spaceGuard = SpaceGuard(
            settings.id, of: settings.ensemble.quorum, room: opened.directory.room,
            memoryBytes: memoryBytes)
        roomWatch = opened.directory.room.map { room in
            RoomWatch(
                room, logger: logger, comeBack: { desk.restartNow() },
                makeRoom: { shared.post { loop, replica in loop.makeRoom(replica) } })
        }
        writeQueue = WriteQueue(history)
        quorumAddresses = settings.quorumAddresses
        // A ZooKeeper follower that has received a state reads nothing until it has written its own
        // snapshot. Meanwhile, the next transactions wait in the listener, so its limit must be
        // high.
        listener = QuorumListener(
            eventLoop: shared.eventLoop, logger: logger,
            outboundLimit: max(64 << 20, memoryBytes / 16) + 16 * settings.replica.extraBytes,
            tls: settings.election?.tls)
        election = settings.election.map {
            ElectionTransport($0, eventLoop: shared.eventLoop, logger: logger)
        }
        replica = Replica(
            peer: opened.peer, served: served, options: settings.replica, environment: self,
            random: SystemRandomNumberGenerator(), clock: Node.wallClock,
            exactAfter: opened.exactAfter, sinceSnapshot: opened.sinceSnapshot)
        membersChanged(opened.peer.state.memberships?.servers)
    }

    /// Called at the start, and whenever the members have changed.
    ///
    /// - Parameter servers: The servers that the protocol may talk to; nil for static members.
    func membersChanged(_ servers: [Server]?) {
        if let servers {
            let byID = Dictionary(uniqueKeysWithValues: servers.map { ($0.id, $0) })
            election?.peers = byID.mapValues { PeerAddress($0.electionAddress) }
            quorumAddresses = byID.mapValues { PeerAddress($0.quorumAddress) }
        }
        spaceGuard.quorum = quorum
        writeQueue.voters = quorum.voters.count
        publishStatus(now)
    }

    /// The quorum of the committed members.
    private var quorum: QuorumVerifier {
        replica?.peer.state.memberships?.committed.quorum ?? settings.ensemble.quorum
    }

    var now: Milliseconds { monotonicMillis() }

    var eventLoop: any EventLoop { shared.eventLoop }

    /// This object, for closures that run on the event loop later.
    var bound: NIOLoopBound<NodeLoop> { NIOLoopBound(self, eventLoop: eventLoop) }

    /// Passes inputs to the replica. All inputs of one turn of the event loop are a batch. At the
    /// end of the turn, there is one write to each connection, one write to the log and one wake-up
    /// for all answers.
    func batch(_ inputs: (Replica, Milliseconds) -> Void) {
        guard let replica, !isStopping else { return }
        replica.refusesGrowth = refusesGrowth
        inputs(replica, now)
        if isBatchOpen { return }
        isBatchOpen = true
        // The event loop runs this closure in the same turn, after it has handled all sockets that
        // are ready.
        eventLoop.execute { [bound] in bound.value.endBatch() }
    }

    /// Tells the protocol what has happened, as a part of the present batch.
    func step(_ input: Input) {
        batch { replica, now in replica.step(input, now: now) }
    }

    private func endBatch() {
        // The companion's requests are a part of this batch.
        if !isStopping { companion?.work() }
        isBatchOpen = false
        if isStopping { return }
        flush()
        let now = now
        if now >= nextPublication {
            watchTreeSize()
            leaveLeadershipIfUnfit(now)
            publishStatus(now)
        }
        reschedule(now)
    }

    private func watchTreeSize() {
        let (treeBytes, pathBytes) = served.read { ($0.liveBytes, $0.pathBytes) }
        // Until then, a leader's state may need the room.
        if replica?.status.isSynchronized == true { spaceGuard.note(pathBytes: pathBytes) }
        keepRoomForSnapshot()
        if fragmentationChecks.isDue(after: .seconds(1)) {
            spaceGuard.fragmentedBytes = settings.fragmentedBytes()
        }
        guard spaceGuard.note(treeBytes: treeBytes) else { return }
        if spaceGuard.isMemoryLow {
            logger.error("the memory is nearly full: only reads and deletes are served")
        } else {
            logger.notice("the memory has room again")
        }
    }

    /// Lets another server lead if this leader has too little room, or if its disk is much too
    /// slow. The leader first waits some seconds, so that the members can tell each other whose
    /// disks are full.
    private func leaveLeadershipIfUnfit(_ now: Milliseconds) {
        let isSlow = storage.isTooSlowToLead
        if spaceGuard.isFullHere { lastFullAt = now }
        guard let replica, isSlow || spaceGuard.isFullHere else {
            // A disk that has room only for a moment does not make the leader wait again.
            if let lastFullAt, now - lastFullAt < Self.shortestPatience { return }
            (unfitSince, patienceIfUnfit) = (nil, Self.shortestPatience)
            return
        }
        // Ask the other voters to prefer other candidates in the next election. Stop asking when
        // there is no leader, because perhaps only this server can lead.
        if replica.status.isSynchronized { step(.pause) }
        let since = unfitSince ?? now
        unfitSince = since
        let followers = Set(replica.peer.learners.filter { $0.isActive }.map { $0.id })
        guard now - since >= patienceIfUnfit,
            isSlow
                ? quorum.isQuorum(followers)
                : spaceGuard.prefersOtherLeader(among: followers)
        else { return }
        // This server may be elected again, if only its history is complete. So the next time, it
        // waits twice as long before it gives up the leadership.
        unfitSince = now
        patienceIfUnfit *= 2
        let reason =
            isSlow
            ? "the disk of this server is too slow"
            : "this server has too little room, and others have enough"
        step(.resign(reason: reason))
    }

    private static let shortestPatience: Milliseconds = 5_000

    /// Whether this node refuses writes that make data grow. A leader also refuses them if they
    /// come from other servers.
    var refusesGrowth: Bool { spaceGuard.refuses(leader: replica?.status.leader) }

    func drainMailbox() {
        var jobs = exchange(&spareJobs, with: [])
        shared.mailbox.takeAll(into: &jobs)
        if !jobs.isEmpty {
            batch { replica, _ in
                for job in jobs {
                    job(self, replica)
                    beatIfBusy(now)
                }
            }
            jobs.removeAll(keepingCapacity: true)
        }
        spareJobs = jobs
    }

    // MARK: Clients' writes

    func submit(
        _ write: Write, _ caller: Caller, cameAfter: Zxid? = nil, deadline: Milliseconds,
        _ complete: @escaping WriteCompletion
    ) {
        guard let replica, !isStopping else { return complete(.unavailable(.stopping)) }
        // Perhaps the deadline has passed while the write was in a queue.
        if now >= deadline { return complete(.unavailable(.busy)) }
        if spaceGuard.waitsForSpace || (refusesGrowth && write.grows(for: caller)) {
            return complete(.refused(.init(.noSpace)))
        }
        if hasLeft { return complete(.unavailable(.stopping)) }
        var caller = caller
        let complete = writeQueue.tracking(write, &caller, complete)
        replica.submit(
            write, caller, cameAfter: cameAfter, deadline: deadline, now: now, complete: complete)
    }

    func queueWrite(
        _ write: Write, until latest: Milliseconds, _ submit: @escaping (_ hasRoom: Bool) -> Void
    ) {
        if writeQueue.isEmpty { scheduleRelease() }
        writeQueue.wait(write, until: latest, then: submit)
    }

    private func scheduleRelease() {
        eventLoop.scheduleTask(in: .milliseconds(10)) { [bound] in bound.value.releaseWrites() }
    }

    private func releaseWrites() {
        batch { _, now in writeQueue.release(now: now) }
        if !writeQueue.isEmpty { scheduleRelease() }
    }

    // MARK: Timer

    private func reschedule(_ now: Milliseconds) {
        guard let replica, !hasLeft else { return }
        let deadline = max(now + 1, min(replica.nextDeadline, now + 250))
        // If the timer already fires earlier, it is kept. A timer that fires too early costs
        // little. If it fires too late, the node can lose its leader.
        guard deadline < timerAt || timer == nil else { return }
        timer?.cancel()
        timerAt = deadline
        timer = eventLoop.scheduleTask(in: .milliseconds(deadline - now)) { [bound] in
            bound.value.timerFired()
        }
    }

    /// Sends heartbeats in the middle of a long turn of the loop, in which the timer cannot fire.
    /// Otherwise a burst of costly requests would cause an election. A turn that lasts for
    /// `syncLimit` ticks should cause one.
    func beatIfBusy(_ now: Milliseconds) {
        guard now > timerAt, now >= nextBusyBeat, let interval = settings.timing.heartbeatInterval,
            now - timerAt >= interval / 2, now - timerAt < settings.timing.syncPeriod
        else { return }
        nextBusyBeat = now + interval
        beat()
    }

    func beginLongWork() {
        isInLongWork = true
        beat()
    }

    func continueWork() { beatIfBusy(now) }

    private func beat() {
        guard let replica, !hasLeft else { return }
        replica.peer.heartbeatsWhileBusy(isBeforeLongWork: isInLongWork).forEach(perform)
        listener.flush()
        leaderConnection?.flush()
    }

    private func timerFired() {
        timer = nil
        isInLongWork = false
        batch { replica, now in replica.tick(now: now) }
    }

    // MARK: Status

    func publishStatus(_ now: Milliseconds) {
        guard let replica else { return }
        nextPublication = now + 250
        let peer = replica.peer
        var protocolStatus = replica.status
        if hasLeft { protocolStatus.leave() }
        if protocolStatus.isSynchronized {
            hasServed = true
            leaderlessSince = nil
        } else {
            leaderlessSince = leaderlessSince ?? now
        }
        shared.publish(
            NodeStatus(
                id: peer.state.id, protocolStatus: protocolStatus,
                membership: peer.state.memberships?.committed ?? settings.membership,
                quorum: quorum, allowsChanges: peer.state.memberships != nil,
                mayStandAlone: settings.mayStandAlone, own: peer.state.memberships?.own,
                committed: served.read { $0.lastApplied },
                logged: peer.state.history.lastLogged, durable: peer.state.history.durable,
                acceptedEpoch: peer.state.acceptedEpoch, currentEpoch: peer.state.currentEpoch,
                hasServed: hasServed,
                isOutOfSpace: spaceGuard.isFullHere, waitsForSpace: spaceGuard.waitsForSpace,
                hasDiskFailed: hasDiskFailed,
                learners: hasLeft ? [] : peer.learners,
                connected: hasLeft ? [] : election?.connectedPeers ?? [],
                heardAt: heardAt(now, replica), silentLeaders: silentLeaders,
                strangers: peer.state.ensemble.sortedVoters.filter(
                    peer.state.strangers.keys.contains),
                leaderlessFor: leaderlessSince.map { .milliseconds(now - $0) },
                receivedBytes: replica.receivedBytes, integrity: peer.state.integrity,
                pendingWrites: replica.pendingCount, parkedWrites: replica.parkedCount,
                sessions: served.read { $0.sessionCount }, counters: replica.counters))
    }

    private func heardAt(
        _ now: Milliseconds, _ replica: Replica
    ) -> [PeerID: ContinuousClock.Instant] {
        var latest = heardFromServers
        for (connection, time) in heardFromLearners {
            if let id = replica.peer.peer(of: connection) {
                latest[id] = max(latest[id] ?? 0, time)
            }
        }
        if let leader = replica.status.leader, leader != settings.id, let heardFromLeader {
            latest[leader] = max(latest[leader] ?? 0, heardFromLeader)
        }
        let instant = ContinuousClock.now
        return latest.mapValues { instant - .milliseconds(now - $0) }
    }

    // MARK: Start and stop

    func start(_ whenBound: @escaping @Sendable (Result<Void, NodeError>) -> Void) {
        connectTransports()
        // Otherwise each start would accept writes for a moment, even if the log is too long.
        keepRoomForSnapshot()
        roomWatch?.start()
        let begin = { [self] in
            whenBound(.success(()))
            step(.start(heldFor: initialHold))
            shortenLongLog()
        }
        guard let election else { return begin() }
        let fail = { (error: BindError) in
            whenBound(.failure(NodeError(description: "\(error)")))
        }
        election.start { [self] result in
            if case .failure(let error) = result { return fail(error) }
            guard let address = settings.quorumListenAddress else { return begin() }
            // Only a leader needs the quorum port. But if the port cannot be opened, the process
            // would end each time this server is elected. So the port is tried before the election.
            listener.start(on: address) { [self] result in
                listener.suspend()
                if case .failure(let error) = result { return fail(error) }
                begin()
            }
        }
    }

    func stop() {
        guard !isStopping else { return }
        replica?.stop()
        companion.take()?.stop()
        flush()
        isStopping = true
        disconnect()
        roomWatch?.stop()
        storage.stop()
        replica = nil
        // Waiting writes fail now, because the node stops.
        writeQueue.release(now: .max)
        shared.loop.value = nil
    }
}

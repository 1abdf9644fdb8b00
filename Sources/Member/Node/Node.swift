import Basics
package import History
package import Jute
package import Logging
package import Monitoring
import NIOCore
import NIOPosix
package import NodeCore
import PeerTransport
package import Replica
package import Storage
import Synchronization
import Zab
import ZnodeTree

/// One member of an ensemble, or a node that stands alone: the replica with its thread, its sockets
/// and its disk. Any thread may use a node.
package final class Node: NodeInterface {
    /// The committed state. Other threads read it directly, under a short lock.
    package let served: ServedTree
    package let history: ChangeHistory
    package let sessionUses: SessionRenewer
    package let recovery: RecoveryCoordinator
    private let digestLog: DigestLog
    private let log: LogWriter
    private let statusPublisher: StatusPublisher
    private let alarmTime: Duration
    package let id: PeerID
    package let startedAt: Int64

    private let group: MultiThreadedEventLoopGroup
    private let loop: NIOLoopBound<NodeLoop>
    private let shared: NodeShared
    private let members = Mutex<ClusterMonitor?>(nil)

    /// Opens the data directory. Nothing is sent or served before `start`.
    ///
    /// - Parameters:
    ///   - settings: The node's settings.
    ///   - links: The addresses of the members.
    ///   - logger: For messages to the operator.
    ///   - onFailure: Gets the reason when the node cannot continue. It must end the process without
    ///     waiting for `stop`, because the disk may hang.
    /// - Throws: One line that describes the problem.
    package init(
        _ settings: NodeSettings, links: LinkSettings = LinkSettings(), logger: Logger,
        onFailure: @escaping @Sendable (String) -> Void
    ) throws(NodeError) {
        id = settings.id
        alarmTime = settings.alarmTime
        startedAt = Node.wallClock
        group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let shared = NodeShared(
            group.next(),
            waits: WaitService(limit: settings.waitLimit, perAddress: settings.waitsPerAddress))
        self.shared = shared
        do {
            (loop, served, history, recovery, digestLog, log, statusPublisher) =
                try shared.eventLoop.submit {
                    let loop = try NodeLoop(
                        settings: settings, addresses: links, shared: shared, logger: logger,
                        onFailure: onFailure)
                    shared.loop.value = loop
                    let core = ReplicaThread(loop).core
                    return (
                        loop.bound, core.served, loop.history, core.recoveryCoordinator,
                        core.digests, loop.log,
                        core.statusPublisher
                    )
                }.wait()
        } catch {
            throw NodeError(description: "\(error)")
        }
        sessionUses = SessionRenewer(tickTime: settings.timing.tickTime) { sessions in
            shared.post { core in
                for (session, silence) in sessions {
                    core.replica?.touch(session, silentFor: silence.milliseconds, now: core.now)
                }
            }
        }
    }

    package var waits: WaitService { shared.waits }
    package var wallClock: Int64 { shared.wallClock.milliseconds }
    package var steadyTime: Duration { .milliseconds(shared.now) }

    // MARK: Life

    /// Opens the election port and starts the first election.
    ///
    /// - Parameter members: Watches the others, compares digests and scrubs the memory until the node
    ///   stops; nil for one with the default options.
    /// - Throws: One line that describes the problem, if the port is not available.
    package func start(with members: ClusterMonitor? = nil) async throws(NodeError) {
        let loop = loop
        let result = await withCheckedContinuation { continuation in
            shared.eventLoop.execute {
                loop.value.start { continuation.resume(returning: $0) }
            }
        }
        try result.get()
        let members = members ?? ClusterMonitor(self, ClusterMonitor.Options())
        self.members.withLock { $0 = members }
        members.start()
    }

    /// Waits until the pending writes are finished, but not longer than `limit`.
    package func waitForPendingWrites(within limit: Duration) async {
        let end = ContinuousClock.now + limit
        while await onLoop({ $0.core?.replica?.pendingCount ?? 0 }) > 0, ContinuousClock.now < end {
            guard (try? await Task.sleep(for: .milliseconds(5))) != nil else { return }
        }
    }

    /// Tells this node which voters are no successors.
    package func setLeaderObstacles(_ obstacles: LeaderObstacles) {
        shared.post { $0.setLeaderObstacles(obstacles) }
    }

    /// Begins to hand the leadership to a voter, or with nil to the nearest one. Returns whether it has.
    package func handOver(to wanted: PeerID?) async -> Bool {
        if statusPublisher.isStuck(now: shared.now) { return false }
        return await awaitCompletion(orIfDropped: false) { complete in
            shared.post { complete($0.handOver(to: wanted)) }
        }
    }

    /// Runs `body` on the replica's thread. Must not be called after `stop`.
    package func onReplicaThread<Answer: Sendable>(
        _ body: @escaping @Sendable (ReplicaThread) -> Answer
    ) async -> Answer {
        await onLoop { body(ReplicaThread($0)) }
    }

    private func onLoop<Answer: Sendable>(
        _ work: @escaping @Sendable (NodeLoop) -> Answer
    ) async -> Answer {
        let loop = loop
        return await withCheckedContinuation { continuation in
            shared.eventLoop.execute { continuation.resume(returning: work(loop.value)) }
        }
    }

    /// Ends the replica, closes the connections and syncs the log.
    package func stop() async {
        await members.withLock { $0.take() }?.stop()
        await onLoop { $0.stop() }
        shared.mailbox.close()
        // After an error there is nothing to do: the threads end when the process ends.
        try? await group.shutdownGracefully()
    }

    /// Sets the action that is called after each batch of answers. This action wakes the HTTP
    /// threads once for the whole batch.
    package func onBatchEnded(_ action: @escaping @Sendable () -> Void) {
        shared.batchListener.set(action)
    }

    // MARK: State

    package var status: NodeStatus {
        var status = statusPublisher.status(now: shared.now)
        // These values are read directly, because a disk that hangs can also block the thread that
        // publishes the status.
        status.isDiskSlow = log.wasSlow(within: alarmTime)
        status.slowSyncs = log.counters.slowSyncs
        status.syncTimes = log.syncTimes
        return status
    }

    /// The part of the status that is in every HTTP answer. Reading it takes no lock and copies
    /// nothing.
    package var roleSummary: RoleSummary { statusPublisher.roleSummary }

    package var leaderlessFor: Duration? { statusPublisher.leaderlessFor(now: shared.now) }

    /// Digests of the served state at some zxids, including the present one. Other members must
    /// have the same digest at the same zxid.
    package var digests: [Zxid: UInt64] {
        digestLog.digests(with: served.read { ($0.lastApplied, $0.digest) })
    }

    /// Replaces the served state with the leader's state. Called when the served state differs from
    /// the state of a quorum, or is damaged.
    package func distrust(_ reason: String) {
        shared.post { $0.distrust(reason) }
    }

    // MARK: Requests

    /// Submits a write if its client is still connected.
    ///
    /// A large request takes long to read. In this time, the client may have given up, and may have
    /// sent its next request to another node. If the old write were still submitted, it could be
    /// applied after the new one.
    ///
    /// - Parameters:
    ///   - write: The write.
    ///   - caller: The client.
    ///   - timeout: How long the write may wait for a leader and a quorum.
    ///   - complete: Called exactly once, usually on the replica's thread.
    package func submit(
        _ write: Write, _ caller: Caller, timeout: Duration,
        complete: @escaping SendableWriteCompletion
    ) {
        if statusPublisher.isStuck(now: shared.now) { return complete(.unavailable(.noQuorum)) }
        // The client's connection is checked here, on the caller's thread, because the replica's
        // thread has more work.
        let (isAbandoned, askedAt) = (
            !caller.wasJustConnected && caller.hasLeft(), ContinuousClock.now
        )
        shared.post { core in
            // If this job had to wait for the replica's thread, for example because of a slow disk,
            // the connection is checked again.
            if isAbandoned || (.now - askedAt > .milliseconds(20) && caller.hasLeft()) {
                return complete(.unavailable(.abandoned))
            }
            core.submit(write, caller, timeout: timeout.milliseconds, complete: complete)
        }
    }

    /// Waits until the served tree is new enough for a linearizable read.
    package func linearize(timeout: Duration, complete: @escaping SendableReadCompletion) {
        if statusPublisher.isStuck(now: shared.now) { return complete(.unavailable) }
        shared.post { core in
            core.replica?.linearize(
                deadline: core.now + timeout.milliseconds, now: core.now, complete: complete)
        }
    }

    /// Waits until all transactions up to `zxid` are applied.
    package func wait(for zxid: Zxid, timeout: Duration, complete: @escaping SendableReadCompletion)
    {
        if statusPublisher.isStuck(now: shared.now) { return complete(.late) }
        shared.post { $0.wait(for: zxid, timeout: timeout.milliseconds, complete: complete) }
    }

    package func openSession(
        timeoutMs: Int32, timeout: Duration,
        complete: @escaping @Sendable (SessionID, WriteOutcome) -> Void
    ) {
        if statusPublisher.isStuck(now: shared.now) {
            return complete(.none, .unavailable(.noQuorum))
        }
        shared.post { core in
            guard let session = core.replica?.newSessionID() else { return }
            core.submit(
                .createSession(timeoutMs: timeoutMs), Caller(identities: [], session: session),
                timeout: timeout.milliseconds
            ) { complete(session, $0) }
        }
    }

    /// The name of the ensemble, as 16 hex digits; nil if it has no name yet.
    package var ensembleName: String? { served.lineage.map { hexadecimal($0.ensemble) } }

    package func takeSnapshot(complete: @escaping SnapshotCompletion) {
        shared.post { $0.takeSnapshot(complete: complete) }
    }

    /// Writes a snapshot of the current state while writes continue. First waits until the node
    /// follows a leader or leads, and until no other snapshot is being written. So a node that is
    /// excluded from the ensemble does not report its old state as a new backup.
    ///
    /// - Returns: The snapshot's zxid.
    /// - Throws: One line that says why there is no snapshot.
    package func takeSnapshot() async throws(NodeError) -> Zxid {
        while true {
            if status.isSynchronized {
                let outcome = await awaitCompletion(orIfDropped: .unavailable) {
                    takeSnapshot(complete: $0)
                }
                switch outcome {
                case .saved(let zxid): return zxid
                case .unavailable:
                    throw NodeError(description: "the node has left the ensemble, or is stopping")
                case .failed(let reason): throw NodeError(description: reason)
                case .busy: break
                }
            }
            guard (try? await Task.sleep(for: .seconds(1))) != nil else {
                throw NodeError(description: "the node is stopping")
            }
        }
    }

    package func purgeOldFiles() { shared.post { $0.purgeOldFiles() } }

    /// See `Core.reclaim`. A node that is stopping may never call `complete`.
    package func reclaim(
        freeBytes: Int, among kinds: Set<PurgePlanner.Kind>,
        complete: @escaping @Sendable (ReclaimResult) -> Void
    ) {
        shared.post { $0.reclaim(freeBytes: freeBytes, among: kinds, complete: complete) }
    }

    /// How many cores this process may use. In a container, its limit counts.
    package static var coreCount: Int { System.coreCount }

    /// Milliseconds since 1970.
    package static var wallClock: Int64 { WallClock.now.milliseconds }

    package func end(of session: SessionID) -> SessionEnd? { shared.endedSessions[session] }

    package func takeChangeMarks() -> [ChangeMark] { shared.changeMarks.take() }

    package func setMembersWithFullDisks(full: Set<PeerID>) {
        shared.post { core in core.setMembersWithFullDisks(full: full) }
    }

    /// Called when a client has used its session on this node.
    package func touch(_ session: SessionID) {
        shared.post { core in core.replica?.touch(session, now: core.now) }
    }

    /// Asks the leader whether a session still exists, and renews it. The result is nil if there is
    /// no leader.
    package func keepAlive(
        _ session: SessionID, timeout: Duration, complete: @escaping @Sendable (Bool?) -> Void
    ) {
        if statusPublisher.isStuck(now: shared.now) { return complete(nil) }
        shared.post { $0.keepAlive(session, timeout: timeout.milliseconds, complete: complete) }
    }
}

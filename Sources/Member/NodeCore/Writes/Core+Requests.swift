package import Jute
import Logging
package import Replica
import Storage
package import Zab
import ZnodeTree

// What clients and administrators ask of a node. `Node` describes these requests, and posts them.
extension Core {
    private var refusesGrowth: Bool { space.refusesGrowth(leader: replica?.status.leader) }

    package func submit(
        _ write: Write, _ caller: Caller, timeout: Milliseconds, complete: @escaping WriteCompletion
    ) {
        let now = now
        if writeQueue.admits(write) {
            return send(
                write, caller: caller, deadline: now + timeout, now: now, complete: complete)
        }
        let cameAfter = replica?.peer.state.log.lastLogged
        if writeQueue.isEmpty { schedule(after: 10) { $0.releaseQueuedWrites() } }
        writeQueue.wait(write, until: now + timeout / 2, now: now) { [unowned self] hasSpace in
            if !hasSpace { return complete(.unavailable(.busy)) }
            if caller.hasLeft() { return complete(.unavailable(.abandoned)) }
            send(
                write, caller: caller, cameAfter: cameAfter, deadline: now + timeout, now: self.now,
                complete: complete)
        }
    }

    private func send(
        _ write: Write, caller: Caller, cameAfter: Zxid? = nil, deadline: Milliseconds,
        now: Milliseconds, complete: @escaping WriteCompletion
    ) {
        guard let replica else { return complete(.unavailable(.stopping)) }
        // Perhaps the deadline has passed while the write was in a queue.
        if now >= deadline { return complete(.unavailable(.busy)) }
        if let refusal = WriteAdmission.refusal(
            of: write, by: caller, participation, refusesGrowth: refusesGrowth,
            refusesKey: caller.key.map { $0.name.slotWrite == nil } == true
                && space.refusesKey(of: write, by: caller, in: replica.served))
        {
            return complete(refusal)
        }
        var caller = caller
        let complete = writeQueue.trackingCompletion(
            write, caller: &caller, now: now, complete: complete)
        replica.submit(
            write, caller, cameAfter: cameAfter, deadline: deadline, now: now, complete: complete)
    }

    private func releaseQueuedWrites() {
        beginBatch()
        writeQueue.release(now: now)
        if !writeQueue.isEmpty { schedule(after: 10) { $0.releaseQueuedWrites() } }
    }

    /// See `WriteAdmission.minDelayedBytes`.
    package func minDelayedBytes(hasWaited: Bool) -> Int {
        WriteAdmission.minDelayedBytes(storage.history.backlog, hasWaited: hasWaited)
    }

    package func wait(for zxid: Zxid, timeout: Milliseconds, complete: @escaping ReadCompletion) {
        guard participation.isActive else {
            return complete(zxid <= served.read { $0.lastApplied } ? .ready : .late)
        }
        replica?.wait(for: zxid, deadline: now + timeout, now: now, complete: complete)
    }

    package func keepAlive(
        _ session: SessionID, timeout: Milliseconds, complete: @escaping @Sendable (Bool?) -> Void
    ) {
        guard participation.isActive else { return complete(nil) }
        replica?.keepAlive(session, deadline: now + timeout, now: now, complete: complete)
    }

    package func takeSnapshot(complete: @escaping SnapshotCompletion) {
        guard participation.isActive, statusBuilder.hasServed else { return complete(.unavailable) }
        guard storage.awaitNextSnapshot(complete) else { return complete(.busy) }
        replica?.requestSnapshot()
    }

    /// Removes old logs, snapshots and history, as after a snapshot.
    package func purgeOldFiles() {
        guard participation.isActive else { return }
        let awaited: Zxid? = replica?.peer.oldestAwaited
        storage.snapshots.queue.run { [snapshots = storage.snapshots] in
            snapshots.purge(awaited: awaited)
        }
    }

    package func distrust(_ reason: String) {
        guard participation.isActive else { return }
        logger.critical("\(reason)")
        // The history is marked as wrong now, before the new state arrives. If the node restarts in
        // between, it still knows that its history is wrong.
        storage.history.restart(at: served.read { $0.lastApplied }, wasWrong: true)
        replica?.distrust(reason, now: now)
    }

    /// See `Leadership.handOver`.
    package func handOver(to wanted: PeerID?) -> Bool {
        guard participation.isActive, replica?.handOver(to: wanted, now: now) == true else {
            return false
        }
        if let wanted { statusBuilder.leaderFailures.noteHandover(to: wanted) }
        return true
    }

    package func setLeaderObstacles(_ obstacles: LeaderObstacles) {
        let unfit = obstacles.unfitVoters
        guard participation.isActive, replica?.peer.state.unfitVoters != unfit else { return }
        step(.unfitVoters(unfit))
    }

    package func setMembersWithFullDisks(full: Set<PeerID>) {
        space.setMembersWithFullDisks(full: full)
    }
}

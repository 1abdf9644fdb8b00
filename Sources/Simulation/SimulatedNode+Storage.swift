import Jute
import Replica
import Storage
import Zab
import ZnodeTree

// The work of `NodeStorage`, in virtual time instead of on several threads.
extension SimulatedNode {
    /// Performs a disk operation that blocks the replica's thread.
    ///
    /// - Returns: Whether it has succeeded. If not, the node leaves the ensemble, or its process
    ///   ends.
    @discardableResult
    func storing(_ body: () throws(StorageError) -> Void) -> Bool {
        if diskHangsUntil > world.now { standStill(for: diskHangsUntil - world.now) }
        do throws(StorageError) {
            try body()
            return true
        } catch {
            failed(error)
            return false
        }
    }

    private func failed(_ error: StorageError) {
        switch error {
        case .disk(let failure) where failure.reason == .powerLoss:
            world.count(.powerLostInsideDiskOperation)
            die(powerLoss: true)
        case .disk, .dead:
            world.note("\(id) leaves: \(error)")
            leave()
        default:
            world.fail("\(id) cannot use its disk: \(error)")
        }
    }

    // MARK: Log

    /// Writes the next batch to the log, and syncs it a little later. If the process ends before
    /// the sync, the batch is in the operating system's memory, but not on the disk.
    func writeSoon() {
        guard !isWriting, let generation = unwritten.first?.generation else { return }
        let batch = unwritten.prefix { $0.generation == generation }.map(\.record)
        unwritten.removeFirst(batch.count)
        isWriting = true
        let life = life
        guard let last = batch.last?.zxid,
            storingLater({ () throws(StorageError) in try log?.append(batch) })
        else { return }
        let hang = max(0, diskHangsUntil - world.now)
        let cuts = cuts
        world.after(hang + world.delay(world.faults.syncDelay)) { [self] in
            finishWriting(life, generation, through: last, isCut: cuts != self.cuts)
        }
    }

    private func finishWriting(_ life: Int, _ generation: Int, through last: Zxid, isCut: Bool) {
        guard life == self.life, isRunning, !hasLeft else { return }
        isWriting = false
        let isDone = storingLater { () throws(StorageError) in
            try log?.sync()
            if world.random.oneIn(3) { try log?.flushWatermark() }
        }
        guard isDone else { return }
        if !isCut { synced(through: last) }
        take(life) { $0.logged(through: last, generation: generation, now: $1) }
        writeSoon()
    }

    /// Performs an operation of the log's own thread. The replica learns of a failure a little
    /// later.
    private func storingLater(_ body: () throws(StorageError) -> Void) -> Bool {
        do throws(StorageError) {
            try body()
            return true
        } catch {
            let life = life
            let problem = error
            world.after(world.delay(3)) { [self] in
                guard life == self.life, isRunning else { return }
                failed(problem)
                finishStep()
            }
            return false
        }
    }

    func drainLog() -> Bool {
        guard acts() else { return false }
        let hang = diskHangsUntil - world.now
        guard hang > 0 else { return drain() }
        let life = life
        world.after(hang) { [self] in
            take(life) { [self] replica, now in
                world.count(.logDrainedLate)
                if drain() { replica.step(.drained, now: now) }
            }
        }
        return false
    }

    /// Writes and syncs all records that were appended.
    ///
    /// - Returns: Whether it has succeeded.
    @discardableResult
    func drain() -> Bool {
        let records = unwritten.map(\.record)
        unwritten = []
        let isDone = storing { () throws(StorageError) in
            try log?.append(records)
            try log?.sync()
        }
        if isDone, let last = records.last { synced(through: last.zxid) }
        return isDone
    }

    /// Records on the disk how far the log is synced.
    func flushWatermark() -> Bool {
        guard isRunning, !hasLeft else { return false }
        let isDone = storing { () throws(StorageError) in try log?.flushWatermark() }
        if !isDone { finishStep() }
        return isDone
    }

    // MARK: Snapshots

    func finishSnapshot() {
        guard !hasLeft, let (view, ends, awaited) = snapshot.take(), let directory else { return }
        do throws(StorageError) {
            var writer = try directory.snapshots.begin(view.lastApplied)
            var serializer = SnapshotSerializer(view: view)
            while let chunk = serializer.next() { try writer.append(chunk) }
            try directory.markers.noteEpochEnds(ends.list)
            try writer.finish(
                digest: view.lastApplied > .zero
                    ? SnapshotDigest(zxid: view.lastApplied, digest: view.digest) : nil)
            world.count(.snapshotWritten)
            // Keep no log files for the history, so that as many as possible are purged.
            var retention = RetentionPolicy()
            retention.historyTime = .zero
            let removed =
                world.random.oneIn(2)
                ? try directory.purger.purge(retention, awaited: awaited, now: .seconds(1)) : []
            if !removed.isEmpty {
                world.count(.logPurged)
            }
        } catch {
            // A failed snapshot loses nothing: the log still has everything, and the next snapshot
            // can succeed.
            if case .disk(let failure) = error, failure.reason == .powerLoss {
                failed(error)
                finishStep()
            }
        }
    }

    /// Replaces the node's data with the state that it has received from a leader.
    func finishInstallation(_ life: Int) {
        guard life == self.life, isRunning, !hasLeft else { return }
        // A real node writes snapshots and received states on the same thread. So a snapshot that
        // is being written is finished first.
        finishSnapshot()
        guard isRunning, let installation = installation.take(), let directory else { return }
        let isDone = storing { () throws(StorageError) in
            var writer = try directory.snapshots.begin(installation.zxid)
            try writer.append(received)
            received = []
            guard var log = log.take() else { return }
            try directory.markers.noteEpochEnds(installation.ends.list)
            let digest = installation.digest.map {
                SnapshotDigest(zxid: installation.zxid, digest: $0)
            }
            try directory.install(writer, digest: digest, &log)
            self.log = consume log
            let copies = try directory.detachments().count { $0.cause == .receivedState }
            if copies > 1 { world.fail("\(id) keeps \(copies) copies of replaced states") }
        }
        guard isDone else { return finishStep() }
        hasUnservedState = true
        tell(life, .snapshotInstalled)
    }
}

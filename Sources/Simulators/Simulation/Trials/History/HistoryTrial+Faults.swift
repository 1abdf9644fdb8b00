import Basics
import History
import Storage
import ZnodeTree

extension HistoryTrial {
    func inject(_ fault: Fault, at member: HistoryMember) {
        switch fault {
        case .crash: crash(member)
        case .wholeState: receiveState(at: member)
        case .wrongState: member.divergence == nil ? goWrong(member) : receiveState(at: member)
        case .fork: member.divergence == nil ? fork(member) : receiveState(at: member)
        case .fullDisk, .failingDisk: breakDisk(of: member, isFull: fault == .fullDisk)
        case .damage: damageFile(of: member)
        case .purge: purge(at: member)
        case .flood: checkWriterKeepsUp(at: member)
        case .replacement: replace(member)
        case .lostPiece: receiveState(at: member)
        }
    }

    private func crash(_ member: HistoryMember) {
        guard random.oneIn(2) else { return stop(member, powerLoss: !random.oneIn(3)) }
        member.disk.changesUntilPowerLoss = Int.random(in: 1...12, using: &random)
    }

    // MARK: States

    /// A member gets the leader's whole state. Sometimes its process ends before it serves that state.
    func receiveState(at member: HistoryMember) {
        if case .wrong(isKnown: false) = member.divergence {
            addTrace("\(member.id) distrusts its state at \(member.applied)")
            member.distrust()
            if isChaotic { return }
        }
        let wasWrong = member.isWrong
        // A recovery that discards transactions begins an epoch.
        if case .forked = member.divergence {
            committed.beginEpoch()
            appendTransaction()
        }
        for _ in 0..<Int.random(in: 0...3, using: &random) { appendTransaction() }
        install(at: member)
        guard member.divergence == nil, member.hasPower else { return }
        if isChaotic, profile.faults.contains(.crash), random.oneIn(5) {
            return stop(member, powerLoss: random.oneIn(2))
        }
        if wasWrong { count(.wrongStateReplaced) }
        member.serveInstalledState(wasWrong: wasWrong)
    }

    /// The installation of a state waits for a snapshot, but not for the history's other work.
    func receiveStateDuringWrite(at member: HistoryMember) {
        guard profile.faults.contains(.wholeState), member.divergence == nil, !isSavingSnapshot
        else { return }
        appendTransaction()
        install(at: member)
        member.serveInstalledState(wasWrong: false)
    }

    private func install(at member: HistoryMember) {
        count(.stateReceived)
        member.install(committed.results)
        addTrace("\(member.id) installs the state at \(member.applied)")
    }

    private func goWrong(_ member: HistoryMember) {
        catchUp(member)
        member.divergence = .wrong(isKnown: false)
        for _ in 0..<Int.random(in: 1...4, using: &random) {
            appendTransaction()
            var result = committed.results[member.appliedCount]
            for index in result.changes.indices { result.changes[index].znode.stat.version += 100 }
            member.apply(result)
        }
        addTrace("\(member.id) is wrong up to \(member.applied)")
    }

    /// The member applies transactions that no other has. Others may get the same zxids later.
    private func fork(_ member: HistoryMember) {
        catchUp(member)
        (member.divergence, member.hasForked) = (.forked, true)
        var own = committed
        for _ in 0..<Int.random(in: 1...4, using: &random) {
            own.append(at: clock.now.milliseconds, using: &random)
            member.apply(own.results[member.appliedCount])
        }
        addTrace("\(member.id) has forked, up to \(member.applied)")
        pass(.milliseconds(1))
        if random.oneIn(2) { committed.beginEpoch() }
    }

    // MARK: Disks

    private func breakDisk(of member: HistoryMember, isFull: Bool) {
        guard member.hasHealthyDisk else { return member.healDisk() }
        member.note(.failingDisk)
        if isFull {
            member.disk.freeBytes = Int.random(in: 0...4_000, using: &random)
            addTrace("\(member.id) has \(member.disk.freeBytes ?? 0) free bytes")
        } else if random.oneIn(2) {
            addTrace("the next write of \(member.id) fails")
            member.disk.failsNextWrite = true
        } else {
            addTrace("a sync of \(member.id) fails soon")
            member.note(.failedSync)
            member.disk.syncsUntilFailure = Int.random(in: 0...2, using: &random)
        }
    }

    private func damageFile(of member: HistoryMember) {
        guard member.hasHealthyDisk else { return }
        do throws(StorageError) {
            let names = try member.disk.names(in: HistoryMember.folder).filter {
                $0.hasPrefix("events.") || $0.hasPrefix("index.")
            }
            guard let name = names.randomElement(using: &random) else { return }
            let path = HistoryMember.folder + "/" + name
            if name.hasPrefix("events.") { member.note(.damage) }
            let size = try member.disk.size(of: path)
            if size == 0 || random.oneIn(2) {
                addTrace("\(member.id) loses \(name)")
                // To delete the oldest file is to purge it.
                if name == names.first { member.hasGivenUpHistory = true }
                return try member.disk.remove(path)
            }
            let offset = Int.random(in: 0..<size, using: &random)
            addTrace("\(member.id) has rot in \(name) at \(offset) of \(size)")
            member.disk.flip(bit: offset % 8, at: offset, of: path)
        } catch {
            fail("the disk of \(member.id) cannot be changed: \(error)")
        }
    }

    /// A purge must work whatever has happened to the files, or the disk would fill up.
    private func purge(at member: HistoryMember) {
        guard let history = member.history else { return }
        let isHealthy = member.hasHealthyDisk
        do throws(StorageError) {
            let bytes = try history.reclaimableBytes(keeping: 0)
            guard bytes > 0 else { return }
            addTrace("\(member.id) purges")
            member.hasGivenUpHistory = true
            if try history.shorten(by: .random(in: 1...bytes, using: &random), now: clock.now) {
                count(.purged)
            }
            member.allowedFloor = max(member.allowedFloor, history.floor)
        } catch {
            if isHealthy { fail("\(member.id) cannot purge: \(error)") }
        }
    }
}

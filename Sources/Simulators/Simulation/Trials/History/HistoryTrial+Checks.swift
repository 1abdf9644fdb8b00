import History
import Jute
import Storage
import ZnodeTree

extension HistoryTrial {
    func hasChanges(after: Zxid, through: Zxid) -> Bool {
        !committed.results.recorded(after: after, through: through).isEmpty
    }

    /// What holds after every step.
    func checkPromises(of member: HistoryMember) {
        guard let process = member.process else { return }
        let history = process.history
        if let rule = history.brokenInvariant { fail("\(member.id) breaks the invariant: \(rule)") }
        if history.last != member.applied {
            fail("the history of \(member.id) ends at \(history.last), not at \(member.applied)")
        }
        if member.troubles.isEmpty, history.floor > member.allowedFloor {
            fail("the floor of \(member.id) rises to \(history.floor) without a cause")
        }
        if history.revocations < process.revocations {
            fail("\(member.id) does not tell that it has revoked history")
        }
        if history.isMissingPart { count(.historyLost) }
    }

    // MARK: Reads

    func checkReadFromAnywhere(at member: HistoryMember) {
        guard let floor = member.history?.floor else { return }
        let cursors = member.log.prefix(member.appliedCount).map(\.zxid).filter { $0 > floor }
        let start = random.oneIn(2) ? floor : cursors.randomElement(using: &random) ?? floor
        if random.oneIn(2) {
            checkEvents(at: member, after: start)
        } else {
            checkBackwardRead(at: member, after: start)
        }
    }

    /// Reads as an event stream does.
    ///
    /// - Returns: Whether the read has reached the end.
    @discardableResult
    private func checkEvents(at member: HistoryMember, after start: Zxid) -> Bool {
        guard let process = member.process else { return false }
        var cursor = start
        while cursor < member.applied {
            var excerpt = process.history.recentTransactions(after: cursor, limit: 5)
            if case .onDisk = excerpt {
                let result = JobResult<ChangeHistory.Excerpt>()
                process.history.readOlderTransactions(after: cursor) { result.value = $0 }
                process.queues.runDue(on: .feeder)
                excerpt = result.value ?? excerpt
            }
            guard case .transactions(let found, let through) = excerpt, through > cursor else {
                checkIsGone(after: cursor, at: member)
                return false
            }
            compare(found, after: cursor, through: through, at: member)
            cursor = through
        }
        return true
    }

    /// Reads as `aviary history` does, with the indices.
    private func checkBackwardRead(at member: HistoryMember, after start: Zxid) {
        guard let process = member.process else { return }
        let (last, result) = (
            member.applied, JobResult<Result<[HistoricTransaction], HistoryGone>>()
        )
        process.history.readInBackground { reader throws(HistoryGone) in
            try reader.allTransactions(after: start, through: last)
        } complete: {
            result.value = $0
        }
        process.queues.runDue(on: .reader)
        guard case .success(let found)? = result.value else {
            return checkIsGone(after: start, at: member)
        }
        compare(found, after: start, through: last, at: member)
    }

    /// If a read fails, the floor must say so. Otherwise clients are not sent to another member.
    private func checkIsGone(after cursor: Zxid, at member: HistoryMember) {
        guard let floor = member.history?.floor, member.hasPower else { return }
        addTrace("\(member.id) cannot read after \(cursor)")
        count(.damageFound)
        if floor <= cursor {
            fail("\(member.id) cannot read after \(cursor), but its floor is \(floor)")
        }
    }

    private func compare(
        _ found: [HistoricTransaction], after: Zxid, through: Zxid, at member: HistoryMember
    ) {
        if member.isWrong { return }
        let expected = member.log.recorded(after: after, through: through)
        let isSame = found.elementsEqual(expected) { found, expected in
            found.zxid == expected.zxid && found.time == expected.header.time
                && found.changes.elementsEqual(expected.changes) {
                    $0.path == $1.path && $0.data == $1.data && $0.znode == $1.znode
                }
        }
        guard !isSame else { return }
        addTrace("\(member.id) reads \(found.map(\.zxid)), and has applied \(expected.map(\.zxid))")
        fail("\(member.id) reads other changes after \(after) than it has applied")
    }

    /// Lets a member with a healthy disk write and read everything. It must keep that from now on.
    ///
    /// - Returns: Whether that has worked.
    @discardableResult
    func settle(_ member: HistoryMember) -> Bool {
        guard let process = member.process, member.hasHealthyDisk else { return false }
        let history = process.history
        duringWrite = {}
        defer { duringWrite = nil }
        addTrace("\(member.id) settles")
        repeat {
            history.sync(through: member.applied)
        } while !checkEvents(at: member, after: history.floor) && !hasFailed
        let hole = JobResult<ChangeHistory.Hole>()
        history.findHole { hole.value = $0 }
        process.queues.runDue(on: .writer)
        checkPromises(of: member)
        member.settle(floor: history.floor, holeEnd: hole.value?.through)
        return true
    }

    // MARK: Progress

    /// Writes that never pause must neither keep a snapshot waiting, nor keep the history from
    /// catching up after a loss.
    func checkWriterKeepsUp(at member: HistoryMember) {
        catchUp(member)
        guard member.divergence == nil, settle(member), let process = member.process else { return }
        var allowance = 0
        func write() {
            appendTransaction()
            applyNext(at: member)
        }
        duringWrite = {
            if allowance > 0 { write() }
            allowance -= 1
        }
        defer { duringWrite = nil }
        write()
        guard random.oneIn(3) else {
            // A job that is due would begin with more than this one transaction.
            process.queues.runDue(on: .writer)
            write()
            allowance = 16
            saveSnapshot(at: member)
            if allowance <= 0 { fail("steady writes keep the snapshot of \(member.id) waiting") }
            return
        }
        let floor = member.applied
        while process.history.floor <= floor { write() }
        for _ in 0..<3 {
            pass(.seconds(2))
            allowance = 2
            process.queues.runDue(on: .writer)
        }
        if process.history.backlog == .nearlyLost {
            fail("\(member.id) does not catch up after a loss")
        }
    }

    /// Ends the faults. Then every member must get the longest history that any has.
    func checkHolesClose() {
        isChaotic = false
        addTrace("the faults end")
        for member in members {
            member.healDisk()
            if member.process == nil { start(member) }
            if member.divergence != nil { receiveState(at: member) }
        }
        for member in members { catchUp(member) }
        // An attempt may only remove discarded history, or find damage at its source.
        for _ in 0..<12 where !hasFailed {
            for member in members { settle(member) }
            guard laggard != nil || members.contains(where: { $0.process?.fetchInput != nil })
            else { return }
            pass(.seconds(3_600))
            for member in members {
                repeat {
                    continueFetch(at: member)
                    member.process?.queues.runDue(on: .writer)
                } while member.process?.fetchInput != nil
            }
        }
        if let laggard { fail("\(laggard.id) does not get the history that another member has") }
    }

    private var laggard: HistoryMember? {
        let best = members.compactMap(\.history?.floor).min() ?? .zero
        return members.first { member in
            let wanted = member.hasGivenUpHistory ? member.holeEnd : member.history?.floor
            return hasChanges(after: best, through: wanted ?? .zero)
        }
    }
}

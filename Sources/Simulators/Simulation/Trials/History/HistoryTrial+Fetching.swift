import History
import Jute
import Storage

// Drives the real `HistoryFetch` and `HistoryHandover`, as a node does.
extension HistoryTrial {
    /// The members whose history others may use.
    private var sources: [HistoryMember] {
        members.filter { $0.process != nil && $0.divergence == nil }
    }

    /// Takes one step of a member's fetch, so that anything can happen between two steps.
    func continueFetch(at member: HistoryMember) {
        guard let process = member.process else { return }
        guard let pending = process.fetchInput else { return tick(at: member, process) }
        guard let input = pending.value else { return }
        noteResult(input, at: member)
        let history = process.history
        let action = process.fetch.step(input, lacksSpace: history.lacksSpace, now: clock.now)
        let next = JobResult<HistoryFetch.Input>()
        process.fetchInput = action == .rest ? nil : next
        switch action {
        case .rest: break
        case .ask(let id, let place, let through):
            addTrace("\(member.id) asks \(id) after \(place.zxid) through \(through)")
            next.value = .received(piece(of: id, after: place, through: through))
        case .perform(let step):
            history.perform(step) { [id = member.id] in
                next.value = $0
                self.noteRoom(at: id)
            }
        }
    }

    /// On a disk that is nearly full, old files give way to newer pieces.
    private func noteRoom(at id: PeerID) {
        guard let member = members.first(where: { $0.id == id }) else { return }
        if member.history?.lacksSpace == true { count(.lackedRoom) }
        if member.disk.freeBytes != nil { member.hasGivenUpHistory = true }
    }

    private func tick(at member: HistoryMember, _ process: HistoryMember.Process) {
        // A member that has forked is held.
        if case .forked = member.divergence { return }
        guard process.history.hasHole else { return }
        let reachable = sources.filter { $0 !== member && !(isChaotic && random.oneIn(4)) }
        let reports = reachable.compactMap { source in
            source.history.map {
                HistoryFetch.Source(id: source.id, floor: $0.floor, last: $0.last)
            }
        }
        let input = JobResult<HistoryFetch.Input>()
        process.fetchInput = input
        process.history.findHole { input.value = .tick($0, reports) }
    }

    private func noteResult(_ input: HistoryFetch.Input, at member: HistoryMember) {
        switch input {
        case .tick(let hole?, _): addTrace("\(member.id) has the hole \(hole)")
        case .compared(isSame: false?):
            count(.forkRemoved)
            member.process?.revocations += 1
            if !member.hasForked { fail("\(member.id) removes history that was right") }
        case .finished(isAdopted: true): count(.holeFilled)
        case .tick, .received, .compared, .stored, .finished: break
        }
    }

    /// What `GET /v1/peer/history` answers, unless the answer is lost or damaged.
    private func piece(of id: PeerID, after place: HistoryPosition, through: Zxid) -> [UInt8]? {
        guard let process = sources.first(where: { $0.id == id })?.process else { return nil }
        let answer = JobResult<[UInt8]>()
        process.history.export(after: place, through: min(through, process.history.last)) {
            answer.value = $0
        }
        process.queues.runDue(on: .writer)
        process.queues.runDue(on: .reader)
        guard isChaotic, profile.faults.contains(.lostPiece), random.oneIn(4),
            var piece = answer.value
        else { return answer.value }
        count(.pieceLost)
        if random.oneIn(2) { return nil }
        piece[Int.random(in: piece.indices, using: &random)] ^= 1
        return piece
    }

    // MARK: Replacing a member

    func replace(_ old: HistoryMember) {
        guard replacement == nil, old.divergence == nil, let floor = old.history?.floor else {
            return
        }
        let new = addMember()
        addTrace("\(new.id) replaces \(old.id)")
        replacement = (old, floor, new)
        receiveState(at: new)
    }

    /// The replaced member may go when it has nothing that the others want, or after the timeout.
    func continueReplacement() {
        guard let (old, reported, new) = replacement, let process = new.process else { return }
        let floor = old.divergence == nil ? old.history?.floor ?? reported : reported
        replacement?.floor = floor
        let staying = sources.filter { $0 !== old && $0 !== new }.compactMap(\.history?.floor)
        let floors = staying + [process.history.floor]
        let situation = HistoryHandover.Situation(
            replaced: [.reported(floor: floor)], stayingFloors: floors,
            wantsHistory: process.history.hasHole, fetchedBytes: process.fetch.totalBytes)
        switch process.handover.decide(situation, hasVoteMoved: true, now: clock.now) {
        case .keep: return count(.memberKept)
        case .giveUp: break
        case .remove:
            if !new.hasGivenUpHistory, hasChanges(after: floor, through: floors.min() ?? floor) {
                fail("\(new.id) removes \(old.id), which alone has the history after \(floor)")
            }
        }
        addTrace("\(old.id) is removed")
        count(.memberReplaced)
        replacement = nil
        remove(old)
    }
}

import Basics
import History
import Jute
import Logging
import Storage
import Synchronization
import ZnodeTree

/// Runs three to five real histories, with tiny windows and files, through faults that a seed draws.
///
/// It checks:
/// 1. A read after the floor has each change once, in order.
/// 2. A floor rises only for a known cause, and a revoked part raises `revocations`.
/// 3. A loss of power loses nothing that was synced, or that the log still has.
/// 4. When the faults end, each hole closes if a member has that part.
///
/// - Source: docs/internals/testing.md, "The history".
package final class HistoryTrial: @unchecked Sendable {
    /// What the tests expect to happen in a few seeds.
    package enum Event: CaseIterable, Sendable {
        case powerLostInsideOperation, stateReceived, wrongStateReplaced, forkRemoved
        case changedDuringWrite, historyLost, damageFound, purged, pieceLost
        case holeFilled, lackedRoom, memberReplaced, memberKept
    }

    /// Each run has only some kinds of faults, so that one kind does not hide what another causes.
    enum Fault: CaseIterable {
        case crash, wholeState, wrongState, fork, fullDisk, failingDisk, damage, purge
        case flood, lostPiece, replacement
    }

    struct Profile {
        let windowBytes: Int
        let segmentBytes: Int
        private(set) var retention: RetentionPolicy = RetentionPolicy()
        let faults: [Fault]

        var limitsHistory: Bool { retention != RetentionPolicy() }

        init(using random: inout SeededGenerator) {
            windowBytes = .random(in: 1_000...2_000, using: &random)
            segmentBytes = .random(in: 400...3_000, using: &random)
            if random.oneIn(8) { retention.historyBytes = 4 * segmentBytes }
            if random.oneIn(10) { retention.statedHistoryTime = .seconds(3) }
            faults = Fault.allCases.filter { _ in Int.random(in: 0..<5, using: &random) < 2 }
        }
    }

    private static let steps: Int = 120

    var random: SeededGenerator
    let profile: Profile
    let clock: SteppedQueues.Clock = SteppedQueues.Clock()
    var committed: CommittedLog = CommittedLog()
    var members: [HistoryMember] = []
    /// The member that stays until its successor has its history, and the floor in its last report.
    var replacement: (old: HistoryMember, floor: Zxid, new: HistoryMember)?
    var isChaotic: Bool = true
    private(set) var isSavingSnapshot: Bool = false
    /// Replaces the random events that happen while a member's writer uses its disk.
    var duringWrite: (() -> Void)?

    private let seed: UInt64
    private let keepsTrace: Bool
    private var trace: [String] = []
    private var failure: String?
    private var lastID: PeerID = 0
    package private(set) var events: Set<Event> = []

    package init(seed: UInt64, keepsTrace: Bool = false) {
        var random = SeededGenerator(seed: seed)
        profile = Profile(using: &random)
        self.random = random
        self.seed = seed
        self.keepsTrace = keepsTrace
    }

    package func run() -> SeedRunner.Outcome {
        addTrace("\(profile)")
        for _ in 0..<[3, 3, 3, 4, 5][Int.random(in: 0..<5, using: &random)] { addMember() }
        for _ in 0..<Self.steps where !hasFailed { step() }
        if !hasFailed { checkHolesClose() }
        for member in members { remove(member) }
        return SeedRunner.Outcome(
            seed: seed, broken: failure, tally: CoverageCounts(), trace: trace)
    }

    private func step() {
        pass(.milliseconds(Int.random(in: 0...120, using: &random)))
        let member = members[Int.random(in: members.indices, using: &random)]
        guard let process = member.process else { return start(member) }
        switch Int.random(in: 0..<20, using: &random) {
        case 0..<5: commit(Int.random(in: 1...3, using: &random))
        case 5..<7: saveSnapshot(at: member)
        case 7: checkReadFromAnywhere(at: member)
        case 8: settle(member)
        case 9: if profile.limitsHistory { process.history.expire(now: clock.now) {} }
        case 10..<14: profile.faults.randomElement(using: &random).map { inject($0, at: member) }
        default: break
        }
        for member in members {
            if random.oneIn(2) { member.process?.queues.runNext(on: .writer) }
            if random.oneIn(4) { member.process?.queues.runNext(on: .reader) }
            if random.oneIn(2) { continueFetch(at: member) }
        }
        for member in members {
            if !member.hasPower {
                count(.powerLostInsideOperation)
                stop(member, powerLoss: true)
            }
            checkPromises(of: member)
        }
        continueReplacement()
    }

    func pass(_ time: Duration) {
        clock.now += time
        for member in members { member.disk.time = clock.now }
    }

    // MARK: Members

    @discardableResult
    func addMember() -> HistoryMember {
        lastID += 1
        let member = HistoryMember(id: lastID)
        if profile.limitsHistory {
            member.note(.retention)
            member.hasGivenUpHistory = true
        }
        member.disk.time = clock.now
        member.disk.beforeWrite.withLock { [lastID] hook in
            hook = { self.interruptWrite(of: lastID) }
        }
        members.append(member)
        start(member)
        return member
    }

    func remove(_ member: HistoryMember) {
        member.stop(powerLoss: false, using: &random)
        member.disk.beforeWrite.withLock { $0 = nil }
        members.removeAll { $0 === member }
    }

    func start(_ member: HistoryMember) {
        let logger = Logger(label: "") { [id = member.id] _ in
            TraceHandler { [weak self] in self?.addTrace("\(id) logs: \($0)") }
        }
        let isHealthy = member.hasHealthyDisk
        addTrace("\(member.id) starts")
        // Nothing else happens in a process that starts.
        duringWrite = {}
        defer { duringWrite = nil }
        do throws(StorageError) {
            try member.start(profile, clock: clock, logger: logger, using: &random)
        } catch {
            if isHealthy { fail("\(member.id) cannot start: \(error)") }
            if !member.hasPower { stop(member, powerLoss: true) }
            if random.oneIn(2) { member.healDisk() }
        }
    }

    func stop(_ member: HistoryMember, powerLoss: Bool) {
        addTrace("\(member.id) " + (powerLoss ? "loses its power" : "is killed"))
        member.stop(powerLoss: powerLoss, using: &random)
    }

    // MARK: Transactions

    func appendTransaction() { committed.append(at: clock.now.milliseconds, using: &random) }

    private func commit(_ count: Int) {
        if random.oneIn(12) { committed.beginEpoch() }
        for _ in 0..<count { appendTransaction() }
        for member in members where !random.oneIn(4) { catchUp(member) }
    }

    /// Lets a member apply the committed transactions that it lacks. Its disk keeps up.
    func catchUp(_ member: HistoryMember) {
        while applyNext(at: member) { member.history?.waitIfBehind() }
    }

    /// - Returns: False if the member can apply nothing now.
    @discardableResult
    func applyNext(at member: HistoryMember) -> Bool {
        guard member.process != nil, member.divergence == nil,
            member.appliedCount < committed.results.count
        else { return false }
        member.apply(committed.results[member.appliedCount])
        addTrace("\(member.id) applies \(member.applied)")
        return true
    }

    func saveSnapshot(at member: HistoryMember) {
        addTrace("\(member.id) saves a snapshot at \(member.applied)")
        isSavingSnapshot = true
        member.saveSnapshot()
        isSavingSnapshot = false
    }

    /// The replica's thread and the readers go on while the writer waits for the disk.
    private func interruptWrite(of id: PeerID) {
        guard let member = members.first(where: { $0.id == id }), member.hasPower,
            member.process?.queues.isWriting == true
        else { return }
        if let duringWrite { return duringWrite() }
        guard isChaotic, random.oneIn(12) else { return }
        count(.changedDuringWrite)
        switch Int.random(in: 0..<4, using: &random) {
        case 0: checkReadFromAnywhere(at: member)
        case 1: receiveStateDuringWrite(at: member)
        default:
            appendTransaction()
            applyNext(at: member)
        }
    }

    // MARK: Notes

    var hasFailed: Bool { failure != nil }

    func count(_ event: Event) { events.insert(event) }

    func addTrace(_ text: @autoclosure () -> String) {
        if keepsTrace { trace.append("\(clock.now.milliseconds) \(text())") }
    }

    func fail(_ text: String) {
        addTrace("BROKEN: \(text)")
        if failure == nil { failure = "at \(clock.now.milliseconds) ms: \(text)" }
    }
}

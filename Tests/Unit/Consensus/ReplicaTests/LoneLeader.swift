import Jute
import Replica
import Synchronization
import Zab
import ZnodeTree

/// A replica that leads alone. What it proposes is committed when the test says so: what is asked before
/// then is compiled from a view that does not have it.
final class LoneLeader: ReplicaEnvironment {
    private var unsynced: [(zxid: Zxid, generation: Int)] = []
    private let answers = Answers()
    private var asked = 0
    private var options = Replica.Options()
    private var now: Milliseconds = 0

    private final class Answers: Sendable {
        let byNumber = Mutex<[Int: WriteOutcome]>([:])
    }

    /// Whether the log can no longer be written.
    var isDiskBroken = false
    var isHistoryFull = false
    private(set) var chancesForHeartbeats = 0
    /// All transactions that were logged, in order.
    private(set) var log: [Proposal]

    private(set) lazy var replica = Replica(
        peer: Peer(
            id: 1, ensemble: EnsembleMembers(quorum: .majority(voters: [1])), timing: Timing(),
            log: RecentLog(floor: .zero, proposals: log, lastCommitted: .zero),
            acceptedEpoch: log.last?.zxid.epoch ?? 0, currentEpoch: log.last?.zxid.epoch ?? 0,
            now: 0),
        served: ServedTree(DataTree()), options: options, environment: self,
        random: SystemRandomNumberGenerator(), clock: 1)

    /// - Parameters:
    ///   - log: What the disk holds. None of it is known to be committed.
    ///   - starts: Whether it begins to lead at once.
    ///   - ephemeralsAtOnce: See `Replica.Options`.
    init(log: [Proposal] = [], starts: Bool = true, ephemeralsAtOnce: Int = 10_000) {
        options.ephemeralsAtOnce = ephemeralsAtOnce
        self.log = log
        guard starts else { return }
        replica.step(.start(heldFor: nil), now: 0)
        while !replica.status.isSynchronized, now < 10_000 {
            now += 100
            replica.tick(now: now)
            sync()
        }
        sync()
    }

    /// Sends a write and leaves it on its way.
    ///
    /// - Returns: Its number.
    func send(
        _ write: Write, as caller: Caller = Caller(identities: []), timeout: Milliseconds = 10_000
    ) -> Int {
        asked += 1
        let number = asked
        replica.submit(write, caller, deadline: now + timeout, now: now) { [answers] outcome in
            answers.byNumber.withLock { $0[number] = outcome }
        }
        return number
    }

    /// Lets time pass.
    func wait(_ duration: Milliseconds) {
        for _ in 0..<duration / 100 {
            now += 100
            replica.tick(now: now)
        }
    }

    /// Lets time pass while the process does not run.
    func pause(_ duration: Milliseconds) { now += duration }

    /// Commits all that is on its way, and what comes of it.
    func sync() {
        while let last = unsynced.last {
            unsynced = []
            replica.logged(through: last.zxid, generation: last.generation, now: now)
        }
    }

    func outcome(of number: Int) -> WriteOutcome? { answers.byNumber.withLock { $0[number] } }

    // MARK: The environment

    func perform(_ effect: NetworkEffect) {}
    func report(_ notice: Notice) {}
    func beginReceivingState(_ zxid: Zxid) {}
    func discardReceivedState() {}

    func perform(_ effect: DiskEffect) {
        if case .append(let proposal, let generation) = effect {
            unsynced.append((proposal.zxid, generation))
            log.append(proposal)
        }
    }

    var wallClock: Int64 { 1_000 }
    var isSavingSnapshot: Bool { false }

    func drainLog() -> Bool { !isDiskBroken }
    func truncateLog(after zxid: Zxid) -> TruncationOutcome { .needsSnapshot }
    func applied(_ result: TxnResult) {}
    func replacedState(through zxid: Zxid, insteadOf former: ReplacedStateDifference) {}
    func receiveStateChunk(_ chunk: [UInt8]) {}
    func installReceivedState(
        _ zxid: Zxid, digest: UInt64?, _ ends: EpochEnds, losesTransactions: Bool
    ) {}
    func saveSnapshot(of view: DataTree, _ ends: EpochEnds) {}
    func statusChanged(_ status: Status) {}
    func announceNode(_ session: SessionID) {}
    func beginLongWork() {}
    func continueWork() { chancesForHeartbeats += 1 }
}

import Dispatch
import Gateway
import History
import Jute
import Logging
import Monitoring
import Pipeline
import Simulation
import Storage
import Synchronization
import ZnodeTree

@testable import Node
@testable import NodeCore
@testable import Replica
@testable import Zab

/// A node that says what a test wants, for what a healthy one never says.
final class ScriptedNode: NodeInterface {
    let id: PeerID = 7
    let startedAt: Int64 = 0
    let wallClock: Int64 = Node.wallClock
    let steadyTime = Duration.zero
    let served: ServedTree
    let history: ChangeHistory
    let recovery: RecoveryCoordinator
    let digests: [Zxid: UInt64] = [:]
    let waits = WaitService(limit: 1)
    let sessionUses = SessionRenewer { _ in }
    let roleSummary: RoleSummary
    let leaderlessFor: Duration?
    private let writeOutcome: WriteOutcome
    private let readOutcome: ReadOutcome
    private let written = Mutex<[Write]>([])

    init(
        _ tree: DataTree = DataTree(), role: Status.Role = .following, hasServed: Bool = true,
        write: WriteOutcome = .unknown, read: ReadOutcome = .ready,
        leaderlessFor: Duration? = nil, isOnlyVoter: Bool = false
    ) {
        served = ServedTree(tree)
        let disk = MemoryDisk()
        do throws(StorageError) {
            history = ChangeHistory(
                try HistoryFiles(
                    in: "/history", of: StorageIdentity(history: 1, node: 7, disk: 1),
                    through: tree.lastApplied, on: disk),
                from: tree.lastApplied, retention: RetentionPolicy(), queues: .real(),
                logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
            recovery = RecoveryCoordinator(
                try DataDirectory(.init(dataDirectory: "/data"), on: disk),
                statusPublisher: StatusPublisher(Timing()), threads: NoThreads(),
                logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        } catch {
            preconditionFailure("a disk in memory fails only when it is told to: \(error)")
        }
        roleSummary = RoleSummary(role: role, hasServed: hasServed, isOnlyVoter: isOnlyVoter)
        self.leaderlessFor = leaderlessFor
        writeOutcome = write
        readOutcome = read
    }

    /// What was submitted, in its order.
    var writes: [Write] { written.withLock { $0 } }

    func distrust(_ reason: String) {}

    /// That of a healthy voter without other members.
    var status: NodeStatus {
        let zxid = served.read { $0.lastApplied }
        return NodeStatus(
            id: id, protocolStatus: Status(role: roleSummary.role, phase: .broadcast, epoch: 1),
            membership: Membership(), quorum: .majority(voters: [id]), allowsChanges: false,
            mayStandAlone: true, committed: zxid, logged: zxid, durable: zxid, acceptedEpoch: 1,
            currentEpoch: 1, hasServed: roleSummary.hasServed, isOutOfSpace: false,
            isTreeFull: false, treePercent: 0, waitsForSpace: false, hasDiskFailed: false,
            learners: [], connected: [], heardAt: [:], leaderFailures: LeaderFailures(),
            strangers: [], integrity: .trusted, pendingWrites: 0, parkedWrites: 0, sessions: 0,
            counters: Replica.Counters())
    }

    func submit(
        _ write: Write, _ caller: Caller, timeout: Duration,
        complete: @escaping @Sendable (WriteOutcome) -> Void
    ) {
        written.withLock { $0.append(write) }
        complete(writeOutcome)
    }

    func linearize(timeout: Duration, complete: @escaping @Sendable (ReadOutcome) -> Void) {
        complete(readOutcome)
    }

    func wait(
        for zxid: Zxid, timeout: Duration, complete: @escaping @Sendable (ReadOutcome) -> Void
    ) {
        complete(zxid <= served.read { $0.lastApplied } ? .ready : readOutcome)
    }

    func openSession(
        timeoutMs: Int32, timeout: Duration,
        complete: @escaping @Sendable (SessionID, WriteOutcome) -> Void
    ) {
        complete(SessionID(rawValue: 1), writeOutcome)
    }

    func takeSnapshot(complete: @escaping SnapshotCompletion) { complete(.busy) }

    func touch(_ session: SessionID) {}

    func setMembersWithFullDisks(full: Set<PeerID>) {}

    func end(of session: SessionID) -> SessionEnd? { nil }

    func takeChangeMarks() -> [ChangeMark] { [] }

    func keepAlive(
        _ session: SessionID, timeout: Duration, complete: @escaping @Sendable (Bool?) -> Void
    ) {
        complete(nil)
    }
}

private final class NoThreads: NodeThreads {
    let now: Milliseconds = 0
    let wallClock = Duration.zero
    func makeQueue(_ name: QueueName) -> any WorkQueue { DispatchQueue.global() }
    func post(_ job: @escaping NodeThreads.Job) {}
}

extension Gateway {
    /// Of a node that has no snapshots.
    convenience init(_ node: ScriptedNode) {
        self.init(
            node: node, options: GatewayOptions(),
            snapshots: SnapshotCatalog(in: "/snapshots", on: MemoryDisk()),
            members: ClusterMonitor(node, .init()), disk: MemoryDisk(),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }
}

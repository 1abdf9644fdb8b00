import Jute
import NodeCore
import Replica
import Storage
import Zab
import ZnodeTree

/// Stands between a replica and its core. It may end the process before any effect, and tells the
/// checks what the node has promised. It performs nothing itself.
final class EffectInterceptor: ReplicaEnvironment {
    private unowned let node: SimulatedNode
    private var environment: NodeSimulation { node.environment }
    /// Whether a leader's state replaces the data, and is not served yet.
    private var hasUnservedState = false

    init(of node: SimulatedNode) { self.node = node }

    /// The core, unless the process ends before this effect.
    private var acting: Core? { node.survivesNextEffect() ? node.core : nil }
    /// The core, unless the process has ended in this step.
    private var living: Core? { node.isDying ? nil : node.core }

    func perform(_ effect: NetworkEffect) { acting?.perform(effect) }

    func perform(_ effect: DiskEffect) {
        guard let core = acting else { return }
        let wasActive = !node.hasLeft
        core.perform(effect)
        guard wasActive else { return }
        switch effect {
        case .append(let proposal, _): return environment.didLog(proposal, at: node)
        case .readLog: return environment.count(.logReadForLearner)
        case .restart: return
        case .saveAcceptedEpoch: node.waitForEpochFiles()
        case .saveCurrentEpoch(let epoch):
            if !node.hasLeft { node.didEnterEpoch(epoch) }
            node.waitForEpochFiles()
        case .saveMembers(let committed, _): environment.didCommit(committed, at: node)
        case .trustLog: if !node.hasLeft { didTrustLog(core) }
        case .saveLoss(let zxid):
            node.distrusts += 1
            // After a failure, only the next start shows whether the loss is recorded.
            let epoch = core.replica?.peer.state.currentEpoch ?? 0
            node.set(.mayHaveLost(bound: LogEnd(epoch: max(epoch, zxid.epoch), zxid: zxid)))
        }
        node.waitForDisk()
    }

    private func didTrustLog(_ core: Core) {
        environment.count(node.integrity == .empty ? .emptyDiskTrusted : .lossMadeGood)
        guard let state = core.replica?.peer.state else { return }
        if node.startedAfterCommits, state.log.lastLogged == .zero {
            environment.fail(
                "\(node.id) votes with an empty disk, although the ensemble has transactions")
        }
        node.markTrusted(state, epochOnDisk: core.currentEpochOnDisk)
    }

    func report(_ notice: Notice) {
        if case .roleEnded(let ending) = notice {
            if ending.successor == node.id { environment.count(.leadershipHandedOver) }
            environment.plannedStops?.checkSuccessor(ending.successor, of: node)
        }
        if case .metStranger(let server, _) = notice {
            environment.didMeetStranger(node.id, server)
        }
        living?.report(notice)
    }

    func drainLog() -> Bool { acting?.drainLog() ?? false }

    func truncateLog(after zxid: Zxid) -> TruncationOutcome {
        guard let outcome = acting?.truncateLog(after: zxid) else { return .needsSnapshot }
        node.mayHaveCut(after: zxid)
        return outcome
    }

    func applied(_ result: TxnResult) {
        node.didApply(result)
        living?.applied(result)
    }

    func replacedState(through zxid: Zxid, insteadOf former: ReplacedStateDifference) {
        hasUnservedState = false
        node.didReplaceState()
        living?.replacedState(through: zxid, insteadOf: former)
        // Only a disk without power cannot be read, and that ends the process.
        let copies =
            (try? living?.recoveryCoordinator.detachments())?.count { $0.cause == .receivedState }
            ?? 0
        if copies > environment.faults.folders.count {
            environment.fail("\(node.id) keeps \(copies) copies of replaced states")
        }
    }

    func beginReceivingState(_ zxid: Zxid) { living?.beginReceivingState(zxid) }

    func receiveStateChunk(_ chunk: [UInt8]) { living?.receiveStateChunk(chunk) }

    func discardReceivedState() { living?.discardReceivedState() }

    func installReceivedState(
        _ zxid: Zxid, digest: UInt64?, _ ends: EpochEnds, losesTransactions: Bool
    ) {
        guard let core = acting else { return }
        if losesTransactions { environment.fail("\(node.id) loses committed transactions") }
        hasUnservedState = true
        node.realHistory?.didInstallState()
        core.installReceivedState(zxid, digest: digest, ends, losesTransactions: losesTransactions)
    }

    func saveSnapshot(of view: DataTree, _ ends: EpochEnds) {
        guard let core = acting, let replica = core.replica else { return }
        if hasUnservedState, !node.hasLeft {
            environment.fail("\(node.id) writes the state that a leader's has replaced")
        }
        if view.lastApplied < replica.peer.state.log.lastCommitted {
            environment.count(.snapshotOfEarlierState)
        }
        core.saveSnapshot(of: view, ends)
    }

    func statusChanged(_ status: Status) {
        environment.didChangeStatus(status, at: node)
        living?.statusChanged(status)
    }

    func announceNode(_ session: SessionID) { living?.announceNode(session) }
    func beginLongWork() { living?.beginLongWork() }
    func continueWork() { living?.continueWork() }
    var isHistoryFull: Bool { living?.isHistoryFull ?? false }
    var isSavingSnapshot: Bool { living?.isSavingSnapshot ?? false }
    var wallClock: Int64 { environment.wallClock }
}

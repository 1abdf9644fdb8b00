package import APITypes
import Access
import Dispatch
package import Edits
import HTTPServer
import Jute
package import Node
import NodeCore
package import Replica
import Storage
import Zab
import ZnodeTree

/// Carries out every change that a node plans from its own tree. This is optimistic concurrency
/// control: a plan takes no lock, and is made again if one of its guards fails.
///
/// - Source: ARCHITECTURE.md, "The life of a planned write".
package struct ChangeRunner: Sendable {
    /// For how long a change is planned again after other clients' writes.
    package enum RetryPolicy {
        case untilDeadline
        /// For changes that may take longer than a request. Each applied write resets the count.
        case attempts(Int)
    }

    package typealias Planner<Plan> = @Sendable (PlanningContext) throws(Problem) -> Plan
    /// Can refuse or extend a plan, and may wait for the history.
    package typealias Review<Plan> = @Sendable (inout Plan) async throws(Problem) -> Void

    package let node: any NodeInterface
    package let queues: WorkQueues
    let metrics: RequestMetrics
    /// The memory that the tree may use.
    package let maxTreeBytes: Int
    let turns: FolderWriteQueue = FolderWriteQueue()

    /// Other clients may keep creating znodes that need another preparation.
    private static let maxPreparations: Int = 3

    /// The plan that `run` would carry out now, or its refusal. Without `isTried`, the plan is not tried
    /// against ACLs for writing, quotas and the disk.
    package func preview<Plan: PlannedChange>(
        _ call: Call, as caller: Caller, on queue: WorkQueues.Name, isTried: Bool = true,
        _ planner: @escaping Planner<Plan>
    ) async throws(Problem) -> Plan {
        try await node.awaitLinearization(call)
        return try await queues[queue].run { () throws(Problem) in
            if caller.hasLeft() { throw Problem(.abandoned) }
            // The request was admitted with an older tree, and no transaction will check it again.
            try call.requireCurrentRights()
            if let fence = call.fence { try node.requireLock(fence) }
            guard isTried else {
                let basis = call.planBasis()
                let plan = try planner(basis)
                try plan.requireNoExposure(in: basis.tree)
                return plan
            }
            let plan = try plan(call, caller: caller, progress: ChangeProgress(), planner: planner)
            if node.status.isOutOfSpace, plan.write(at: 0)?.needsSpace(for: caller) == true {
                throw call.problem(.refused(.init(.noSpace)), nil)
            }
            return plan
        }
    }

    /// Plans from the newest state, and submits. Plans again after another client's write.
    /// `review` gets each plan. `willApply` gets the next step of a plan, and can end the change.
    ///
    /// - Returns: The last plan, what all plans have applied, and the last transaction. A change
    ///   without differences commits an empty one.
    package func run<Plan: PlannedChange>(
        _ call: Call, as caller: Caller, on queue: WorkQueues.Name, retryPolicy: RetryPolicy,
        planner: @escaping Planner<Plan>,
        review: (inout Plan) async throws(Problem) -> Void = { _ in },
        willApply: (Plan, _ step: Int) throws(Problem) -> Void = { _, _ in }
    ) async throws(Problem) -> (plan: Plan, progress: ChangeProgress, last: WriteOutcome.Committed)
    {
        let deadline = ContinuousClock.now + call.timeLeft
        // Once is enough. A leader's refusal is a transaction, so it brings this node up to date too.
        try await node.awaitLinearization(call)
        var progress = ChangeProgress()
        var preparations = 0
        var turn: (folder: ZnodePath, ticket: FolderWriteQueue.Ticket)?
        defer { if let turn { turns.leave(turn.folder, turn.ticket) } }
        do throws(Problem) {
            while true {
                let plannedAt = node.servedZxid
                var plan = try await queues[queue].run { [progress] () throws(Problem) in
                    // A long preparation must not be in vain.
                    let isJustPrepared = progress.preparedFor != nil && progress.collisions == 0
                    try retryPolicy.requireRetryAllowed(
                        after: progress.collisions, isLate: .now > deadline && !isJustPrepared)
                    return try self.plan(call, caller: caller, progress: progress, planner: planner)
                }
                preparations += plan.preparation.isEmpty ? 0 : 1
                if preparations > Self.maxPreparations { throw Problem(.contended) }
                if turn == nil, plan.preparation.isEmpty, progress.preparedFor == nil,
                    let folder = plan.contendedFolder(hasCollided: progress.collisions > 0)
                {
                    turn = (folder, await turns.enter(folder, until: deadline))
                    if node.servedZxid != plannedAt || .now >= deadline { continue }
                }
                try await review(&plan)
                guard
                    try await apply(
                        plan, for: call, caller: caller, progress: &progress, willApply: willApply)
                else {
                    progress.addCollision()
                    // Without a pause, the clients of the leader would win each time.
                    let maxPause = min(200, 2 << min(progress.collisions, 8))
                    try await pause(.milliseconds(Int.random(in: 0...maxPause)), caller)
                    continue
                }
                if !plan.isPartial, progress.preparedFor == nil, let last = progress.last {
                    return (plan, progress, last)
                }
            }
        } catch {
            throw progress.addingProgress(error)
        }
    }

    /// Before anything is changed, all writes of the plan are tried in a dry run.
    private func plan<Plan: PlannedChange>(
        _ call: Call, caller: Caller, progress: ChangeProgress, planner: Planner<Plan>
    ) throws(Problem) -> Plan {
        let basis = call.planBasis(progress)
        let plan = try planner(basis)
        guard let last = plan.preparation.last else {
            try check(plan, on: basis, call, caller: caller, hasBegun: progress.hasBegun)
            return plan
        }
        var dryRun = DryRun(on: basis.tree, for: caller, extraBytes: basis.extraBytes)
        for planned in plan.preparation {
            do {
                try dryRun.run(planned.write)
            } catch {
                throw call.problem(.refused(error), planned.path(of: error))
            }
        }
        let prepared = basis.prepared(by: last, to: dryRun.finish())
        let rest = try planner(prepared)
        assert(rest.preparation.isEmpty, "one preparation is enough")
        if !node.status.protocolStatus.isLedByAviary, let first = rest.write(at: 0),
            DryRun.needsAviaryLeader(first.write, in: prepared.tree)
        {
            throw call.problem(.refused(.init(.needsAviaryLeader)), nil)
        }
        try check(rest, on: prepared, call, caller: caller, hasBegun: progress.hasBegun)
        return plan
    }

    private func check(
        _ plan: some PlannedChange, on basis: PlanningContext, _ call: Call, caller: Caller,
        hasBegun: Bool
    ) throws(Problem) {
        try plan.requireNoExposure(in: basis.tree)
        if hasBegun { return }
        var dryRun = DryRun(on: basis.tree, for: caller, extraBytes: basis.extraBytes)
        for (index, planned) in plan.writes.enumerated() {
            if index > 0, caller.hasLeft() { throw Problem(.abandoned) }
            if index > 0, planned.needsSpace(for: caller),
                dryRun.finish().liveBytes > maxTreeBytes
            {
                throw Problem(
                    .noSpace,
                    "The result would not fit into this node's memory. Nothing was changed.")
            }
            do {
                try dryRun.run(planned.write)
            } catch {
                throw call.problem(.refused(error), planned.path(of: error))
            }
        }
    }

    /// - Returns: False if the plan is out of date.
    private func apply<Plan: PlannedChange>(
        _ plan: Plan, for call: Call, caller: Caller, progress: inout ChangeProgress,
        willApply: (Plan, Int) throws(Problem) -> Void
    ) async throws(Problem) -> Bool {
        for planned in plan.preparation {
            if caller.hasLeft() { throw Problem(.abandoned) }
            guard let committed = try await submit(planned, for: call, caller: caller, since: .now)
            else { return false }
            progress.add(planned, committed, in: node.served.view())
        }
        if !plan.preparation.isEmpty { return true }
        var step = 0
        while let planned = plan.write(at: step, latest: node.served.view())
            ?? (progress.hasBegun ? nil : .empty)
        {
            try willApply(plan, step)
            let isFirst = progress.last == nil && progress.collisions == 0
            guard
                let committed = try await submit(
                    planned, for: call, caller: caller, since: isFirst ? call.receivedAt : .now)
            else { return false }
            progress.add(planned, committed, in: node.served.view())
            step += planned.steps
        }
        return true
    }

    /// - Returns: Nil if the write is out of date.
    private func submit(
        _ planned: PlannedWrite, for call: Call, caller: Caller, since start: Uptime
    )
        async throws(Problem) -> WriteOutcome.Committed?
    {
        try call.requireCurrentRights()
        var sender = caller
        sender.identities += planned.identities
        // The timeline shows the change once.
        if planned.prepares != nil { sender.identities.removeAll { [$0].purpose != nil } }
        // ZooKeeper's transactions cannot hold a change of an ACL beside the record of a key.
        if case .setACL = planned.write { sender.key = nil }
        let submitted = call.markQuorumWaitStart()
        let outcome = await node.submitAndWait(planned.write, caller: sender, for: call)
        metrics.countWrite(received: start, submitted: submitted)
        guard case .refused(let refusal) = outcome else {
            return try call.requireCommitted(planned.write, outcome)
        }
        switch refusal.reason {
        case .code(.noNode), .code(.nodeExists), .code(.notEmpty), .code(.noChildrenForEphemerals),
            .conditionFailed, .missingParent:
            return nil
        case .code(.throttledOp)
        where call.credentials.role == .admin && planned.counts.created > 0:
            // The leader takes a break between the quotas of an import, because it counts their znodes.
            try await pause(.seconds(1), caller)
            return try await submit(planned, for: call, caller: caller, since: .now)
        case .noSpace, .needsAviaryLeader:
            // A full disk and a ZooKeeper leader refuse guards, but not an empty transaction.
            guard planned.changesNothing, planned.write != PlannedWrite.empty.write else { break }
            return try await submit(.empty, for: call, caller: caller, since: .now)
        default: break
        }
        throw call.problem(outcome, planned.path(of: refusal))
    }

    private func pause(_ duration: Duration, _ caller: Caller) async throws(Problem) {
        if caller.hasLeft() { throw Problem(.abandoned) }
        do { try await Task.sleep(for: duration) } catch { throw Problem(.stopping) }
    }
}

extension ChangeRunner.RetryPolicy {
    /// Refuses another attempt if the retry policy allows no more.
    func requireRetryAllowed(after collisions: Int, isLate: Bool) throws(Problem) {
        switch self {
        case .untilDeadline where isLate:
            throw collisions == 0 ? .queuedTooLong : Problem(.contended)
        case .attempts(let maximum) where collisions >= maximum: throw Problem(.contended)
        case .untilDeadline, .attempts: break
        }
    }
}

extension Call {
    func planBasis(_ progress: ChangeProgress = ChangeProgress()) -> PlanningContext {
        PlanningContext(
            tree: context.node.served.view(), credentials: credentials,
            extendedTypes: context.options.extendedTypes,
            configuredExtraBytes: context.options.extraBytes,
            extraBytes: context.agreedExtraBytes, progress: progress)
    }
}

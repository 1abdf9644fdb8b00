import APITypes
import Access
import Edits
import Jute
import Node
import NodeCore
import Pipeline
import Replica
import ZnodeTree

/// Changes the access list for a request.
struct AccessEditor: Sendable {
    private struct Plan<Value: Sendable>: PlannedChange {
        let next: PlannedWrite
        let value: Value

        var isPartial: Bool { next.isPartial }

        func write(at step: Int) -> PlannedWrite? { next.write(at: step) }
    }

    let runner: ChangeRunner

    /// Applies `edit` to the newest list, again after a competing change. `mayCreate` allows turning
    /// replicated access on.
    func change<Value: Sendable>(
        _ call: Call, mayCreate: Bool = false, isDryRun: Bool = false,
        _ edit: @escaping @Sendable (inout AccessList, DataTree) throws(Problem) -> Value
    ) async throws(Problem) -> (value: Value, zxid: Zxid) {
        let management = call.context.options.management
        let planner: ChangeRunner.Planner<Plan<Value>> = { basis throws(Problem) in
            var list =
                AccessList(in: basis.tree)
                ?? AccessList(settings: management?.settings ?? [:])
            let value = try edit(&list, basis.tree)
            if !basis.tree.hasAccessList {
                guard mayCreate || management != nil else {
                    throw Problem(.accessNotReplicated)
                }
                try basis.tree.requireUpgraded(runner.node.status.otherMembers)
            }
            return Plan(next: try list.write(over: basis.tree), value: value)
        }
        var caller = call.administrator
        caller.identities.append(AccessZnode.systemIdentity)
        if isDryRun {
            return (
                try await runner.preview(call, as: caller, on: .editing, planner).value,
                runner.node.servedZxid
            )
        }
        let done = try await runner.run(
            call, as: caller, on: .editing, retryPolicy: .untilDeadline, planner: planner)
        return (done.plan.value, done.last.zxid)
    }
}

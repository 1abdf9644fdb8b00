import APITypes
package import Edits
import HTTPServer
package import Jute
import Replica
import ZnodeTree

/// Answers the requests whose plan is an `Edit`.
package struct EditRunner: Sendable {
    let runner: ChangeRunner

    package init(runner: ChangeRunner) { self.runner = runner }

    package func answer(
        _ call: Call, for purpose: Purpose, isDryRun: Bool,
        _ planner: @escaping ChangeRunner.Planner<Edit>
    )
        -> Reply
    {
        .task { () throws(Problem) in
            do throws(Problem) {
                return try await isDryRun ? preview(call, planner) : apply(call, purpose, planner)
            } catch var problem {
                if problem.code == .noSpace || problem.code == .tooManyKeys {
                    problem.detail +=
                        " Removing a key can need a write of its folder's note; `aviary rm` and DELETE /v1/znodes need none."
                }
                throw problem
            }
        }
    }

    private func preview(_ call: Call, _ planner: @escaping ChangeRunner.Planner<Edit>)
        async throws(Problem) -> HTTPResponse
    {
        let edit = try await runner.preview(call, as: call.caller.restoring, on: .editing, planner)
        var response = call.json(zxid: edit.tree.lastApplied, tag: edit.tag, edit.writePreview)
        response.isRepeatable = true
        return response
    }

    private func apply(
        _ call: Call, _ purpose: Purpose, _ planner: @escaping ChangeRunner.Planner<Edit>
    )
        async throws(Problem) -> HTTPResponse
    {
        let done = try await runner.run(
            call, as: call.caller.restoring.stating(purpose), on: .editing,
            retryPolicy: .untilDeadline,
            planner: planner
        ) { edit, _ throws(Problem) in
            let paths = edit.operations.compactMap(\.path) + edit.skipped
            try call.reserveAnswer(bytes: paths.reduce(0) { $0 + 64 + $1.bytes.count })
        }
        var receipt = WriteReceipt(
            .transaction, zxid: done.last.zxid, usedVersionCheck: done.last.usedVersionCheck,
            changes: done.last.changes)
        receipt.skipped = done.plan.skipped
        receipt.sourceZxid = done.plan.sourceZxid
        return receipt.response(to: call)
    }
}

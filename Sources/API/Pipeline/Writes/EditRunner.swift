import APITypes
import Access
package import Edits
import HTTPServer
package import Jute
import Replica
import Routes
import ZnodeTree

/// Answers the requests whose plan is an `Edit`.
package struct EditRunner: Sendable {
    let runner: ChangeRunner

    package init(runner: ChangeRunner) { self.runner = runner }

    package func answer(
        _ call: Call, for purpose: Purpose, isDryRun: Bool,
        review: @escaping ChangeRunner.Review<Edit> = { _ in },
        _ planner: @escaping ChangeRunner.Planner<Edit>
    )
        -> Reply
    {
        .task { () throws(Problem) in
            do throws(Problem) {
                return try await isDryRun
                    ? preview(call, planner, review) : apply(call, purpose, planner, review)
            } catch var problem {
                if problem.code == .noSpace || problem.code == .tooManyKeys {
                    problem.detail +=
                        " Removing a key can need a write of its folder's note; `aviary rm` and DELETE /v1/znodes need none."
                }
                throw problem
            }
        }
    }

    private func preview(
        _ call: Call, _ planner: @escaping ChangeRunner.Planner<Edit>,
        _ review: ChangeRunner.Review<Edit>
    )
        async throws(Problem) -> HTTPResponse
    {
        // The dry runs of readers have a queue of their own, so that they cannot delay writes.
        let isOfReader =
            call.match.traits.contains(.document) && call.credentials.role(at: call.path) < .write
        var edit = try await runner.preview(
            call, as: call.caller.restoring, on: isOfReader ? .walking : .editing,
            isTried: !isOfReader, planner)
        try await review(&edit)
        var response = call.json(zxid: edit.tree.lastApplied, tag: edit.tag, edit.writePreview)
        response.isRepeatable = true
        return response
    }

    private func apply(
        _ call: Call, _ purpose: Purpose, _ planner: @escaping ChangeRunner.Planner<Edit>,
        _ review: ChangeRunner.Review<Edit>
    )
        async throws(Problem) -> HTTPResponse
    {
        let done = try await runner.run(
            call, as: call.caller.restoring.stating(purpose), on: .editing,
            retryPolicy: .untilDeadline,
            planner: planner, review: review
        ) { edit, _ throws(Problem) in
            let paths = (edit.operations + edit.adoptions).compactMap(\.path) + edit.skipped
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

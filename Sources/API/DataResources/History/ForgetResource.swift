package import APITypes
import Access
import Edits
import HTTPServer
import JSON
import Jute
import Node
import NodeCore
package import Pipeline
import Replica
import ZnodeTree

/// `POST /v1/forget`.
package struct ForgetResource: Sendable {
    let node: any NodeInterface
    let members: ClusterMonitor
    let runner: ChangeRunner

    package func forget(_ call: Call) throws(Problem) -> Reply {
        let body = try JSONObject(
            call.request.body, ["path", "dryRun"], else: #"The body must be {"path":…}."#)
        let (path, isDryRun) = (try Self.path(in: body), try body.flag("dryRun"))
        call.setAuditSubject(subtree: path, isDryRun: isDryRun)
        let tag = EntityTag(
            opaque: Array(("f" + Digest.sha256(path.bytes).hexadecimal.prefix(32)).utf8))
        let approved = try call.approvedPlanTags(isDryRun: isDryRun)
        guard isDryRun || approved?.contains(tag) == true else {
            throw Problem(
                approved == nil ? .preconditionRequired : .preconditionFailed,
                "This cannot be undone, so it needs If-Match with the ETag of a dry run for the same path."
            )
        }
        let planner: ChangeRunner.Planner<PlannedWrite> = { basis throws(Problem) in
            try Self.plan(path, in: basis.tree, others: node.status.otherMembers)
        }
        return .task { () throws(Problem) in
            if isDryRun {
                _ = try await runner.preview(call, as: call.administrator, on: .editing, planner)
                return call.json(zxid: node.servedZxid, tag: tag) { json in
                    json.member("path", path)
                    json.member("exists", node.exists(path))
                }
            }
            let zxid = try await runner.run(
                call, as: call.administrator, on: .editing, retryPolicy: .untilDeadline,
                planner: planner
            ).last.zxid
            let unconfirmed = await members.awaitUnconfirmedMembers(zxid, call)
            return call.json(zxid: zxid) { json in
                json.member("path", path)
                json.member("exists", node.exists(path))
                json.member("zxid", zxid)
                json.member("unconfirmed", unconfirmed)
            }
        }
    }

    private static func path(in body: JSONObject) throws(Problem) -> ZnodePath {
        let path = try body.path()
        try SystemPath.requireOrdinary(path)
        guard path.bytes.count <= 8 << 10 else { throw Problem(.badPath, "The path is too long.") }
        return path
    }

    static func plan(_ path: ZnodePath, in tree: DataTree, others: [PeerID]) throws(Problem)
        -> PlannedWrite
    {
        try tree.requireUpgraded(others)
        return PlannedWrite(ForgottenValues.operations(toForget: path, in: tree))
    }
}

import HTTPServer
import JSON
import Jute
import Node
import NodeCore
import Replica
import ZnodeTree

/// `POST /v1/forget`.
struct Forgetting: Sendable {
    let node: any NodeInterface
    let members: Members
    let runner: ChangeRunner

    /// For how long the answer waits for the reports of the other members, which come every second.
    private static let patience: Duration = .seconds(3)

    func forget(_ call: Call) throws(Problem) -> Reply {
        let body = try JSONObject(
            call.request.body, ["path", "dryRun"], else: #"The body must be {"path":…}."#)
        let (path, isDryRun) = (try Self.path(in: body), try body.flag("dryRun"))
        call.audit(subtree: path, isDryRun: isDryRun)
        let tag = EntityTag(
            opaque: Array(("f" + Digest.sha256(path.bytes).hexadecimal.prefix(32)).utf8))
        let approved = try call.approvedDifferences(isDryRun: isDryRun)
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
                call, as: call.administrator, on: .editing, .untilDeadline, planner
            ).last.zxid
            let unconfirmed = await unconfirmed(zxid, within: min(Self.patience, call.timeLeft))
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
        // This is how `/app/$name` looks if the variable is not set.
        if !path.isRoot, case .string(let text)? = body["path"], text.last == UInt8(ascii: "/") {
            throw Problem(
                .badPath, "This request covers a subtree, so its path must not end with a slash.")
        }
        return path
    }

    static func plan(_ path: ZnodePath, in tree: DataTree, others: [PeerID]) throws(Problem)
        -> PlannedWrite
    {
        let old = Set(others.filter { !tree.hasRecord(ofMember: $0) })
        guard old.isEmpty else {
            throw Problem(
                .needsUpgrade,
                """
                These members are not known to run Aviary 0.4 or later, and would not obey: \
                \(old.listed). Upgrade, start or remove them first.
                """)
        }
        return PlannedWrite(ForgottenValues.operations(toForget: path, in: tree))
    }

    /// The members that have not reported in time that they have applied a transaction.
    private func unconfirmed(_ zxid: Zxid, within patience: Duration) async -> [PeerID] {
        let deadline = ContinuousClock.now + patience
        while true {
            let reports = members.datedReports
            let open = node.status.otherMembers.filter { id in
                reports[id].map { !$0.report.isSynchronized || $0.report.zxid < zxid } ?? true
            }
            if open.isEmpty || .now > deadline { return open }
            do { try await Task.sleep(for: .milliseconds(50)) } catch { return open }
        }
    }
}

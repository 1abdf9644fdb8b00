import APITypes
import Dispatch
import Edits
import HTTPServer
import JSON
import Jute
import Node
import NodeCore
import Replica
import Storage
import Zab
import ZnodeTree

/// `/v1/restore`: closes the clients' sessions, and imports a snapshot over the whole tree.
///
/// The answer comes only at the end. So a client that then asks any node whether a restore is
/// running is never told "none" too early, and an interruption is the failure of its request.
struct DeprecatedRestoreResource {
    let node: any NodeInterface
    let trees: TreesResource
    private let record = RestoreRecord()

    private static let warning: String = """
        /v1/restore is deprecated: use PUT /v1/tree. Clients are not blocked during a restore. An \
        interrupted restore fails, and is not continued.
        """

    func read(_ call: Call) throws(Problem) -> Reply {
        .now(call.json(zxid: node.servedZxid) { record.write(to: &$0) })
    }

    func abort(_ call: Call) throws(Problem) -> Reply {
        try record.abort()
        return .now(call.noContent(zxid: node.servedZxid))
    }

    func begin(_ call: Call) throws(Problem) -> Reply {
        guard let upload = call.request.receiver as? UploadFile else {
            throw Problem(.badSnapshot, "The body is empty.")
        }
        return .task { () throws(Problem) in
            let (target, _, share) = try await trees.tree(
                in: upload, at: .root, mustBeSnapshot: true)
            defer { withExtendedLifetime(share) {} }
            try await node.awaitLinearization(call)
            guard node.status.protocolStatus.isLedByAviary else {
                throw Problem(.needsAviaryLeader)
            }
            // What cannot be imported is refused before a session is closed.
            _ = try await trees.runner.lanes.comparing.run { () throws(Problem) in
                try change(.root, to: target).compare(call.planBasis())
            }
            let restore = RestoreRecord.Restore(
                node: node.id, snapshot: target.lastApplied, startedAt: node.wallClock)
            try record.begin(restore)
            let zxid = try await run(target, call)
            var response = call.json(status: 202, zxid: zxid) { json in
                restore.write(to: &json)
                json.member("warning", Self.warning)
            }
            response.headers.add("Location", "/v1/restore")
            return response
        }
    }

    /// - Returns: The last transaction of the restore.
    private func run(_ target: DataTree, _ call: Call) async throws(Problem) -> Zxid {
        // The restore goes on without the client's connection and session.
        var (caller, last) = (call.administrator.restoring, Zxid.zero)
        (caller.session, caller.hasLeft) = (nil, { false })
        do throws(Problem) {
            try await closeSessions(call)
            // Quotas go first and return last, because they could refuse what is restored.
            let steps = [
                (SystemPath.quota, DataTree()), (.root, target), (SystemPath.quota, target),
            ]
            for (path, tree) in steps {
                last = try await trees.runner.run(
                    call, as: caller, on: .comparing, retryPolicy: .attempts(16),
                    planner: change(path, to: tree).plan
                ) { plan, step throws(Problem) in
                    let left = plan.difference.stepCount - step
                    if left > 0 { try record.advance(done: step, left: left) }
                }.last.zxid
            }
            record.end(at: last)
            return last
        } catch {
            record.end(at: nil)
            var problem = error
            problem.outcome = .unknown
            problem.detail +=
                " The restore has failed, and znodes and quotas may be missing: send it again."
            throw problem
        }
    }

    private func change(_ path: ZnodePath, to tree: DataTree) -> TreeChange {
        TreeChange(path: path, target: tree, changesACL: path.isRoot, isAtomic: false)
    }

    private func closeSessions(_ call: Call) async throws(Problem) {
        let tree = node.served.view()
        let announced = tree.find(SystemPath.nodes).map { tree.namedChildren(of: $0) } ?? []
        let members = announced.map {
            tree.stat(of: SystemPath.nodes.appending($0.name))?.ephemeralOwner
        }
        for session in tree.sessions where !members.contains(session.id) {
            while node.served.read({ $0.timeout(of: session.id) }) != nil {
                try record.advance(done: 0, left: 0)
                let close = Write.closeSession(session.id)
                switch await node.submitAndWait(close, caller: Caller(identities: []), for: call) {
                case .committed: break
                // The leader is already closing it.
                case .unavailable(.busy): try await node.awaitLinearization(call)
                case let outcome: throw call.problem(outcome, nil)
                }
            }
        }
    }
}

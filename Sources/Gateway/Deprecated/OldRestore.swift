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
struct OldRestore {
    let node: any NodeInterface
    let trees: Trees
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
        return .now(call.done(zxid: node.servedZxid))
    }

    func begin(_ call: Call) throws(Problem) -> Reply {
        guard let upload = call.request.receiver as? UploadFile else {
            throw Problem(.badSnapshot, "The body is empty.")
        }
        return .task { () throws(Problem) in
            let target = try await trees.tree(in: upload, at: .root, mustBeSnapshot: true)
            try await node.linearized(call)
            guard node.status.protocolStatus.isLedByAviary else {
                throw Problem(.needsAviaryLeader)
            }
            // What cannot be imported is refused before a session is closed.
            _ = try await change(.root, to: target, call).compare()
            let restore = RestoreRecord.Restore(
                node: node.id, snapshot: target.lastApplied, startedAt: Node.wallClock)
            try record.begin(restore)
            try await run(target, call)
            var response = call.json(status: 202, zxid: node.servedZxid) { json in
                restore.write(to: &json)
                json.member("warning", Self.warning)
            }
            response.headers.add("Location", "/v1/restore")
            return response
        }
    }

    private func run(_ target: DataTree, _ call: Call) async throws(Problem) {
        do throws(Problem) {
            try await closeSessions(call)
            // Quotas go first and return last, because they could refuse what is restored.
            let steps = [
                (SystemPath.quota, DataTree()), (.root, target), (SystemPath.quota, target),
            ]
            for (path, tree) in steps {
                var progress = TreeChange.Progress()
                _ = try await change(path, to: tree, call).apply(&progress)
            }
            record.end(at: node.servedZxid)
        } catch {
            record.end(at: nil)
            var problem = error
            problem.outcome = .unknown
            problem.detail +=
                " The restore has failed, and znodes and quotas may be missing: send it again."
            throw problem
        }
    }

    private func change(_ path: ZnodePath, to tree: DataTree, _ call: Call) -> TreeChange {
        TreeChange(
            call: call, lane: trees.lane, path: path, target: tree, changesACL: path.isRoot,
            isAtomic: false, outlivesClient: true, willApply: record.advance)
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
                switch await node.submitted(close, Caller(identities: []), call) {
                case .committed: break
                // The leader is already closing it.
                case .unavailable(.busy): try await node.linearized(call)
                case let outcome: throw call.problem(outcome, nil)
                }
            }
        }
    }
}

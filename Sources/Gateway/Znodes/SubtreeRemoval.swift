import HTTPServer
import Jute
import Node
import Replica
import ZnodeTree

/// Deletes a subtree in several transactions, children before their parents. This also works if the
/// subtree is too large for one transaction.
///
/// Each transaction is made from the present tree, so other clients can create and delete znodes in
/// the subtree at the same time. If a transaction fails because of such a change, the deletion
/// continues with the new state of the tree. After any other failure the deletion stops, and znodes
/// that are already deleted stay deleted.
struct SubtreeRemoval: Sendable {
    let path: ZnodePath
    let call: Call
    let gateway: Gateway

    private static let largestStep = 1_000
    private static let largestStepBytes = 512 << 10
    /// A *collision* is a transaction that fails because another client has changed the subtree.
    /// The deletion stops after this many collisions in a row.
    private static let mostCollisions = 16

    func run() async throws(Problem) -> HTTPResponse {
        var collisions = 0
        var hasRemoved = false
        while true {
            let steps = nextSteps()
            let outcome = await gateway.submitted(.transaction(steps), call.caller)
            switch outcome {
            case .committed(let committed) where steps.last?.operation.path == path:
                return gateway.done(call, zxid: committed.zxid)
            case .committed:
                collisions = 0
                hasRemoved = true
            case .refused(let refusal)
            where [.code(.noNode), .code(.notEmpty)].contains(refusal.reason)
                && gateway.exists(path):
                // Another client has created or deleted znodes in the subtree. Try again with the
                // present tree.
                collisions += 1
            default:
                throw problem(outcome, hasRemoved)
            }
            guard collisions < SubtreeRemoval.mostCollisions else {
                throw problem(.refused(.init(.contended)), hasRemoved)
            }
        }
    }

    /// The problem to report. It is about the whole subtree, because the client does not know that
    /// the deletion consists of several transactions.
    private func problem(_ outcome: WriteOutcome, _ hasRemoved: Bool) -> Problem {
        var problem = gateway.problem(outcome, path, call)
        if hasRemoved, problem.outcome == .notApplied {
            problem.outcome = .applied
            problem.detail += " A part of the subtree is already deleted."
        }
        return problem
    }

    /// Deletions of the next znodes, children before their parents. The root of the subtree comes
    /// last.
    private func nextSteps() -> [TransactionStep] {
        let tree = gateway.node.served.view()
        guard let root = tree.find(path) else {
            return [TransactionStep(.delete(path: path, version: -1))]
        }
        var steps: [TransactionStep] = []
        var bytes = 0
        tree.forEachFromLeaves(to: root) { znode in
            let path = tree.path(of: znode)
            bytes += path.bytes.count
            steps.append(TransactionStep(.delete(path: path, version: -1)))
            return steps.count < SubtreeRemoval.largestStep
                && bytes < SubtreeRemoval.largestStepBytes
        }
        return steps
    }
}

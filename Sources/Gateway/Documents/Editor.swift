import Dispatch
import HTTPServer
import JSON
import Jute
import Node
import Replica
import Storage
import Synchronization
import ZnodeTree

/// Plans an `Edit` from the newest state and applies it. If another write comes in between, it plans
/// again.
struct Editor: Sendable {
    typealias Plan = @Sendable (DataTree) throws(Problem) -> (edit: Edit, tag: EntityTag?)

    private enum Step: Sendable {
        case answer(HTTPResponse)
        case submit(Write)
    }

    let node: any NodeInterface
    /// Whether the edits bring back znodes that have existed.
    let restores: Bool
    private let lane = DispatchQueue(label: "aviary.edits", qos: .userInitiated)

    func run(_ call: Call, isDryRun: Bool, _ plan: @escaping Plan) -> Reply {
        let deadline = ContinuousClock.now + call.timeLeft
        return .task { () throws(Problem) in
            var pause = 2
            repeat {
                try await node.linearized(call)
                let step = try await lane.run { () throws(Problem) in
                    guard ContinuousClock.now < deadline else { throw .queuedTooLong }
                    return try next(call, isDryRun: isDryRun, plan)
                }
                switch step {
                case .answer(let response): return response
                case .submit(let write):
                    if let response = try await submit(write, call) { return response }
                }
                // Without a pause, the clients of the leader would win each time.
                pause = min(2 * pause, 200)
                guard (try? await Task.sleep(for: .milliseconds(Int.random(in: 0...pause)))) != nil
                else { break }
            } while ContinuousClock.now < deadline
            throw Problem(.contended)
        }
    }

    private func next(_ call: Call, isDryRun: Bool, _ plan: Plan) throws(Problem) -> Step {
        let (edit, tag) = try plan(node.served.view())
        try edit.checkPermissions(of: call.credentials)
        if isDryRun { return .answer(edit.preview(tag: tag, call)) }
        // A key must be used up, and a fence must be checked, even if nothing differs.
        if edit.operations.isEmpty, call.key == nil, call.fence == nil {
            let receipt = Receipt(
                .transaction, zxid: edit.tree.lastApplied, usedVersionCheck: false, changes: [])
            return .answer(receipt.response(to: call))
        }
        try call.reserveAnswer(
            bytes: edit.operations.reduce(0) { $0 + 64 + ($1.path?.bytes.count ?? 0) })
        return .submit(edit.write)
    }

    /// - Returns: Nil if the state was out of date.
    private func submit(_ write: Write, _ call: Call) async throws(Problem) -> HTTPResponse? {
        var caller = call.caller
        // Restored entries of a queue must stay in front of new ones.
        if restores { caller.identities.append(.restorer) }
        // ZooKeeper's transactions cannot hold a change of an ACL beside the record of a key.
        if case .setACL = write { caller.key = nil }
        call.asksEnsemble()
        switch await node.submitted(write, caller, call) {
        case .committed(let done):
            return Receipt(
                .transaction, zxid: done.zxid, usedVersionCheck: done.usedVersionCheck,
                changes: done.changes
            ).response(to: call)
        case .refused(let refusal) where refusal.reason.meansStalePlan: return nil
        case let outcome: throw call.problem(outcome, nil)
        }
    }
}

extension WriteOutcome.Reason {
    /// Whether another write has changed the znodes since this one was planned.
    var meansStalePlan: Bool {
        [
            .code(.noNode), .code(.nodeExists), .code(.notEmpty), .code(.noChildrenForEphemerals),
            .conditionFailed, .missingParent,
        ].contains(self)
    }
}

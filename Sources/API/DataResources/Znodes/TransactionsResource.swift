package import APITypes
import HTTPServer
import JSON
import Jute
package import Pipeline
import Replica
import Routes

/// `/v1/transactions`.
package struct TransactionsResource: Sendable {
    /// `POST /v1/transactions`.
    package func transact(_ call: Call) throws(Problem) -> Reply {
        // `Call.caller` reads it.
        _ = try call.query.flag("retype")
        let request = try TransactionRequest(call)
        let (kinds, steps) = (request.kinds, request.steps)
        return .submit(
            .transaction(steps), call.caller(of: .transaction(steps)), timeout: call.timeLeft,
            isCounted: true
        ) {
            outcome throws(Problem) in
            // This closure runs on the replica's thread, which all writes need. So make a long
            // answer on another queue.
            let isLong = call.request.body.count > InlineWork.bytes
            guard case .committed(let committed) = outcome else {
                return try .run(aside: isLong, isBegun: true) { () throws(Problem) in
                    throw self.problem(outcome, kinds: kinds, steps: steps, for: call)
                }
            }
            let receipt = WriteReceipt(.transaction(steps), committed)
            return try .run(aside: isLong, isBegun: true) { .now(receipt.response(to: call)) }
        }
    }

    /// The problem of a transaction that was not applied. If one operation caused the failure, the
    /// problem contains the results of all operations.
    private func problem(
        _ outcome: WriteOutcome, kinds: [TransactionRequest.Kind], steps: [TransactionStep],
        for call: Call
    ) -> Problem {
        guard case .refused(let refusal) = outcome, let failing = refusal.operationIndex else {
            return call.problem(outcome, nil)
        }
        var problem = call.problem(outcome, steps[failing].operation.path)
        problem.zxid = refusal.zxid
        let results = kinds.enumerated().map { index, kind in
            FailedOperation(
                kind: kind, path: steps[index].operation.path ?? .root,
                code: index == failing ? problem.code : .failedDependency)
        }
        problem.members += [("operationIndex", failing), ("results", results)]
        return problem
    }
}

/// The result of one operation of a transaction that was not applied.
private struct FailedOperation: JSONWritable {
    let kind: TransactionRequest.Kind
    let path: ZnodePath
    let code: ProblemCode

    func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("op", kind.rawValue)
            json.member("path", path)
            json.member("status", code.status)
            json.member("code", code.name)
        }
    }
}

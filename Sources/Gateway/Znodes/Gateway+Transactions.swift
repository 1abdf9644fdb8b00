import HTTPServer
import JSON
import Jute
import Node
import Replica
import ZnodeTree

extension Gateway {
    /// `POST /v1/transactions`.
    func transact(_ call: Call) throws(Problem) -> HTTPResponse? {
        try ZnodeBody.checkEncoding(call.headers)
        let request = try TransactionRequest(call, self)
        let (kinds, steps) = (request.kinds, request.steps)
        let submitted = ContinuousClock.now
        node.submit(.transaction(steps), call.caller, timeout: options.requestTimeout) { outcome in
            self.metrics.countWrite(received: call.request.head.receivedAt, submitted: submitted)
            // This closure runs on the replica's thread, which all writes need. So make a long
            // answer on another queue.
            let isLong = call.request.body.count > Self.shortWorkBytes
            self.complete(call, aside: isLong, isBegun: true) { () throws(Problem) in
                if case .committed(let committed) = outcome {
                    return self.committed(committed, kinds, steps, call)
                }
                throw self.problem(outcome, kinds, steps, call)
            }
        }
        return nil
    }

    private func committed(
        _ committed: WriteOutcome.Committed, _ kinds: [TransactionRequest.Kind],
        _ steps: [TransactionStep], _ call: Call
    ) -> HTTPResponse {
        let tree = node.served.view()
        var response = json(call, zxid: committed.zxid, reserving: 512 * kinds.count) { json in
            json.member("zxid", committed.zxid)
            json.objects("results", kinds.enumerated()) { json, operation in
                let (index, kind) = operation
                let result = index < committed.results.count ? committed.results[index] : nil
                let path = result?.path ?? steps[index].operation.path ?? .root
                json.member("op", kind.rawValue)
                json.member("path", path)
                json.member("status", kind.successStatus)
                // There is no stat if a later operation of the same transaction has deleted the
                // znode.
                json.member("stat", ifPresent: state(of: path, result?.stat, in: tree))
            }
        }
        if committed.usedVersionCheck { response.headers.add("Aviary-Condition", "version") }
        return response
    }

    /// The problem of a transaction that was not applied. If one operation caused this, the problem
    /// contains the results of all operations.
    private func problem(
        _ outcome: WriteOutcome, _ kinds: [TransactionRequest.Kind], _ steps: [TransactionStep],
        _ call: Call
    ) -> Problem {
        guard case .refused(let refusal) = outcome, let failing = refusal.operationIndex else {
            return self.problem(outcome, nil, call)
        }
        var problem = self.problem(outcome, steps[failing].operation.path, call)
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

package import APITypes
import HTTPServer
import History
import JSON
import Jute
import Node
import Replica
import Routes
import Synchronization
import ZnodeTree

/// `/v1/outcomes`, and the answers to copies of a write.
package struct OutcomesResource: Sendable {
    let node: any NodeInterface
    let members: ClusterMonitor

    // MARK: Copies of a write

    /// Answers a request if this node knows that its key is used.
    ///
    /// - Returns: Nil if the request has no key, or if this node has no record of its write.
    func replayIfDuplicate(_ call: Call) -> Reply? {
        guard let key = call.key, case .used(let record) = state(of: key) else { return nil }
        call.notes.isKeyChecked.store(true, ordering: .relaxed)
        return replayOnQueue(record, call)
    }

    /// Delays the refusal of a request with a key until it is certain that the key is unused. An
    /// earlier copy may have been applied before the lock or the session ended, or may itself be
    /// the reason why a condition is false now.
    ///
    /// - Returns: That check; nil if the refusal is final.
    func deferRefusalUntilKeyChecked(_ problem: Problem, _ call: Call) -> Reply? {
        let dependsOnState = !problem.code.isRetryable || problem.code == .contended
        guard let key = call.key, dependsOnState, problem.outcome == .notApplied,
            !call.notes.isKeyChecked.exchange(true, ordering: .relaxed)
        else { return nil }
        return .current { () throws(Problem) in
            switch state(of: key) {
            case .unused: throw problem
            case .lost: throw Problem(.slotLost)
            case .used(let record): return replayOnQueue(record, call)
            }
        }
    }

    /// Offers the slot's next number in the successful response to a write.
    func offerSlot(in response: inout HTTPResponse, to call: Call) {
        guard let key = call.key,
            let next = node.served.read({ key.nextNumber(in: $0) })
        else { return }
        response.headers.add("Aviary-Key-Next", atMost: 10) { $0.put(decimal: Int64(next)) }
    }

    private func state(of key: IdempotencyKey) -> IdempotencyKey.State {
        node.served.read { key.state(in: $0) }
    }

    /// The fingerprint of a long body takes long.
    private func replayOnQueue(_ record: IdempotencyKey.Use, _ call: Call) -> Reply {
        .queue(.parsing, isBegun: true) { () throws(Problem) in try replay(record, call) }
    }

    /// Repeats the answer that the first copy of a request has got.
    private func replay(_ record: IdempotencyKey.Use, _ call: Call) throws(Problem) -> Reply {
        guard record.content.kind != .cancelled else { throw Problem(.keyCancelled) }
        guard record.content.fingerprint == call.fingerprint else { throw Problem(.keyReused) }
        let steps = try steps(ofCopy: call, record)
        return withReceipt(of: record, call) { receipt in
            var receipt = receipt
            receipt?.steps = steps
            var response =
                receipt.map { $0.response(to: call) } ?? call.noContent(zxid: record.zxid)
            response.headers.add("Idempotency-Replayed", "true")
            return response
        }
    }

    /// The operations of a copy; nil if it is not a transaction.
    private func steps(ofCopy call: Call, _ record: IdempotencyKey.Use) throws(Problem)
        -> [TransactionStep]?
    {
        guard record.content.kind == .transaction, !call.match.traits.contains(.planned) else {
            return nil
        }
        do throws(Problem) {
            return try TransactionRequest(call).steps
        } catch {
            var problem = error
            if problem.code == .overloaded {
                (problem.outcome, problem.zxid) = (.applied, record.zxid)
            }
            throw problem
        }
    }

    /// Looks up in the history what a write has changed, and answers a request.
    ///
    /// - Parameters:
    ///   - record: The record of the write's key.
    ///   - call: The request.
    ///   - answer: Makes the answer. It gets nil if the history no longer has the write.
    /// - Returns: The answer, or the next step.
    private func withReceipt(
        of record: IdempotencyKey.Use, _ call: Call,
        _ answer: @escaping @Sendable (WriteReceipt?) -> HTTPResponse
    ) -> Reply {
        let (content, zxid) = (record.content, record.zxid)
        let receipt: @Sendable ([Change]) -> WriteReceipt = {
            WriteReceipt(
                content.kind, zxid: zxid, usedVersionCheck: content.usedVersionCheck, changes: $0)
        }
        if content.kind == .deletion { return .now(answer(receipt([]))) }
        let history = node.history
        // The history gets a transaction a moment after the tree. And after a leader's whole
        // state, this node first has to fetch the history from another member.
        let mayComeLater: @Sendable () -> Bool = {
            history.last < zxid
                || (history.floor >= zxid
                    && members.otherMemberMayHave(historyAfter: zxid.previous))
        }
        return .when({ !mayComeLater() }) { () throws(Problem) in
            if mayComeLater() {
                var problem = Problem(
                    .nodeBehind,
                    "The write is applied, but this node does not have its answer yet.",
                    zxid: zxid)
                problem.outcome = .applied
                throw problem
            }
            return .later { pending in
                history.readInBackground(hasLeft: { call.client.hasLeft }) {
                    reader throws(HistoryGone) in
                    try reader.changes(of: zxid, including: record.path)
                } complete: { result in
                    // Make the answer on the history's thread too. Transactions are large, and would
                    // fill the memory if many of them waited for another thread.
                    pending.resumeAndFlush { () throws(Problem) in
                        switch result {
                        case .success(let changes):
                            let receipt = receipt(changes)
                            try receipt.requireSubtrees(of: call.credentials)
                            return .now(answer(receipt))
                        case .failure(.interrupted): throw Problem(.abandoned)
                        case .failure: return .now(answer(nil))
                        }
                    }
                }
            }
        }
    }

    // MARK: /v1/outcomes

    private func key(in call: Call) throws(Problem) -> IdempotencyKey {
        guard case .key(let text) = call.match.target else { preconditionFailure("no key") }
        return try IdempotencyKey(text: text[...], of: call.credentials)
    }

    /// `GET /v1/outcomes/{key}`.
    package func readOutcome(_ call: Call) throws(Problem) -> Reply {
        let key = try key(in: call)
        return .current { () throws(Problem) in
            switch state(of: key) {
            case .unused: throw Problem(.noOutcome)
            case .lost: throw Problem(.slotLost)
            case .used(let record) where record.content.kind == .cancelled:
                return .now(
                    self.outcomeResponse("cancelled", zxid: record.zxid, receipt: nil, for: call))
            case .used(let record):
                return self.withReceipt(of: record, call) {
                    self.outcomeResponse("committed", zxid: record.zxid, receipt: $0, for: call)
                }
            }
        }
    }

    private func outcomeResponse(
        _ state: String, zxid: Zxid, receipt: WriteReceipt?, for call: Call
    )
        -> HTTPResponse
    {
        call.json(zxid: node.servedZxid) { json in
            json.member("state", state)
            json.member("zxid", zxid)
            guard let receipt else { return }
            json.object("response") { json in
                json.member("status", receipt.status)
                if receipt.kind != .deletion { json.object("body", receipt.write) }
            }
        }
    }

    /// `DELETE /v1/outcomes/{key}`: makes sure that no write with this key is applied later.
    package func cancelKey(_ call: Call) throws(Problem) -> Reply {
        let key = try key(in: call)
        call.markQuorumWaitStart()
        let caller = Caller(identities: [IdempotencyKey.systemIdentity])
        return .submit(key.cancellation, caller, timeout: call.timeLeft) {
            outcome throws(Problem) in
            let state = state(of: key)
            // Only the leader's refusal has a zxid. After it, this node's record is current.
            if case .lost = state, case .refused(let refusal) = outcome, refusal.zxid != nil {
                throw Problem(.slotLost)
            }
            // It does not matter which request has stored the record.
            guard case .used(let record) = state else { throw call.problem(outcome, nil) }
            if record.content.kind == .cancelled { return .now(call.noContent(zxid: record.zxid)) }
            var problem = Problem(.alreadyCommitted, zxid: record.zxid)
            problem.outcome = .applied
            throw problem
        }
    }
}

import Jute
import NodeCore
import Replica
import ZnodeTree

extension NodeSimulation {
    /// Much shorter than in production, so that old records are deleted during a run.
    static let keyRetention: Int64 = 5_000

    /// Sends a write with an idempotency key to one, two or three nodes, without waiting for
    /// answers. This method calls itself again after a random pause.
    func writeWithKey() {
        after(1 + randomDelay(4 * faults.pause)) { [self] in writeWithKey() }
        guard isChaotic, let path = Self.keys.randomElement(using: &random) else { return }
        let attempt = WriteAttempt(
            number: nextRequestNumber(), floor: historyChecker.floor, written: [path])
        let key = IdempotencyKey(attempt.data[...], owner: .sha256([]))
        historyChecker.recordStart(attempt, key: key)
        for _ in 0...randomDelay(2) {
            after(randomDelay(random.oneIn(2) ? 20 : 3_000)) { [self] in
                guard let node = members.randomElement(using: &random), node.isRunning else {
                    return
                }
                sendCopy(of: attempt, key, to: node)
            }
        }
    }

    private func sendCopy(of attempt: WriteAttempt, _ key: IdempotencyKey, to node: SimulatedNode) {
        var caller = Caller(identities: [])
        caller.key = (key, fingerprint: [])
        addTrace("a copy of write \(attempt.number) is sent to \(node.id)")
        sendRequest(node, for: nil, request: nextRequestNumber()) { _, complete in
            node.core?.submit(
                .put(attempt.written[0], data: attempt.data, .none, nil), caller,
                timeout: 3_000, complete: complete)
        } then: { [self] (outcome: WriteOutcome) in
            guard node.id != stranger else { return }
            runCheck("\(node.id) answers a copy") { () throws(PropertyViolation) in
                switch outcome {
                case .committed(let committed):
                    try historyChecker.recordAcknowledged(attempt, committed.zxid)
                case .refused(let refusal) where refusal.reason == .keyUsed:
                    count(.copyRecognized)
                    // The record may have been deleted since the refusal.
                    let records = historyChecker.tree.znodes(
                        at: key.path, from: attempt.floor, through: node.served)
                    guard let record = records.compactMap(\.self).last else {
                        throw PropertyViolation("the key of write \(attempt.number) has no record")
                    }
                    try historyChecker.recordAcknowledged(attempt, record.czxid)
                case .refused, .unavailable, .unknown: break
                }
            }
        }
    }
}

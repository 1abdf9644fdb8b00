import Jute
import NodeCore
import Replica
import ZnodeTree

/// One write of a slot, as its client knows it.
private final class SlotAttempt {
    let attempt: WriteAttempt
    let key: IdempotencyKey
    /// The text of the slot's key.
    let name: [UInt8]
    /// Whether the client has gone on, to the next write or to a new slot.
    var isOver: Bool = false

    init(_ attempt: WriteAttempt, key: IdempotencyKey, name: [UInt8]) {
        self.attempt = attempt
        self.key = key
        self.name = name
    }
}

extension NodeSimulation {
    /// Begins a slot. Its client writes until a write fails or the slot is lost, also after the
    /// retention. This method calls itself again after a random pause.
    func beginSlot() {
        after(1 + randomDelay(1_000)) { [self] in beginSlot() }
        write(throughSlot: Array("slot \(nextRequestNumber())".utf8), slotWrite: nil)
    }

    private func write(throughSlot name: [UInt8], slotWrite: IdempotencyKey.SlotWrite?) {
        guard isChaotic, let path = Self.keys.randomElement(using: &random) else { return }
        let write = SlotAttempt(
            WriteAttempt(number: nextRequestNumber(), floor: historyChecker.floor, written: [path]),
            key: IdempotencyKey(name[...], owner: .sha256([]), slotWrite: slotWrite), name: name)
        historyChecker.recordStart(write.attempt, key: write.key)
        sendToRandomNode(after: 0) { [self] in sendCopy(of: write, to: $0) }
        for _ in 0..<randomDelay(2) {
            // Only a copy of write 0 must arrive within the retention.
            let maxDelay = slotWrite == nil ? 3_000 : 2 * Self.keyRetention
            sendToRandomNode(after: randomDelay(random.oneIn(2) ? 20 : maxDelay)) { [self] in
                sendCopy(of: write, to: $0)
            }
        }
        if slotWrite != nil, random.oneIn(10) {
            sendToRandomNode(after: randomDelay(5)) { [self] in cancel(write, at: $0) }
        }
    }

    private func sendToRandomNode(after delay: Int64, _ send: @escaping (SimulatedNode) -> Void) {
        after(delay) { [self] in
            if let node = members.randomElement(using: &random), node.isRunning { send(node) }
        }
    }

    private func sendCopy(of write: SlotAttempt, to node: SimulatedNode) {
        var caller = Caller(identities: [])
        caller.key = (write.key, fingerprint: [])
        let attempt = write.attempt
        addTrace("a copy of the slot's write \(attempt.number) is sent to \(node.id)")
        submit(
            .put(attempt.written[0], data: attempt.data, .none, nil), caller, to: node, for: write)
    }

    private func cancel(_ write: SlotAttempt, at node: SimulatedNode) {
        addTrace("the slot's write \(write.attempt.number) is cancelled at \(node.id)")
        let caller = Caller(identities: [IdempotencyKey.systemIdentity])
        submit(write.key.cancellation, caller, to: node, for: write)
    }

    /// Whatever the outcome, the node answers from the slot's record, as the gateway does.
    private func submit(
        _ request: Write, _ caller: Caller, to node: SimulatedNode, for write: SlotAttempt
    ) {
        sendRequest(node, for: nil, request: nextRequestNumber()) { _, complete in
            node.core?.submit(request, caller, timeout: 3_000, complete: complete)
        } then: { [self] (_: WriteOutcome) in
            guard node.id != stranger, let tree = node.core?.served.view() else { return }
            runCheck("\(node.id) answers from a slot") { () throws(PropertyViolation) in
                try check(write.key.state(in: tree), of: write)
            }
            if let next = write.key.nextNumber(in: tree) { goOn(after: write, with: next) }
        }
    }

    private func check(_ state: IdempotencyKey.State, of write: SlotAttempt)
        throws(PropertyViolation)
    {
        switch state {
        case .unused: break
        case .lost: count(.slotLost)
        case .used(let record) where record.content.kind == .cancelled:
            count(.slotWriteCancelled)
            try historyChecker.recordCancelled(write.attempt, at: record.zxid)
        case .used(let record):
            if write.key.slotWrite != nil { count(.slotWriteAcknowledged) }
            try historyChecker.recordAcknowledged(write.attempt, record.zxid)
        }
    }

    private func goOn(after write: SlotAttempt, with number: Int32) {
        guard !exchange(&write.isOver, with: true) else { return }
        // A forked client sends another write with the same number.
        for _ in 0..<(random.oneIn(10) ? 2 : 1) {
            let slotWrite = IdempotencyKey.SlotWrite(number: number, nonce: random.next())
            after(1 + randomDelay(4 * faults.pause)) { [self] in
                self.write(throughSlot: write.name, slotWrite: slotWrite)
            }
        }
    }
}

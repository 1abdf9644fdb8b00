import AviaryKit

/// Compares what the calls of one run were told with what has happened.
///
/// - Source: docs/guides/clients.md, "The outcome of a write".
struct CallPromises {
    let calls: [RecordedCall]
    /// How often each write was applied in the end, by its target.
    let applied: [String: Int]
    /// The client's timeout; nil for a command's default.
    let timeout: Duration?

    var firstBroken: String? {
        for (index, call) in calls.enumerated() {
            // `MemberPromises` says when a client may take a stranger for its ensemble.
            if call.exchanges.contains(where: {
                $0.isAtStranger && $0.answer?.isFromStranger == false
            }) {
                break
            }
            let isRestored = calls[index...].contains { $0.has(.restored) }
            let broken =
                doubledWrite(call) ?? (isRestored ? nil : wrongOutcome(call)) ?? changedKey(call)
                ?? blindRetry(call) ?? lateEnd(call)
            if let broken { return "call \(index + 1), \(call.kind): \(broken)" }
        }
        return nil
    }

    private func doubledWrite(_ call: RecordedCall) -> String? {
        guard call.kind != .lock, applied[call.target, default: 0] > 1 else { return nil }
        // No client can take back a copy that is connecting while its machine sleeps.
        if call.has(.stalled), case .failure = call.result { return nil }
        return "the write was applied twice"
    }

    private func wrongOutcome(_ call: RecordedCall) -> String? {
        guard call.exchanges.contains(where: { $0.request.method != .GET }) else { return nil }
        let isApplied = applied[call.target] != nil
        if call.outcome == .notApplied, isApplied { return "a write is called not applied" }
        if call.outcome == .applied, !isApplied { return "a confirmed write is missing" }
        return nil
    }

    private func changedKey(_ call: RecordedCall) -> String? {
        let keys = Set(call.exchanges.compactMap { $0.request.headers["Idempotency-Key"] })
        return keys.count > 1 ? "the write was sent with two keys" : nil
    }

    /// Without the retention, a client cannot know whether the nodes still have its key.
    private func blindRetry(_ call: RecordedCall) -> String? {
        var hasLostCopy = false
        var retentionStatedAt: Duration?
        for exchange in call.exchanges {
            let isCopy = exchange.request.sentKey != nil
            let isInformed = retentionStatedAt.map { exchange.sentAt - $0 <= .seconds(1) } ?? false
            if isCopy, hasLostCopy, !isInformed {
                return "a write is repeated before a node has stated the retention"
            }
            if exchange.answer?.isFromNode == true { retentionStatedAt = exchange.endedAt }
            if isCopy, exchange.incident == .lost { hasLostCopy = true }
        }
        return nil
    }

    private func lateEnd(_ call: RecordedCall) -> String? {
        guard let timeout, timeout > .zero, [.get, .create, .once, .prune].contains(call.kind),
            ![.asleep, .dozing, .stalled].contains(where: call.has)
        else { return nil }
        // An attempt that begins at the very end still gets a moment.
        let limit = timeout + .seconds(3) + .milliseconds(150)
        return call.duration > limit
            ? "it took \(call.duration), with a timeout of \(timeout)" : nil
    }
}

extension RecordedCall {
    fileprivate func has(_ incident: Incident) -> Bool {
        exchanges.contains { $0.incident == incident }
    }

    fileprivate var outcome: AviaryError.Outcome {
        if case .failure(let error) = result { error.outcome } else { .applied }
    }
}

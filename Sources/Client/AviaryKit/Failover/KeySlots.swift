import Synchronization

/// Lets a busy client use its idempotency keys again. It has the slots that no write is using.
///
/// - Source: docs/internals/zookeeper/semantics.md, "Slots".
final class KeySlots: Sendable {
    /// A key, and the number of its next write.
    struct Slot: Sendable {
        /// The token of the client's file, if it has one.
        let token: String?
        let key: String
        var number: Int = 0
        let start: ContinuousClock.Instant
        /// That of the last offer. If it has closed, the ensemble may have been restored.
        var isConnectionOpen: (@Sendable () -> Bool)?

        /// The `Idempotency-Key` for all copies of one write.
        func newHeader() -> String {
            if number == 0 { return key }
            let nonce = String(UInt64.random(in: .min ... .max), radix: 16)
            return "\(key) \(number) \(String(repeating: "0", count: 16 - nonce.count))\(nonce)"
        }
    }

    private struct State {
        var free: [(slot: Slot, expiry: ContinuousClock.Instant)] = []
        var lastOffer: ContinuousClock.Instant?

        mutating func dropAllIfIdle(now: ContinuousClock.Instant) {
            if let lastOffer, now - lastOffer >= maxIdle { free = [] }
        }
    }

    /// After so long without an offer, the ensemble may have been restored.
    private static let maxIdle: Duration = .seconds(1)

    private let state: Mutex<State> = Mutex(State())

    func take(token: String?, now: ContinuousClock.Instant) -> Slot {
        let usable: Slot? = state.withLock { state in
            state.dropAllIfIdle(now: now)
            while let (slot, expiry) = state.free.popLast() {
                if slot.token == token, now < expiry, slot.isConnectionOpen?() != false {
                    return slot
                }
            }
            return nil
        }
        return usable ?? Slot(token: token, key: Request.newKey(), start: now)
    }

    /// Takes the successful answer to the slot's write.
    func keepIfOffered(_ slot: Slot, in answer: Answer, now: ContinuousClock.Instant) {
        var next = slot
        next.number += 1
        next.isConnectionOpen = answer.isConnectionOpen
        guard answer.header("Aviary-Key-Next") == String(next.number) else { return }
        let expiry = slot.start + IdempotencyKeyExpiry.retention(in: answer) / 10
        state.withLock { [next] state in
            state.dropAllIfIdle(now: now)
            state.lastOffer = now
            state.free.append((next, expiry))
        }
    }
}

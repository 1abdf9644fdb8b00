import Synchronization

/// Lets a busy client use its idempotency keys again. It has the slots that no write is using.
///
/// - Source: docs/internals/semantics.md, "Slots".
final class KeySlots: Sendable {
    /// A key, and the number of its next write.
    struct Slot: Sendable {
        /// The token of the client's file, if it has one.
        let token: String?
        let key: String
        var number: Int = 0
        let start: ContinuousClock.Instant

        /// The `Idempotency-Key` for all copies of one write.
        func newHeader() -> String {
            if number == 0 { return key }
            let nonce = String(UInt64.random(in: .min ... .max), radix: 16)
            return "\(key) \(number) \(String(repeating: "0", count: 16 - nonce.count))\(nonce)"
        }
    }

    /// A slower client makes few keys, and its slot might not outlast a restore.
    private static let maxIdle: Duration = .seconds(1)

    private let free: Mutex<[(slot: Slot, expiry: ContinuousClock.Instant)]> = Mutex([])

    func take(token: String?, now: ContinuousClock.Instant) -> Slot {
        let usable: Slot? = free.withLock { free in
            while let (slot, expiry) = free.popLast() {
                if slot.token == token, now < expiry { return slot }
            }
            return nil
        }
        return usable ?? Slot(token: token, key: Request.newKey(), start: now)
    }

    /// Takes the successful answer to the slot's write.
    func keepIfOffered(_ slot: Slot, in answer: Answer, now: ContinuousClock.Instant) {
        var next = slot
        next.number += 1
        guard answer.header("Aviary-Key-Next") == String(next.number) else { return }
        let retention = IdempotencyKeyExpiry.retention(in: answer)
        let expiry = min(now + Self.maxIdle, slot.start + retention / 10)
        free.withLock { [next] in $0.append((next, expiry)) }
    }

    /// Whether a node of version 0.6 has refused a slot. Such a node has not looked at the write.
    static func isRefusalOfOlderNode(_ answer: Answer) -> Bool {
        answer.status == 400 && answer.body.contains(Array("An idempotency key has 1 to 255".utf8))
    }
}

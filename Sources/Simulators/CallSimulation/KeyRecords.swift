/// A model of an ensemble's writes and idempotency keys.
///
/// - Source: docs/internals/zookeeper/semantics.md, "Idempotency keys" and "Slots".
struct KeyRecords {
    /// The parts of the header `Idempotency-Key`.
    struct Key {
        let name: Substring
        /// The number of the write in its slot.
        let number: Int
        let nonce: Substring?

        init(header: String) {
            let parts = header.split(separator: " ")
            name = parts[0]
            number = parts.count == 3 ? Int(parts[1]) ?? 0 : 0
            nonce = parts.count == 3 ? parts[2] : nil
        }
    }

    /// What a write or a cancellation finds in its record.
    enum Finding { case unused, applied, cancelled, slotLost }

    private struct Record {
        var version: Int = 0
        var nonce: Substring?
        var isCancelled: Bool
        let expiry: Duration
    }

    let retention: Duration
    /// How often each write was applied, by its target.
    private(set) var applied: [String: Int] = [:]
    private var records: [String: Record] = [:]

    init(retention: Duration) {
        self.retention = retention
    }

    mutating func applyWithoutKey(_ target: String) { applied[target, default: 0] += 1 }

    /// Applies the write if the result is `unused`.
    mutating func apply(_ target: String, key: Key, owner: Substring, now: Duration) -> Finding {
        let finding = use(key, owner: owner, cancels: false, now: now)
        if finding == .unused { applyWithoutKey(target) }
        return finding
    }

    mutating func cancel(_ key: Key, owner: Substring, now: Duration) -> Finding {
        use(key, owner: owner, cancels: true, now: now)
    }

    private mutating func use(_ key: Key, owner: Substring, cancels: Bool, now: Duration) -> Finding
    {
        let name = "\(owner)/\(key.name)"
        guard var record = records[name], now < record.expiry else {
            if key.number > 0 { return .slotLost }
            records[name] = Record(isCancelled: cancels, expiry: now + retention)
            return .unused
        }
        if record.version == key.number, record.nonce == key.nonce {
            return record.isCancelled ? .cancelled : .applied
        }
        guard record.version == key.number - 1 else { return .slotLost }
        record.version = key.number
        record.nonce = key.nonce
        record.isCancelled = cancels
        records[name] = record
        return .unused
    }
}

import Access
import HTTPServer
import Routes
import Synchronization

/// Counts the answers of this node for each name. A connection remembers its *slot*, so that a request
/// needs no lock and no lookup.
package final class ClientCounts: Sendable {
    private final class Counter: Sendable {
        let requests: Atomic<Int64> = Atomic(0)
        let refusals: Atomic<Int64> = Atomic(0)
    }

    private struct Entry {
        let slot: Int16
        /// The number of requests at each of the last seconds, the oldest first.
        var totals: [Int64] = [0]
        var lastUse: Int64?
    }

    /// Stands for all clients without a valid token or certificate. Its slot is 0.
    static let anonymous: String = "(anonymous)"
    /// Stands for the names that came after all slots were taken. Its slot is 1.
    package static let others: String = "(others)"
    private static let secondsOfRate: Int = 10

    private let counters: [Counter]
    private let entries: Mutex<[String: Entry]> = Mutex([
        anonymous: Entry(slot: 0), others: Entry(slot: 1),
    ])

    init(maxNames: Int16 = 4_000) { counters = (0..<maxNames + 2).map { _ in Counter() } }

    /// A browser asks for files and sends preflight requests without its user's token. They would
    /// make every dashboard look like a busy anonymous client.
    static func includes(_ call: Call) -> Bool {
        let isPreflight =
            call.method == .options && call.headers.contains("Access-Control-Request-Method")
        return !call.credentials.areOfMember && !call.match.traits.contains(.file) && !isPreflight
    }

    func slot(of name: String) -> Int16 {
        entries.withLock { entries in
            if entries[name] == nil, entries.count < counters.count {
                entries[name] = Entry(slot: Int16(entries.count))
            }
            return entries[name]?.slot ?? 1
        }
    }

    func count(_ slot: Int16, status: Int) {
        counters[Int(slot)].requests.wrappingAdd(1, ordering: .relaxed)
        if status == 401 || status == 403 || status == 429 {
            counters[Int(slot)].refusals.wrappingAdd(1, ordering: .relaxed)
        }
    }

    /// Call this each second.
    package func sample(now: Int64) {
        entries.withLock { entries in
            for (name, var entry) in entries {
                let total = counters[Int(entry.slot)].requests.load(ordering: .relaxed)
                if total == entry.totals.first { continue }
                if total != entry.totals.last { entry.lastUse = now }
                entry.totals = entry.totals.suffix(Self.secondsOfRate) + [total]
                entries[name] = entry
            }
        }
    }

    func usage(now: Int64) -> [String: ClientUsage] {
        entries.withLock { $0 }.compactMapValues { entry in
            let total = counters[Int(entry.slot)].requests.load(ordering: .relaxed)
            guard total > 0, let first = entry.totals.first, let last = entry.totals.last else {
                return nil
            }
            return ClientUsage(
                requests: total, perMinute: (last - first) * 60 / Int64(Self.secondsOfRate),
                refusals: counters[Int(entry.slot)].refusals.load(ordering: .relaxed),
                lastUse: total > last ? now : entry.lastUse ?? now)
        }
    }
}

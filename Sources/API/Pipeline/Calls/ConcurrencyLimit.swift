package import APITypes
package import Access
import Synchronization

/// Limits how many requests of one kind are in progress.
///
/// One client must not shut the others out. So when all slots are taken, as many again are kept for
/// names that have none.
package final class ConcurrencyLimit: Sendable {
    /// It is free again when this object is released.
    package final class Slot: Sendable {
        private let slots: ConcurrencyLimit
        private let name: String?

        fileprivate init(_ slots: ConcurrencyLimit, _ name: String?) {
            self.slots = slots
            self.name = name
        }

        deinit {
            slots.holders.withLock { [name] holders in
                if let place = holders.firstIndex(of: name) { holders.remove(at: place) }
            }
        }
    }

    private let maxCount: Int
    private let refusal: String
    /// The name for each slot that is taken; nil for an anonymous client.
    private let holders: Mutex<[String?]> = Mutex([])

    package init(_ maxCount: Int, else refusal: String) {
        self.maxCount = maxCount
        self.refusal = refusal
    }

    package func take(for credentials: Credentials) throws(Problem) -> Slot {
        let name = credentials.principal?.knownName
        try holders.withLock { holders throws(Problem) in
            guard holders.count < (holders.contains(name) ? maxCount : 2 * maxCount) else {
                throw Problem(.busy, refusal)
            }
            holders.append(name)
        }
        return Slot(self, name)
    }
}

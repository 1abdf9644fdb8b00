import Synchronization

/// Limits how many requests of one kind are in progress.
final class Slots: Sendable {
    /// It is free again when this object is released.
    final class Slot: Sendable {
        private let slots: Slots

        fileprivate init(_ slots: Slots) { self.slots = slots }

        deinit { slots.used.subtract(1, ordering: .relaxed) }
    }

    private let most: Int
    private let refusal: String
    private let used = Atomic(0)

    init(_ most: Int, else refusal: String) { (self.most, self.refusal) = (most, refusal) }

    func take() throws(Problem) -> Slot {
        let (count, slot) = (used.add(1, ordering: .relaxed).newValue, Slot(self))
        guard count <= most else { throw Problem(.busy, refusal) }
        return slot
    }
}

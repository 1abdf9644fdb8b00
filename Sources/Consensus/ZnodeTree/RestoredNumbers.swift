package import Jute

// A restored queue has children with numbers, and a parent that has counted only these children. A
// new job would get a lower number than the old ones. So a restore moves the parent's counter.

extension Identity {
    /// Marks the writes of a rollback or an import. No client can prove this identity, and a leader
    /// that does not know it ignores it.
    package static let restorer = Identity(scheme: "aviary", id: "restore")
    /// Marks a lock's entry whose order does not depend on its number. No client can prove it either.
    package static let orderedByCreation: Identity = Identity(scheme: "aviary", id: "czxid")
}

extension DataTree {
    /// Whether a new sequential sibling of this znode could get a lower number than it has.
    package func exceedsSequenceCounter(_ path: ZnodePath) -> Bool {
        guard let number = path.sequenceNumber, let parent = path.parent.flatMap({ find($0) })
        else { return false }
        return store[parent.number].stat.cversion < number
    }
}

extension Stat {
    /// The number that the next sequential child gets. `cversion` counts creations and deletions.
    package var sequenceCounter: Int32 {
        Int32(clamping: (Int64(UInt32(bitPattern: cversion)) + Int64(numChildren)) / 2)
    }

    /// Whether the counter has reached its last number. A new child then changes only `numChildren`.
    package var hasCounterEnded: Bool { sequenceCounter == .max }
}

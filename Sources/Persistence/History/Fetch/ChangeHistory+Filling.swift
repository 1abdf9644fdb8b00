package import Jute
import Logging
import Storage
import Synchronization

// If a member receives a leader's whole state, it does not get the transactions that led to this
// state. So its history has a hole. The member closes the hole with pieces of other members'
// histories.

extension ChangeHistory {
    /// A missing part of this node's history. Another member may have it.
    package struct Hole: Equatable, Sendable {
        /// The history before the hole ends with this zxid; nil if there is no history before the
        /// hole.
        package var after: Zxid?
        /// The last transaction before the hole. If another member has a different transaction with
        /// the same zxid, everything before the hole belongs to another history. Nil if no
        /// comparison is needed.
        package var lastBefore: TransactionStamp?
        /// The hole ends with this zxid. This node's history has every transaction after it.
        package var through: Zxid
    }

    /// Whether the files still have this hole.
    private func isOpen(_ hole: Hole) -> Bool {
        ledger.withLock { $0.holeEnd } == hole.through
    }

    /// Whether history before the floor is missing, which other members may have.
    package var hasHole: Bool { ledger.withLock { $0.hasHole } }

    /// How often this node has found out that a part of its history was wrong or never committed.
    /// Events from this part may already have been sent.
    package var revocations: Int { ledger.withLock { $0.revocations } }

    /// Whether the last attempt to fill a hole had no room for all of the missing history.
    package var lacksSpace: Bool { ledger.withLock { $0.lacksSpace } }

    /// Calls `complete` with the missing part of the history, or with nil if no part is missing. It
    /// may be called on a background thread.
    package func findHole(complete: @escaping @Sendable (Hole?) -> Void) {
        guard hasHole else { return complete(nil) }
        writer.run { [self] in
            // If the file after the hole does not exist yet, `write` creates it and updates
            // `files.older`.
            write()
            guard let through = ledger.withLock({ $0.holeEnd }) else { return complete(nil) }
            let before = files.older
            complete(
                Hole(
                    after: before?.end,
                    lastBefore: before?.isConfirmed == false ? before?.transaction : nil,
                    through: through))
        }
    }

    /// Performs a step of a fetch, and calls `complete` on a background thread.
    package func perform(
        _ step: HistoryFetch.FileStep, complete: @escaping @Sendable (HistoryFetch.Input) -> Void
    ) {
        writer.run { [self] in
            switch step {
            case .compare(let hole, let bytes):
                complete(.compared(isSame: compare(hole, with: bytes)))
            case .store(let hole, let piece, let place):
                complete(.stored(store(piece, in: hole, after: place)))
            case .finish(let hole, let isComplete):
                let isAdopted = isComplete && adoptPieces(of: hole)
                _ = reportingErrors { () throws(StorageError) -> Void? in
                    try files.discardFetched()
                }
                complete(.finished(isAdopted: isAdopted))
            }
        }
    }

    /// Returns nil if `body` throws.
    private func reportingErrors<Answer>(_ body: () throws(StorageError) -> Answer?) -> Answer? {
        do throws(StorageError) {
            return try body()
        } catch {
            logger.error("the history cannot be completed: \(error)")
            return nil
        }
    }

    private func compare(_ hole: Hole, with bytes: [UInt8]) -> Bool? {
        reportingErrors { () throws(StorageError) in
            guard isOpen(hole), let isSame = try files.verifyOlderHistory(with: bytes) else {
                return nil
            }
            if isSame { return true }
            logger.warning(
                "removed history before \(hole.through): the others have other transactions")
            ledger.withLock { $0.note(.revoked) }
            return false
        }
    }

    private func store(_ piece: [UInt8], in hole: Hole, after place: HistoryPosition)
        -> HistoryPosition?
    {
        reportingErrors { () throws(StorageError) in
            guard isOpen(hole) else { return nil }
            let hasSpace = try files.makeRoom(
                forPiece: piece.count, retentionBytes: retention.historyBytes)
            ledger.withLock { $0.note(.storedPiece(hasRoom: hasSpace)) }
            return hasSpace
                ? try files.storeFetched(piece, after: place, through: hole.through) : nil
        }
    }

    private func adoptPieces(of hole: Hole) -> Bool {
        guard isOpen(hole) else { return false }
        let lacksRoom = files.filling?.lacksRoom ?? false
        // The files may have the pieces even if a later step has failed.
        let isAdopted: Void? = reportingErrors { () throws(StorageError) in try files.adoptFetched()
        }
        publishListing()
        guard let extent = files.extent, isAdopted != nil || extent.floor < hole.through else {
            return false
        }
        ledger.withLock { $0.note(.filled(extent, lacksRoom: lacksRoom)) }
        if lacksRoom {
            logger.warning(
                "this node has room for only the newest part of the history, after \(extent.floor)")
        } else {
            logger.info("the history reaches back to \(extent.floor) again")
        }
        return true
    }
}

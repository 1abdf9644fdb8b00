package import Jute

/// The id of an ensemble's history, and a list of the discarded parts of this history.
///
/// Zxids can only be compared within one history. A recovery that discards transactions starts a
/// new history: it continues from an older state, and its zxids are higher than all earlier ones.
///
/// The lineage is stored in `/aviary/lineage`, with one line for each entry:
///
///     ensemble 5c6a0be2f5f7d1a3 in-tags
///     history 5c6a0be2f5f7d1a3 waits
///     discarded 0000000100000007 0010000000000000
///     replaced 09d20b1b3a6e4c55
///
/// - Source: docs/internals/recovery.md, "Whose history it is" and "A new ensemble from the
///   state of an old one".
package struct Lineage: Equatable, Sendable {
    /// The id of the ensemble. It never changes.
    package var ensemble: EnsembleID
    /// The id of the current history. In a new lineage, it is equal to `ensemble`.
    package var history: UInt64
    /// Whether entity tags name the ensemble. Those of an ensemble that 0.8 has created do not, so that
    /// its clients' tags stay valid during an upgrade. 0.8 skips the word that says this.
    package var isInTags: Bool = false
    /// Whether clients of the replaced ensemble may still believe in their sessions. A restore sets it,
    /// and a leader clears it when they have timed out. 0.9 skips the word that says this.
    package var awaitsOldSessions: Bool = false
    /// The parts that recoveries have discarded, in order.
    package var discarded: [Branch] = []
    /// Earlier ensembles that an administrator has replaced with this one, in order. A member that
    /// still has the data of such an ensemble is held as soon as it learns that its ensemble was
    /// replaced.
    package private(set) var replaced: [EnsembleID] = []

    /// How many replaced ensembles are remembered. There is a limit because every vote contains
    /// their ids.
    private static let maxReplaced = 16

    /// A discarded part. No transaction of the history has a zxid between `fork` and `base`.
    package struct Branch: Equatable, Sendable {
        /// The last zxid before the discarded part.
        package var fork: Zxid
        /// The first zxid after the discarded part.
        package var base: Zxid
    }

    package init(ensemble: EnsembleID) {
        self.ensemble = ensemble
        history = ensemble
    }

    /// Whether a transaction with this zxid can belong to the history, now or later.
    package func mayContain(_ zxid: Zxid) -> Bool {
        !discarded.contains { $0.fork < zxid && zxid < $0.base }
    }
}

extension Lineage {
    /// The lineage of a new ensemble that replaces this ensemble and starts with one of its states.
    ///
    /// - Parameters:
    ///   - name: The id of the new ensemble, a random number.
    ///   - fork: The last transaction in the state.
    ///   - base: The first zxid of the new ensemble. It must be above every zxid that the old
    ///     ensemble may have used.
    /// - Returns: The new lineage.
    package func replaced(by name: EnsembleID, after fork: Zxid, from base: Zxid) -> Lineage {
        var next = self
        next.ensemble = name
        next.history = name
        next.discarded.append(Branch(fork: fork, base: base))
        next.replaced = (replaced + [ensemble]).suffix(Self.maxReplaced)
        return next
    }

    /// Reads the data of `/aviary/lineage`; nil if the format is unknown. A later version of Aviary
    /// may use another format.
    package init?(_ data: [UInt8]) {
        var ensemble: EnsembleID?
        var history: UInt64?
        for line in String(decoding: data, as: UTF8.self).split(separator: "\n") {
            let words = line.split(separator: " ")
            let numbers = words.dropFirst().compactMap { UInt64($0, radix: 16) }
            switch (words.first, numbers.count) {
            case ("ensemble", 1): (ensemble, isInTags) = (numbers[0], words.last == "in-tags")
            case ("history", 1): (history, awaitsOldSessions) = (numbers[0], words.last == "waits")
            case ("replaced", 1): replaced.append(numbers[0])
            // An earlier version of Aviary wrote this line after a restore.
            case ("restored", 1): break
            case ("discarded", 2):
                let ends = numbers.map { Zxid(rawValue: Int64(bitPattern: $0)) }
                guard ends[0] < ends[1] else { return nil }
                discarded.append(Branch(fork: ends[0], base: ends[1]))
            default: return nil
            }
        }
        guard let ensemble, let history else { return nil }
        self.ensemble = ensemble
        self.history = history
    }

    /// Reads the lineage from a tree; nil if the tree has no lineage, or if the format is unknown.
    package init?(in tree: borrowing DataTree) {
        guard let data = tree.data(of: SystemPath.lineage) ?? nil else { return nil }
        self.init(data)
    }

    /// Whether a tree may belong to this ensemble. A tree without a lineage does not belong to it:
    /// this lineage is committed, so every later state of the ensemble has it.
    package func mayInclude(_ tree: borrowing DataTree) -> Bool {
        guard tree.find(SystemPath.lineage) != nil else { return false }
        // If the format is unknown, the tree may belong to this ensemble.
        return Lineage(in: tree).map { $0.ensemble == ensemble } ?? true
    }

    /// The data of `/aviary/lineage`.
    package var data: [UInt8] {
        var text = "ensemble \(hexadecimal(ensemble))\(isInTags ? " in-tags" : "")\n"
        text += "history \(hexadecimal(history))\(awaitsOldSessions ? " waits" : "")\n"
        for branch in discarded { text += "discarded \(branch.fork) \(branch.base)\n" }
        for name in replaced { text += "replaced \(hexadecimal(name))\n" }
        return Array(text.utf8)
    }

    /// The names of this ensemble and of those that it has replaced.
    package var family: [String] { ([ensemble] + replaced).map { hexadecimal($0) } }

    /// What entity tags end with; 0 for nothing.
    package var nameInTags: UInt32 { isInTags ? max(1, UInt32(ensemble >> 32)) : 0 }

    /// The ensemble's id as 16 hex digits.
    package var name: String { hexadecimal(ensemble) }
}

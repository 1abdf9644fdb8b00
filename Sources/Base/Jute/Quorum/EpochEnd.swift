/// The end of one epoch in a history.
package struct EpochEnd: Equatable, Sendable {
    /// The last transaction of the epoch.
    package var last: Zxid
    /// The checksum of the epoch's first transaction; 0 if it is unknown.
    ///
    /// If members were reset to earlier data, they can use an epoch number a second time. This
    /// checksum distinguishes the two epochs.
    package var beginning: UInt32

    package init(last: Zxid, beginning: UInt32) {
        self.last = last
        self.beginning = beginning
    }

    /// Whether this end and `other` can belong to the same epoch. Their last transactions may
    /// differ.
    package func isSameEpoch(as other: EpochEnd) -> Bool {
        last.epoch == other.last.epoch
            && (beginning == other.beginning || beginning == 0 || other.beginning == 0)
    }
}

/// The text form for files: the zxid, and then the checksum if it is known.
extension EpochEnd: CustomStringConvertible {
    package var description: String {
        beginning == 0 ? "\(last)" : "\(last)-\(String(beginning, radix: 16))"
    }

    package init?(parsing text: some StringProtocol) {
        let parts = text.split(separator: "-", maxSplits: 1)
        guard let first = parts.first, let last = Zxid(parsing: first) else { return nil }
        self.init(last: last, beginning: 0)
        guard parts.count == 2 else { return }
        guard let beginning = UInt32(parts[1], radix: 16) else { return nil }
        self.beginning = beginning
    }
}

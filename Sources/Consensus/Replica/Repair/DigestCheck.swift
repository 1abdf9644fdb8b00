import Jute
import Zab

/// Whether the served state can be trusted, by the digests in the transactions.
struct DigestCheck {
    /// Earlier digests prove nothing, because the state may come from a fuzzy snapshot.
    private let exactAfter: Zxid
    /// The epoch of the last transaction whose digest was compared.
    private var comparedEpoch: Epoch
    private(set) var isDistrusted: Bool
    private(set) var mismatches = 0
    /// Mismatches since the served state was last replaced.
    private(set) var unrepaired = 0

    init(exactAfter: Zxid, applied: Zxid, _ integrity: LogIntegrity) {
        self.exactAfter = exactAfter
        comparedEpoch = applied.epoch
        isDistrusted = if case .mayHaveLost = integrity { true } else { false }
    }

    /// A ZooKeeper leader may send a DIFF from log files that lack an epoch (ZOOKEEPER-2846). Only
    /// the first digest of the next epoch shows this, because a new leader computes it from its whole
    /// tree. Other digests of ZooKeeper are sometimes wrong.
    ///
    /// - Returns: Whether this comparison looks like such a gap.
    mutating func suggestsGap(matches: Bool, at zxid: Zxid) -> Bool {
        let isFirstOfEpoch = zxid.epoch > exchange(&comparedEpoch, with: zxid.epoch)
        guard !matches, zxid > exactAfter else { return false }
        mismatches += 1
        unrepaired += 1
        return isFirstOfEpoch && unrepaired == 1
    }

    mutating func distrust() { isDistrusted = true }

    mutating func stateWasReplaced() { (isDistrusted, unrepaired) = (false, 0) }
}

package import Jute

/// A node's history at the moments when it synchronized with a leader. Backups are compared with
/// these, because an ensemble that has lost transactions may use their zxids again at once.
package struct SyncPoints: Equatable, Sendable {
    /// The ends of the epochs at the first synchronization since the node has read its disk. They
    /// stay, because another election may come before the backups are examined.
    let first: [EpochEnd]
    /// The ends of the epochs at the first synchronization in `epoch`.
    let latest: [EpochEnd]
    let epoch: Epoch

    /// Call this whenever the node is synchronized. Only the first call in each epoch counts.
    package init(after earlier: SyncPoints?, epoch: Epoch, ends: [EpochEnd]) {
        if let earlier, earlier.epoch == epoch {
            self = earlier
        } else {
            first = earlier?.first ?? ends
            latest = ends
            self.epoch = epoch
        }
    }
}

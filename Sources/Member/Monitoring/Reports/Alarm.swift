/// A problem that a node reports to its operator.
package enum Alarm: String, CaseIterable, Sendable {
    /// After a transaction, the tree's digest differed from the digest in the transaction.
    case digestMismatch = "digest-mismatch"
    /// Less than a twentieth of the disk is free, and less than 1 GiB.
    case diskLow = "disk-low"
    /// The last scheduled backup failed, or takes longer than the interval.
    case backupFailed = "backup-failed"
    /// The node's disk or memory has too little space for writes that make data grow.
    case noSpace = "no-space"
    /// A write or sync of the disk has failed. The node has left the ensemble, and its process
    /// ends.
    case diskFailed = "disk-failed"
    /// The node's files were deleted while it ran, and only its memory has its state.
    case filesLost = "files-lost"
    /// An `fdatasync` takes longer than the configured limit, or did so a short time ago.
    case slowDisk = "slow-disk"
    /// A short time ago, the node's wall clock was changed by more than a second.
    case clockJump = "clock-jump"
    /// The node's wall clock differs by more than a second from the clocks of at least half of the
    /// members.
    case clockSkew = "clock-skew"
    /// The node is excluded from the ensemble until an administrator decides.
    case held
    /// The node may have lost writes that it acknowledged, and waits for a leader's whole state.
    case lostData = "lost-data"
    /// A configured server has the data of another ensemble.
    case stranger
    /// A part of the node's history was lost recently, and has not been copied from another member
    /// yet.
    case historyLost = "history-lost"

    /// The node's state differs from another member's state at the same zxid, and the node's state
    /// is not known to be right.
    case digestDiffers = "digest-differs"
}

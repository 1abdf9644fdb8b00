package import Storage

/// Whether a node takes part in the ensemble. Only a new start makes it active again.
///
/// After a failed write, the content of the file is unknown until a start reads it. So the write is
/// not repeated. Until that start, the node sends nothing to other servers and does not change its
/// disk, but still serves the state that it has applied.
package enum Participation: Equatable, Sendable {
    case active
    /// It restarts from its disk.
    case restarting
    /// It restarts when its disk has space again.
    case waitingForSpace
    /// Its files were deleted. It restarts when it has written its state again.
    case rewriting
    /// Its process is about to end, unless its folder has got other data.
    case failed(StorageError, wasFull: Bool)
    case stopped

    package var isActive: Bool { if case .active = self { true } else { false } }
    package var hasFailed: Bool { if case .failed = self { true } else { false } }

    package var lacksSpace: Bool {
        switch self {
        case .waitingForSpace, .failed(_, wasFull: true): true
        case .active, .restarting, .rewriting, .failed, .stopped: false
        }
    }

    /// What follows a failure of the disk; nil if nothing changes. A node that does not watch its free
    /// space cannot come back.
    func afterStorageError(_ error: StorageError, monitorsSpace: Bool) -> Participation? {
        if self == .rewriting || self == .stopped { return nil }
        if case .lostFiles = error { return .rewriting }
        if hasFailed { return nil }
        guard error.isLackOfSpace, monitorsSpace else { return .failed(error, wasFull: lacksSpace) }
        return isActive ? .waitingForSpace : nil
    }
}

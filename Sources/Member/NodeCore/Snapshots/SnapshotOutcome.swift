package import Jute

/// The outcome of a request for a snapshot.
package enum SnapshotOutcome: Equatable, Sendable {
    /// The snapshot is on the disk. It has all transactions up to this zxid.
    case saved(Zxid)
    /// Another snapshot is being written.
    case busy
    /// The node has not served any state yet, has left the ensemble, or is stopping.
    case unavailable
    case failed(String)
}

/// Called once, on the thread that writes snapshots or on the replica's thread.
package typealias SnapshotCompletion = @Sendable (SnapshotOutcome) -> Void

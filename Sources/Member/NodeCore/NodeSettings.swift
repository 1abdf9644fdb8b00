package import Jute
package import Replica
package import Storage
package import Zab

/// The settings of a node, in the types of the lower layers.
package struct NodeSettings: Sendable {
    package var id: PeerID
    /// The quorum of the configured members.
    package var ensemble: EnsembleMembers
    /// The configured members.
    package var membership = Membership()
    /// Where this node listens, if its configuration has no lines `server.N`.
    package var own: Server?
    /// Whether the members can change (`reconfigEnabled`). After the first change, the data have
    /// newer members than the configuration.
    package var allowsChanges = false
    /// Whether a single member calls itself standalone (`standaloneEnabled`).
    package var mayStandAlone = true
    package var directory: DataDirectory.Configuration
    package var timing = Timing()
    package var retention = RetentionPolicy()
    package var replica = Replica.Options()
    /// The size from which the log after a snapshot threatens the space for the next one. See
    /// `LogBackpressure.isLogLong`.
    package var longLogBytes = Int.max
    /// How much of the log, and of the state, is read for a learner in one step.
    package var pieceBytes = (log: 1 << 20, state: 64 << 10)
    package var memory = MemoryPlan()
    /// Measures the unused memory between small allocations, which the allocator cannot return.
    package var fragmentedBytes: @Sendable () -> Int = { 0 }
    /// What the node publishes about itself in `/aviary/nodes`.
    package var announcement: [UInt8] = []
    /// How many requests and streams may wait at the same time.
    package var waitLimit = 20_000
    /// Like `waitLimit`, for each address of a client.
    package var waitsPerAddress = Int.max
    /// The ensemble's name (`cluster.id`). Data with another name are not used. Nil accepts any
    /// name.
    package var clusterName: String?
    /// How many committed transactions may be discarded without an administrator's approval. See
    /// `PeerState.maxLostTransactions` for the default.
    package var maxLostTransactions: Int?
    /// How many transactions are kept in memory, for learners that are a little behind.
    package var recentLog = RecentLog.Limits()
    /// If a sync of the log takes longer than this, it causes an alarm
    /// (`fsync.warningthresholdms`).
    package var slowSync = Duration.seconds(1)
    /// How long the alarm stays visible after a slow sync (`cluster.alarmTime`).
    package var alarmTime = Duration.seconds(60)

    package init(id: PeerID, ensemble: EnsembleMembers, directory: DataDirectory.Configuration) {
        self.id = id
        self.ensemble = ensemble
        self.directory = directory
        self.directory.isReplicated = ensemble.voters != [id]
    }

    /// Limits old data to a part of the disk, so that they cannot fill a small disk.
    ///
    /// The history may use a quarter of the disk. Another quarter is for old logs and snapshots,
    /// which the node does not need to start. The logs that it needs to start stay small, because
    /// snapshots are written often enough. The reserve may use a sixteenth. After the disk was
    /// full, three times the size of the reserve must become free before the node accepts all
    /// writes again. With a larger reserve, a small disk might never have so much free space.
    package mutating func fit(diskOf totalBytes: Int) {
        directory.reserveBytes = min(directory.reserveBytes, max(1 << 20, totalBytes / 16))
        retention.historyBytes = min(retention.historyBytes, totalBytes / 4)
        longLogBytes = min(longLogBytes, max(4 << 20, totalBytes / 4))
        let snapshots = replica.snapshots.bytes ?? .max
        replica.snapshots.bytes = min(
            snapshots, max(1 << 20, min(totalBytes / 16, memory.logBytes)))
    }
}

package import Jute
import Synchronization

/// A member's data on the disk: its log, its snapshots, its epochs and the files that were set
/// aside.
///
/// Directories that ZooKeeper has written can be opened too.
package final class DataDirectory: Sendable {
    package struct Configuration: Sendable {
        /// The setting `dataDir`: the folder of the snapshots and the epochs.
        package var dataDirectory: String
        /// The setting `dataLogDir`: the folder of the logs; nil if the logs are in `dataDir`.
        package var logDirectory: String?
        /// The setting `preAllocSize`, but in bytes: by how much a log file is extended when it is
        /// full.
        package var preallocationBytes = 64 << 20
        /// False if the file system of the logs copies on write. Zeros ahead of the log gain nothing there.
        package var overwritesInPlace: Bool = true
        /// How much space to reserve on each disk for the time when the disk is full; 0 for no
        /// reserve.
        package var reserveBytes = 0
        /// Whether other voters have the data too. If so, a damaged log is cut even if the disk has
        /// no space for a copy of the log.
        package var isReplicated = false
        /// The setting `snapshot.trust.empty`.
        package var mayLackSnapshot = false

        package init(dataDirectory: String, logDirectory: String? = nil) {
            self.dataDirectory = dataDirectory
            self.logDirectory = logDirectory
        }
    }

    package let snapshots: SnapshotStore

    /// Tells whether the disks have enough free space; nil if no disk space is reserved.
    package let space: DiskSpaceTracker?

    package let disk: any Disk
    let isReadOnly: Bool
    package let configuration: Configuration
    package let markers: MarkerFiles
    package let findings: DirectorySurvey
    /// The identity that replaces a damaged or missing one. It is saved when a leader's state
    /// replaces the data.
    let nextIdentity = Mutex<StorageIdentity?>(nil)
    /// The id of the history in the identity that this start has made, if it has made one.
    let historyID: Atomic<UInt64> = Atomic(0)
    let cleanups = CleanupGate()
    private let locks: Mutex<[any DiskLock]>

    var folders: DataFolders { markers.folders }
    package var logPath: String { folders.logs }
    var snapshotPath: String { folders.snapshots }
    package var purger: Purger { Purger(self) }

    /// Opens a data directory, and creates it if it is missing.
    ///
    /// - Parameters:
    ///   - configuration: The paths of the directory, and the sizes to reserve.
    ///   - disk: The disk of the directory.
    ///   - readOnly: Whether to open the directory for reading only. If so, nothing is changed, and
    ///     the directory is not locked. So another process may write to it at the same time.
    /// - Throws: `.locked` if another process has the directory open, `.layout` for files in the
    ///   wrong place, `.damagedFile`, `.disk`.
    /// - Source: docs/internals/zookeeper/files.md, "Names".
    package init(
        _ configuration: Configuration, on disk: any Disk, readOnly: Bool = false
    ) throws(StorageError) {
        self.configuration = configuration
        isReadOnly = readOnly
        let folders = DataFolders(configuration)
        snapshots = SnapshotStore(on: disk, in: folders.snapshots)
        let locks = readOnly ? [] : try MarkerFiles(configuration, on: disk).takeLocks()
        self.locks = Mutex(locks)
        if readOnly || configuration.reserveBytes == 0 {
            space = nil
            self.disk = disk
        } else {
            let reserves = try folders.all.map { folder throws(StorageError) in
                try DiskReserve(bytes: configuration.reserveBytes, in: folder, on: disk)
            }
            space = DiskSpaceTracker(reserves, on: disk)
            try space?.update()
            self.disk = ReservedDisk(disk, reserves)
        }
        markers = MarkerFiles(configuration, on: self.disk)
        try markers.checkLayout()
        if !readOnly {
            try markers.checkBelongTogether()
            try InterruptedOperations(markers).finish()
        }
        findings = try DirectorySurvey(markers)
    }

    package func path(ofLog name: Zxid) -> String {
        logPath + "/" + FileNames.log(name)
    }

    /// The epochs in the files. Repairs nothing.
    ///
    /// - Throws: `.disk`.
    package func epochFiles() throws(StorageError) -> EpochFiles {
        try EpochFiles(on: disk, in: snapshotPath)
    }

    /// Whether a node has used the directory, or a restore has written it and no ensemble of
    /// ZooKeeper servers has used it since.
    package func isWrittenByAviary() throws(StorageError) -> Bool {
        if findings.isOurs { return true }
        guard let restored = try markers.restored.value("epoch") else { return false }
        return try Epoch(restored) == epochFiles().highestAccepted
    }

    /// Refuses folders with which the node `id` could not start. Changes nothing.
    ///
    /// - Throws: `.layout`, `.disk`.
    package func check(belongsTo id: PeerID) throws(StorageError) {
        if isReadOnly { try markers.checkBelongTogether() }
        if let myID = findings.myID, myID != id {
            throw .layout("myid says \(myID), but the node is configured as \(id)")
        }
        if let owner = findings.owner, owner != id {
            throw .layout(
                """
                the data belong to node \(owner), and this is node \(id): correct \
                myid. Only if other members have these data too, empty dataDir and dataLogDir to join \
                as a new member
                """)
        }
    }

    /// Releases the locks, so that another process can open the directory. Nothing may be written
    /// afterwards.
    package func close() {
        locks.withLock { $0 = [] }
    }

    /// Whether there is a log file.
    ///
    /// - Throws: `.disk`.
    package func hasLogs() throws(StorageError) -> Bool { try !disk.logs(in: logPath).isEmpty }

    /// Reads the epochs of this member.
    ///
    /// - Parameters:
    ///   - lastZxid: The last transaction in the log or the snapshot.
    ///   - afterLoss: Whether to continue if Aviary has used the directory before, but the epochs
    ///     are lost or contradictory. True is allowed only for a member that does not count for a
    ///     quorum until it is synchronized.
    /// - Returns: The epochs, repaired if necessary. If `wereLost` is true, the loss `.unknown` was
    ///   recorded.
    /// - Throws: `.epochs` if the epochs cannot be repaired, `.disk`.
    package func epochs(
        lastZxid: Zxid, afterLoss: Bool = false
    ) throws(StorageError) -> EpochStore {
        // Aviary saves the epochs before the identity. So if there is an identity but no epochs,
        // the epochs were lost, and it is unknown how far the history reached. This loss is
        // recorded, so that later starts know about it too.
        try EpochStore(
            on: disk, in: snapshotPath, lastZxid: lastZxid, mayBeMissing: !findings.isOurs,
            noteLoss: afterLoss && findings.isOurs
                ? { () throws(StorageError) in try self.markers.store(.unknown) } : nil)
    }

}

package import Jute
import Synchronization
import Text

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

    /// The member's number from the file `myid`; nil if the file does not exist.
    package let myID: PeerID?
    /// Identifies the data. Nil if the directory is new or only ZooKeeper has used it. Also nil if
    /// the identity is damaged or missing in one of the folders, or if a folder is outdated.
    package let identity: StorageIdentity?
    /// The id of the history, from the identity in either folder; nil if both are damaged or
    /// missing.
    package let historyID: UInt64?
    /// The node that the data belong to, from the identity in either folder.
    package let owner: PeerID?
    /// Whether no server has used the directory yet. An administrator may have copied a snapshot
    /// into it.
    package let isFresh: Bool
    /// Whether the operator has created the file `initialize`, which allows this member to start
    /// with an empty tree.
    package let hasInitializeMarker: Bool
    /// Whether this member has started with an empty tree and was not synchronized afterwards.
    package let isUnproven: Bool
    package let snapshots: SnapshotStore

    /// Tells whether the disks have enough free space; nil if no disk space is reserved.
    package let room: DiskRoom?

    let disk: any Disk
    let isReadOnly: Bool
    let isReplicated: Bool
    let preallocationBytes: Int
    /// The `version-2` folder of the logs.
    let logPath: String
    /// The `version-2` folder of snapshots and epochs.
    let snapshotPath: String
    /// The folders of logs and snapshots. Only one folder if they are the same.
    let folders: [String]
    package let initializePath: String
    let dataDirectory: String
    let logDirectory: String
    /// The loss that was found when the directory was opened: `.unknown` or nil. It is `.unknown`
    /// if the identity is damaged or missing in one of the folders, and other files may be missing
    /// too. It is also `.unknown` if one of the folders is an outdated copy.
    package let openingLoss: Loss?
    /// The identity that replaces a damaged or missing one. It is saved when a leader's state
    /// replaces the data.
    let nextIdentity = Mutex<StorageIdentity?>(nil)
    /// Whether Aviary has used the directory before.
    package let isOurs: Bool
    let cleanups = CleanupGate()
    private let locks: Mutex<[any DiskLock]>

    /// Opens a data directory, and creates it if it is missing.
    ///
    /// - Parameters:
    ///   - configuration: The paths of the directory, and the sizes to reserve.
    ///   - disk: The disk of the directory.
    ///   - readOnly: Whether to open the directory for reading only. If so, nothing is changed, and
    ///     the directory is not locked. So another process may write to it at the same time.
    /// - Throws: `.locked` if another process has the directory open, `.layout` for files in the
    ///   wrong place, `.damagedFile`, `.disk`.
    /// - Source: docs/internals/files.md, "Names".
    package init(
        _ configuration: Configuration, on disk: any Disk, readOnly: Bool = false
    ) throws(StorageError) {
        logDirectory = configuration.logDirectory ?? configuration.dataDirectory
        dataDirectory = configuration.dataDirectory
        isReadOnly = readOnly
        isReplicated = configuration.isReplicated
        preallocationBytes = configuration.preallocationBytes
        snapshotPath = configuration.dataDirectory + "/" + FileNames.version
        logPath = logDirectory + "/" + FileNames.version
        initializePath = logDirectory + "/" + FileNames.initialize
        snapshots = SnapshotStore(on: disk, in: snapshotPath)
        folders = snapshotPath == logPath ? [snapshotPath] : [snapshotPath, logPath]
        let locks = try (readOnly ? [] : folders).map { folder throws(StorageError) in
            try disk.makeDirectory(folder)
            try disk.restrictToOwner(folder)
            return try disk.lock(folder: folder)
        }
        self.locks = Mutex(locks)
        if readOnly || configuration.reserveBytes == 0 {
            room = nil
            self.disk = disk
        } else {
            let reserves = try folders.map { folder throws(StorageError) in
                try DiskReserve(bytes: configuration.reserveBytes, in: folder, on: disk)
            }
            room = DiskRoom(reserves, on: disk)
            try room?.update()
            self.disk = ReservedDisk(disk, reserves)
        }
        let disk = self.disk
        try disk.checkLayout(logs: logPath, snapshots: snapshotPath)
        if !readOnly {
            try disk.checkBelongTogether(folders)
            try disk.finishInstall(snapshotPath, logPath)
            try disk.finishRebuild(snapshotPath, folders)
            try disk.syncCopiedData(in: snapshotPath, of: dataDirectory)
            try disk.syncCopiedData(in: logPath, of: logDirectory)
            try disk.finishRestoration(snapshotPath, logPath)
            try disk.removeTemporaryFiles(in: folders)
        }
        myID = try disk.myID(in: configuration.dataDirectory)
        hasInitializeMarker = try disk.exists(initializePath)
        isUnproven = try disk.exists(snapshotPath + "/" + FileNames.empty)
        // The identity is saved in both folders. So a start notices if one of them was emptied, or
        // if its disk is not mounted.
        let saved = try disk.content(of: snapshotPath + "/" + FileNames.identity)
        let savedWithLogs = try disk.content(of: logPath + "/" + FileNames.identity)
        let known = saved.flatMap { StorageIdentity($0) }
        // `aviary.logdir` is written last. If this file is missing, the folder of the logs may have
        // no identity yet: the first start was interrupted, or the logs were moved.
        let hadLogFolder = try disk.exists(snapshotPath + "/" + FileNames.logFolder)
        var isComplete = saved == savedWithLogs
        if !isComplete, savedWithLogs == nil, !hadLogFolder {
            isComplete = try !disk.lacksMovedLogs(in: logPath, of: snapshotPath)
        }
        if isComplete, folders.count > 1 {
            isComplete = try disk.countersFit(snapshotPath, logPath)
        }
        isOurs = saved != nil || savedWithLogs != nil
        identity = isComplete ? known : nil
        let either = known ?? savedWithLogs.flatMap { StorageIdentity($0) }
        (historyID, owner) = (either?.history, either?.node)
        var names: [String] = []
        for folder in folders { names += try disk.names(in: folder) }
        let isUsed = DataDirectory.isUsed(names)
        isFresh = !isOurs && !isUsed
        // If logs and snapshots share one folder, and this folder still has its data, then only the
        // identity is damaged. No other file is missing.
        let isWhole = identity != nil || (folders.count == 1 && isUsed)
        openingLoss = isOurs && !isWhole ? .unknown : nil
    }

    /// Refuses folders with which the node `id` could not start. Changes nothing.
    ///
    /// - Throws: `.layout`, `.disk`.
    package func check(belongsTo id: PeerID) throws(StorageError) {
        if isReadOnly { try disk.checkBelongTogether(folders) }
        if let myID, myID != id {
            throw .layout("myid says \(myID), but the node is configured as \(id)")
        }
        if let owner, owner != id {
            throw .layout(
                """
                the data belong to node \(owner), and this is node \(id): correct \
                myid, or empty dataDir and dataLogDir to join as a new member
                """)
        }
    }

    /// Checks that no folder was emptied or replaced after it was opened.
    ///
    /// - Throws: `.layout` if a folder was emptied, or another folder is mounted in its place. In
    ///   both cases, everything that is written to the open files is lost.
    package func checkInPlace() throws(StorageError) {
        for folder in folders where try !disk.isLocked(folder + "/" + FileNames.lock) {
            throw .layout("\(folder) was emptied or replaced while this node had it open")
        }
    }

    /// Releases the locks, so that another process can open the directory. Nothing may be written
    /// afterwards.
    package func close() {
        locks.withLock { $0 = [] }
    }

    /// Records that this member has started with an empty tree, although other members may have
    /// data. So at its next start, the member still counts as empty. Durable on return. Called
    /// before `establish`.
    ///
    /// - Throws: `.disk`.
    package func noteEmptiness() throws(StorageError) {
        try disk.write([], as: FileNames.empty, in: snapshotPath)
    }

    /// The name of the ensemble that the data belong to (`cluster.id`); nil if no name was ever
    /// configured.
    ///
    /// - Throws: `.disk`.
    package func clusterName() throws(StorageError) -> String? {
        try disk.value("name", in: snapshotPath + "/" + FileNames.cluster)
    }

    /// Saves the name of the ensemble. Durable on return.
    ///
    /// - Parameter name: The name, without a newline.
    /// - Throws: `.disk`.
    package func setClusterName(_ name: String) throws(StorageError) {
        try disk.write(values: ["name": name], as: FileNames.cluster, in: snapshotPath)
    }

    /// Whether there is a log file.
    ///
    /// - Throws: `.disk`.
    package func hasLogs() throws(StorageError) -> Bool { try !disk.logs(in: logPath).isEmpty }

    /// The voters at the last start; nil if they are not known. If this member was the only voter,
    /// none of its data came from other members.
    ///
    /// - Throws: `.disk`.
    package func voters() throws(StorageError) -> Set<PeerID>? {
        try disk.value("ids", in: snapshotPath + "/" + FileNames.voters)
            .map { Set($0.split(separator: ",").compactMap { PeerID($0) }) }
    }

    /// Saves the voters. Durable on return. If only one voter is saved, this means that none of the
    /// data came from other members. So the method is not called if this member has become the only
    /// voter but has data from other members.
    ///
    /// - Throws: `.disk`.
    package func setVoters(_ voters: Set<PeerID>) throws(StorageError) {
        if try self.voters() == voters { return }
        let ids = voters.sorted().map(String.init).joined(separator: ",")
        try disk.write(values: ["ids": ids], as: FileNames.voters, in: snapshotPath)
    }

    /// Whether the only voter had observers, which may have copies of its data.
    ///
    /// - Throws: `.disk`.
    package func wasObserved() throws(StorageError) -> Bool {
        try disk.value("observed", in: snapshotPath + "/" + FileNames.voters) != nil
    }

    /// Records that the only voter has observers, until the voters change. Durable on return.
    ///
    /// - Throws: `.disk`.
    package func noteObservers() throws(StorageError) {
        guard try !wasObserved(),
            let ids = try disk.value("ids", in: snapshotPath + "/" + FileNames.voters)
        else { return }
        try disk.write(
            values: ["ids": ids, "observed": "yes"], as: FileNames.voters, in: snapshotPath)
    }

    /// The last transaction of each epoch, up to a snapshot. These transactions show where the
    /// histories of two members diverge, even if the old logs were deleted.
    ///
    /// - Parameter zxid: The zxid of the snapshot.
    /// - Returns: The transactions, the oldest first; empty if they are not known.
    /// - Throws: `.disk`.
    package func epochEnds(through zxid: Zxid) throws(StorageError) -> [EpochEnd] {
        let text = try disk.value("ends", in: snapshotPath + "/" + FileNames.epochEnds)
        let ends = text?.split(separator: ",").compactMap { EpochEnd(parsing: $0) } ?? []
        // Aviary writes `aviary.ends` before the snapshot. If the snapshot's zxid is higher than
        // the last zxid in this file, ZooKeeper has written the snapshot. In this case, the ends of
        // the epochs are not known.
        guard let last = ends.last, last.last >= zxid else { return [] }
        let beginning = ends.first { $0.last.epoch == zxid.epoch }?.beginning ?? 0
        return ends.filter { $0.last.epoch < zxid.epoch }
            + [EpochEnd(last: zxid, beginning: beginning)]
    }

    /// Saves the last transaction of each epoch. Called before a new snapshot gets its final name.
    /// Durable on return.
    ///
    /// - Throws: `.disk`.
    package func noteEpochEnds(_ ends: [EpochEnd]) throws(StorageError) {
        let text = ends.map(\.description).joined(separator: ",")
        try disk.write(values: ["ends": text], as: FileNames.epochEnds, in: snapshotPath)
    }

    /// Removes the operator's file `initialize`, after the empty tree was saved. Durable on return,
    /// so that the file cannot allow a second empty start.
    ///
    /// - Throws: `.disk`.
    package func removeInitializeMarker() throws(StorageError) {
        guard hasInitializeMarker else { return }
        try disk.removeIfPresent(initializePath)
        try disk.syncDirectory(logDirectory)
    }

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
            on: disk, in: snapshotPath, lastZxid: lastZxid, mayBeMissing: !isOurs,
            noteLoss: afterLoss && isOurs
                ? { () throws(StorageError) in try self.store(.unknown) } : nil)
    }

    /// Whether these files show that a server has used the folders.
    ///
    /// A server always leaves logs, or a snapshot and both epochs. A snapshot alone may have been
    /// copied into the folder. Epochs alone do not count, because a running process writes them
    /// again after its folder was emptied.
    private static func isUsed(_ names: [String]) -> Bool {
        names.contains(where: FileNames.belongsToLogs)
            || names.contains(where: FileNames.isSnapshot)
                && names.contains(FileNames.acceptedEpoch) && names.contains(FileNames.currentEpoch)
    }
}

extension Disk {
    fileprivate func lock(folder: String) throws(StorageError) -> any DiskLock {
        do throws(StorageError) {
            return try lock(folder + "/" + FileNames.lock)
        } catch .disk(let error) where error.reason == .locked {
            throw .locked(path: folder)
        }
    }

    /// - Parameter folders: That of the snapshots, and that of the logs if it is another one.
    /// - Throws: `.layout`, `.disk`.
    fileprivate func checkBelongTogether(_ folders: [String]) throws(StorageError) {
        if let missing = try missingLogFolder(folders) {
            throw .layout(
                """
                the logs of \(folders[0]) are in \(missing), but dataLogDir is not set: set \
                it again. If the logs are lost, set it to an empty folder
                """)
        }
        try checkIsNoLogFolder(folders[0])
        try checkSameOwner(folders[0], folders[folders.count - 1])
    }

    fileprivate func checkLayout(logs: String, snapshots: String) throws(StorageError) {
        if logs == snapshots { return }
        if let name = try names(in: snapshots).first(where: FileNames.belongsToLogs) {
            if try exists(logs), try !logsWithoutSidecar(in: logs).isEmpty,
                try exists(snapshots + "/" + FileNames.begun)
            {
                throw .layout(
                    """
                    both \(snapshots) and \(logs) have logs: \(DataDirectory.remedyForMixedLogs). \
                    Otherwise move log.*, aviary.log.* and \(FileNames.begun) to \(logs)
                    """)
            }
            throw .layout(
                """
                \(snapshots)/\(name) belongs in dataLogDir: move all files log.*, aviary.log.* and \
                \(FileNames.begun) to \(logs), and no others
                """)
        }
        // If the copies of the epochs were moved to the logs by mistake, the identity was moved
        // too. So the copies count as misplaced only if the folder of the snapshots has no
        // identity.
        let hasIdentity = try exists(snapshots + "/" + FileNames.identity)
        if let name = try names(in: logs).first(where: {
            FileNames.isSnapshot($0) || (!hasIdentity && FileNames.epochCopies.contains($0))
        }) {
            throw .layout(
                """
                \(logs)/\(name) belongs in dataDir: only log.*, aviary.log.* and \
                \(FileNames.begun) belong in dataLogDir; move all other files to \(snapshots)
                """)
        }
    }

    /// Checks that the folder of the snapshots is not a separate folder of logs. A start would find
    /// no snapshot there, and set the logs aside.
    fileprivate func checkIsNoLogFolder(_ folder: String) throws(StorageError) {
        let names = try names(in: folder)
        guard names.contains(FileNames.counter), !names.contains(FileNames.currentEpoch),
            !names.contains(where: FileNames.isSnapshot)
        else { return }
        throw .layout("\(folder) is the folder of a dataLogDir: correct dataDir")
    }

    fileprivate func myID(in directory: String) throws(StorageError) -> PeerID? {
        let path = directory + "/" + FileNames.myID
        guard let bytes = try content(of: path) else { return nil }
        guard let id = PeerID(SavedText.value(in: bytes)), id >= 0 else {
            throw .damagedFile(path: path, problem: "the first line must be the server's number")
        }
        return id
    }

    /// Removes files that were not finished before a crash.
    fileprivate func removeTemporaryFiles(in folders: [String]) throws(StorageError) {
        for folder in folders {
            for name in try names(in: folder)
            where name.hasSuffix(FileNames.temporarySuffix) {
                try remove(folder + "/" + name)
            }
        }
    }
}

extension Disk {
    /// Whether the logs were moved away, and are not in their new folder. Perhaps its disk is not
    /// mounted. Only a member that has never entered an epoch, or has restored data, has no logs.
    fileprivate func lacksMovedLogs(
        in logPath: String, of snapshotPath: String
    ) throws(StorageError) -> Bool {
        let names = try names(in: logPath)
        if names.contains(where: FileNames.belongsToLogs) || names.contains(FileNames.restored) {
            return false
        }
        let epoch = try content(of: snapshotPath + "/" + FileNames.currentEpoch)
        return epoch != nil && epoch != Array("0".utf8)
    }
}

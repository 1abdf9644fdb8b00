package import Jute
import Text

/// What the folders of a member looked like when they were opened, and what follows from that.
package struct DirectorySurvey: Sendable {
    /// The member's number from the file `myid`; nil if the file does not exist.
    package let myID: PeerID?
    /// Whether the operator has created the file `initialize`, which allows this member to start
    /// with an empty tree.
    package let hasInitializeMarker: Bool
    /// Whether this member has started with an empty tree and was not synchronized afterwards.
    package let isUnproven: Bool
    /// The identities beside the snapshots and beside the logs, intact or not.
    private let saved: [[UInt8]?]
    /// Whether neither folder was emptied, is unmounted, or is an outdated copy.
    private let isComplete: Bool
    private let isUsed: Bool
    private let areSeparate: Bool

    init(_ markers: MarkerFiles) throws(StorageError) {
        let (disk, folders) = (markers.disk, markers.folders)
        myID = try Self.myID(in: folders.dataDirectory, on: disk)
        hasInitializeMarker = try markers.initialize.exists()
        isUnproven = try markers.emptiness.exists()
        areSeparate = folders.areSeparate
        saved = try [
            markers.identity(in: folders.snapshots).bytes(),
            markers.identity(in: folders.logs).bytes(),
        ]
        // `aviary.logdir` is written last. If this file is missing, the folder of the logs may have
        // no identity yet: the first start was interrupted, or the logs were moved.
        let hadLogFolder = try markers.logFolder.exists()
        var isComplete = saved[0] == saved[1]
        if !isComplete, saved[1] == nil, !hadLogFolder {
            isComplete = try !markers.lacksMovedLogs()
        }
        if isComplete, areSeparate { isComplete = try markers.countersMatch() }
        self.isComplete = isComplete
        var names: [String] = []
        for folder in folders.all { names += try disk.names(in: folder) }
        isUsed = Self.isUsed(names)
    }

    private static func myID(in directory: String, on disk: any Disk) throws(StorageError)
        -> PeerID?
    {
        let path = directory + "/" + FileNames.myID
        guard let bytes = try disk.content(of: path) else { return nil }
        let text: String
        do { text = try TextDecoder.value(in: bytes) } catch {
            throw .damagedFile(path: path, problem: "it \(error)")
        }
        guard let id = PeerID(text), id >= 0 else {
            throw .damagedFile(path: path, problem: "the first line must be the server's number")
        }
        return id
    }

    // MARK: The verdict

    private var either: StorageIdentity? {
        saved.compactMap { $0.flatMap(StorageIdentity.init) }.first
    }

    /// Whether Aviary has used the directory before.
    package var isOurs: Bool { saved.contains { $0 != nil } }
    /// Identifies the data. Nil if the directory is new or only ZooKeeper has used it. Also nil if
    /// the identity is damaged or missing in one of the folders, or if a folder is outdated.
    package var identity: StorageIdentity? {
        isComplete ? saved[0].flatMap(StorageIdentity.init) : nil
    }
    /// The id of the history, from the identity in either folder; nil if both are damaged or
    /// missing.
    package var historyID: UInt64? { either?.history }
    /// The node that the data belong to, from the identity in either folder.
    package var owner: PeerID? { either?.node }
    /// Whether no server has used the directory yet. An administrator may have copied a snapshot
    /// into it.
    package var isFresh: Bool { !isOurs && !isUsed }

    /// The loss that was found when the directory was opened: `.unknown` or nil. It is `.unknown`
    /// if the identity is damaged or missing in one of the folders, and other files may be missing
    /// too. It is also `.unknown` if one of the folders is an outdated copy.
    package var openingLoss: DataLoss? {
        // If logs and snapshots share one folder, and this folder still has its data, then only the
        // identity is damaged. No other file is missing.
        let isWhole = identity != nil || (!areSeparate && isUsed)
        return isOurs && !isWhole ? .unknown : nil
    }

    /// Whether these files show that a server has used the folders.
    ///
    /// A server always leaves logs, or a snapshot and both epochs. A snapshot alone may have been
    /// copied into the folder. Epochs alone do not count, because a running process writes them
    /// again after its folder was emptied.
    static func isUsed(_ names: [String]) -> Bool {
        names.contains(where: FileNames.belongsToLogs)
            || names.contains(where: FileNames.isSnapshot)
                && names.contains(FileNames.acceptedEpoch) && names.contains(FileNames.currentEpoch)
    }
}

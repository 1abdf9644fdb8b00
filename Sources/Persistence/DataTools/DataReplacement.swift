import History
package import Jute
package import Storage
import ZnodeTree

/// Replaces the data of a stopped node in its own folders. Nothing is deleted.
package struct DataReplacement {
    private let directory: DataDirectory.Configuration
    private let disk: any Disk
    /// In milliseconds since 1970.
    private let now: Int64

    package init(in directory: DataDirectory.Configuration, now: Int64, on disk: any Disk) {
        self.directory = directory
        self.now = now
        self.disk = disk
    }

    /// Where the old files go.
    package var setAside: SetAsideFolder { SetAsideFolder(in: directory, now: now, on: disk) }

    /// Moves the node's state to `setAside`, with the members that belong to it. Durable on return.
    package func setStateAside(keepingHistory: Bool) throws(StorageError) {
        // The members go first. Without them, a managed node does not start with the rest.
        for name in [FileNames.members, FileNames.myID] { try setAside.take(name) }
        try setAside.take(FileNames.initialize, of: directory.logDirectory)
        if let logs = directory.logDirectory { try setAside.take(FileNames.version, of: logs) }
        try setAside.take(FileNames.version)
        if !keepingHistory { try setAside.take(ChangeHistory.folderName) }
    }

    /// Writes a restored state, without any session, to an empty folder. The node's own state stays
    /// usable.
    ///
    /// - Parameters:
    ///   - restoration: The state.
    ///   - values: New values for znodes of the system.
    ///   - staging: The folder.
    /// - Returns: The id of the history if it goes on. It does if the state is the node's own.
    /// - Throws: `.disk`.
    package func stage(
        _ restoration: Restoration, setting values: [(ZnodePath, [UInt8])], in staging: String
    ) throws(StorageError) -> UInt64? {
        let (tree, change) = successorState(of: restoration, setting: values)
        try restoration.write(tree, to: staging)
        return try continueHistory(of: restoration, with: change)
    }

    /// Makes a staged state the node's own, after `setStateAside`. It can be repeated.
    package func install(from staging: String, as id: PeerID, history: UInt64?) throws(StorageError)
    {
        let staged = staging + "/" + FileNames.version
        if try disk.exists(staged) {
            try disk.rename(staged, to: directory.dataDirectory + "/" + FileNames.version)
        }
        for changed in [directory.dataDirectory, staging] { try disk.syncDirectory(changed) }
        if let logs = directory.logDirectory {
            try disk.makeDirectory(logs + "/" + FileNames.version)
        }
        let markers = MarkerFiles(directory, on: disk)
        try markers.save(
            StorageIdentity(
                history: history ?? .random(in: .min ... .max), node: id,
                disk: .random(in: .min ... .max)))
        try markers.restored.remove()
    }

    /// The new tree, and all its differences as one transaction.
    private func successorState(of restoration: Restoration, setting values: [(ZnodePath, [UInt8])])
        -> (
            DataTree, HistoricTransaction
        )
    {
        var (tree, changes) = restoration.successorState(setting: values, now: now)
        for index in changes.indices { changes[index].position = Int32(index) }
        return (
            tree,
            HistoricTransaction(
                zxid: restoration.base, time: now, session: .none, operation: .multi,
                changes: changes)
        )
    }

    /// Adds the end of the log and the restore to the node's history. A start with the old data
    /// would cut both off again.
    ///
    /// - Returns: The id of the history; nil if it does not lead to the restored state.
    private func continueHistory(of restoration: Restoration, with last: HistoricTransaction)
        throws(StorageError) -> UInt64?
    {
        let folder = directory.dataDirectory + "/" + ChangeHistory.folderName
        guard restoration.source.path == directory.dataDirectory,
            case .directory(let own) = restoration.source.kind,
            let identity = own.findings.identity, try disk.exists(folder)
        else { return nil }
        let files = try HistoryFiles(in: folder, of: identity, through: restoration.zxid, on: disk)
        guard files.floor != nil else { return nil }
        do throws(StorageError) {
            let log = try LogSurvey(of: own, path: directory.dataDirectory)
            _ = try Restoration.tree(at: restoration.zxid, in: own, log, from: files.last) {
                result throws(StorageError) in
                if result.zxid > files.last, !result.changes.isEmpty {
                    try files.append([HistoricTransaction(result)])
                }
            }
        } catch {
            if case .disk = error { throw error }
            return nil
        }
        if !last.changes.isEmpty { try files.append([last]) }
        try files.sync(through: last.zxid)
        return identity.history
    }
}

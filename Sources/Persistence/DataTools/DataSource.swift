import Jute
package import Storage
import ZnodeTree

/// The input of the tools: a data directory or a single snapshot file. The tools never change it,
/// and a running node may have it open.
package struct DataSource: Sendable {
    enum Kind: Sendable {
        case directory(DataDirectory)
        case snapshot(SnapshotStore, SnapshotName)
    }

    /// The path as the user wrote it.
    package let path: String
    let kind: Kind
    /// What a start would say about the folders; nil for a snapshot file.
    private(set) var location: DataLocation?
    let disk: any Disk

    /// Opens a source for reading.
    ///
    /// - Parameters:
    ///   - path: A `dataDir`, with `version-2` in it, or a snapshot file of any name.
    ///   - logDirectory: `dataLogDir`; nil if the logs are in `dataDir`.
    ///   - disk: The disk of the files.
    /// - Throws: `.refused` if the path is neither a data directory nor a snapshot file, or if the
    ///   logs are in another folder than `logDirectory`. `.disk`.
    package init(
        _ path: String, logDirectory: String? = nil, on disk: any Disk
    ) throws(StorageError) {
        self.path = path
        self.disk = disk
        guard try disk.exists(path) else { throw .refused("\(path): no such file or directory") }
        let names: [String]
        do throws(StorageError) {
            names = try disk.names(in: path)
        } catch {
            // The path exists but cannot be listed, so it is a file.
            guard error.reason == .notADirectory || error.reason == .notFound else { throw error }
            let (store, name) = try Self.snapshot(path, on: disk)
            kind = .snapshot(store, name)
            return
        }
        let configuration = DataDirectory.Configuration(
            dataDirectory: path, logDirectory: logDirectory)
        let location = DataLocation(configuration, on: disk)
        self.location = location
        guard names.contains(FileNames.version) else {
            let hints = (location.problems + location.warnings).map { "; " + $0 }.joined()
            throw .refused(
                "\(path): not a data directory of Aviary or ZooKeeper: no \(FileNames.version)\(hints)"
            )
        }
        let directory = try DataDirectory(configuration, on: disk, readOnly: true)
        if let logs = try directory.markers.missingLogFolder() {
            throw .refused(
                "the logs of \(path) are in \(logs): name that folder with --data-log-dir. For `data diff`, compare the result of `aviary data restore` instead"
            )
        }
        kind = .directory(directory)
    }

    package var isDirectory: Bool { if case .directory = kind { true } else { false } }

    /// Whether an Aviary process has the directory open now.
    package func isInUse() throws(StorageError) -> Bool {
        guard case .directory(let directory) = kind else { return false }
        return try directory.markers.isInUse()
    }

    /// Opens a snapshot file. The zxid comes from the file's name, or from the digest if the name
    /// contains no zxid.
    private static func snapshot(
        _ path: String, on disk: any Disk
    ) throws(StorageError) -> (SnapshotStore, SnapshotName) {
        var (store, name) = SnapshotStore.file(path, on: disk)
        if let name = SnapshotName(fileName: name.fileName) { return (store, name) }
        let summary: SnapshotSummary
        do throws(StorageError) {
            summary = try store.verify(name)
        } catch {
            // A damaged snapshot is accepted, so that its problems can be reported.
            let magic = SnapshotFormat.header.prefix(4)
            guard case .damagedSnapshot = error,
                try disk.open(path, .read).read(magic.count, at: 0).elementsEqual(magic)
            else { throw error }
            return (store, name)
        }
        guard let digest = summary.digest else {
            throw .refused("\(path): the file has no zxid in it; rename it to snapshot.<zxid>")
        }
        name.zxid = digest.zxid
        return (store, name)
    }
}

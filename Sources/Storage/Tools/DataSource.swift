import Jute
package import ZnodeTree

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

/// The tree of a snapshot, and its summary.
struct LoadedSnapshot {
    var tree: DataTree
    var summary: SnapshotSummary
}

extension SnapshotStore {
    /// A snapshot file with any name. The result has the zxid 0.
    static func file(_ path: String, on disk: any Disk) -> (store: Self, name: SnapshotName) {
        let slash = path.lastIndex(of: "/")
        let folder = slash.map { $0 == path.startIndex ? "/" : String(path[..<$0]) } ?? "."
        var name = SnapshotName(.zero)
        name.fileName = slash.map { String(path[path.index(after: $0)...]) } ?? path
        return (SnapshotStore(on: disk, in: folder), name)
    }

    /// Reads a snapshot file. Refuses a file that is damaged, or that contains effects of
    /// transactions after its zxid.
    ///
    /// - Parameters:
    ///   - path: The path of the file, with any name.
    ///   - disk: The disk of the file.
    /// - Returns: The tree of the snapshot.
    /// - Throws: `.refused` with the problem, `.disk`.
    package static func verifiedTree(
        _ path: String, on disk: any Disk
    ) throws(StorageError) -> DataTree {
        var (store, name) = SnapshotStore.file(path, on: disk)
        let loaded: LoadedSnapshot
        do throws(StorageError) {
            // The zxid comes from the digest, because the file may have any name.
            let summary = try store.verify(name)
            if let digest = summary.digest { name.zxid = digest.zxid }
            loaded = try store.load(name)
        } catch .damagedSnapshot(_, let problem) {
            throw .refused("it is not a complete snapshot: \(problem)")
        }
        guard let digest = loaded.summary.digest else {
            throw .refused("it has no digest, so its zxid is unknown")
        }
        guard loaded.tree.recomputedDigest() == digest.digest else {
            throw .refused(
                """
                its znodes do not match its digest: the tree changed while it was written, so it \
                can only be used with the log. Use aviary data restore to create a complete one
                """)
        }
        return loaded.tree
    }

    /// Reads a snapshot into a tree.
    ///
    /// - Parameter name: The snapshot.
    /// - Returns: The tree, which gets the zxid in `name`, and the summary.
    /// - Throws: `.damagedSnapshot`, `.disk`.
    func load(_ name: SnapshotName) throws(StorageError) -> LoadedSnapshot {
        var reader = TreeReader(name)
        let summary = try read(name) { bytes in try reader.consume(bytes) }
        guard let tree = reader.tree else {
            throw .damagedSnapshot(path: name.fileName, problem: "its body has no end")
        }
        return LoadedSnapshot(tree: tree, summary: summary)
    }
}

extension LoggedRecord {
    /// Decodes the payload.
    ///
    /// - Throws: `.layout` if the payload is not a valid transaction, although its checksums are
    ///   right.
    func transaction() throws(StorageError) -> TxnRecord {
        do throws(JuteError) {
            return try TxnRecord(payload: payload)
        } catch {
            throw .layout("transaction \(zxid) in \(FileNames.log(position.file)): \(error)")
        }
    }
}

import Jute
package import ZnodeTree

/// The tree of a snapshot, and its summary.
package struct LoadedSnapshot {
    package var tree: DataTree
    package var summary: SnapshotSummary
}

extension SnapshotStore {
    /// A snapshot file with any name. The result has the zxid 0.
    package static func file(_ path: String, on disk: any Disk) -> (store: Self, name: SnapshotName)
    {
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
    package func load(_ name: SnapshotName) throws(StorageError) -> LoadedSnapshot {
        var reader = TreeReader(name)
        let summary = try read(name) { bytes in try reader.consume(bytes) }
        guard let tree = reader.tree else {
            throw .damagedSnapshot(path: name.fileName, problem: "its body has no end")
        }
        return LoadedSnapshot(tree: tree, summary: summary)
    }
}

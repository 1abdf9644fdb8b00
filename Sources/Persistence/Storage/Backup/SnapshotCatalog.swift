import Basics
package import Jute
import Synchronization

/// A snapshot whose checksums are right.
package struct CatalogEntry: Equatable, Sendable {
    package var zxid: Zxid
    package var sizeBytes: Int
    /// When the file was written, in milliseconds since 1970.
    package var time: Int64
    /// The digest of the tree at `zxid`; nil if the file has no digest for this zxid.
    package var digest: UInt64?
    package var sha256: Digest
}

/// The snapshots of a folder, with their checksums. All functions read from the disk, so call them
/// only on a thread that may block. The checksums are kept in memory, so each file is read
/// completely only once.
package final class SnapshotCatalog: Sendable {
    private let store: SnapshotStore
    private let known = Mutex<[Key: CatalogEntry?]>([:])

    /// Identifies a file. A later file with the same name has another key.
    private struct Key: Hashable {
        var zxid: Zxid
        var sizeBytes: Int
        var modified: Duration
    }

    /// - Parameters:
    ///   - folder: The `version-2` folder, or another folder with snapshots.
    ///   - disk: The disk of the folder.
    package init(in folder: String, on disk: any Disk) {
        store = SnapshotStore(on: disk, in: folder)
    }

    /// The snapshots whose checksums are right, the newest first.
    ///
    /// - Throws: `.disk`.
    package func list() throws(StorageError) -> [CatalogEntry] {
        var entries: [CatalogEntry] = []
        for name in try store.list() where name.compression == .none {
            if let (entry, _) = try read(name) { entries.append(entry) }
        }
        return entries
    }

    /// Opens a snapshot. The open file can be read to its end, even if the snapshot is deleted.
    ///
    /// - Parameter zxid: The zxid of the snapshot.
    /// - Returns: The snapshot's entry and the open file; nil if the snapshot is missing or
    ///   damaged.
    /// - Throws: `.disk`.
    package func open(
        _ zxid: Zxid
    ) throws(StorageError) -> (entry: CatalogEntry, file: any DiskFile)? {
        try read(SnapshotName(zxid))
    }

    private func read(
        _ name: SnapshotName
    ) throws(StorageError) -> (entry: CatalogEntry, file: any DiskFile)? {
        let path = store.path(of: name)
        do throws(StorageError) {
            let file = try store.disk.open(path, .read)
            let key = Key(
                zxid: name.zxid, sizeBytes: try file.size(),
                modified: try store.disk.modificationTime(of: path))
            if let entry = known.withLock({ $0[key] }) { return entry.map { ($0, file) } }
            let entry = try examine(name, key: key, file: file)
            known.withLock { known in
                // The cache also has entries of snapshots that were purged. So all entries are
                // removed when the cache is full.
                if known.count >= Self.cacheLimit { known.removeAll() }
                known[key] = .some(entry)
            }
            return entry.map { ($0, file) }
        } catch .disk(let error) where error.reason == .notFound {
            // The snapshot never existed, or was purged after it was listed.
            return nil
        }
    }

    private static let cacheLimit = 256

    /// - Returns: Nil if the snapshot is damaged.
    private func examine(
        _ name: SnapshotName, key: Key, file: any DiskFile
    ) throws(StorageError) -> CatalogEntry? {
        let summary: SnapshotSummary
        do throws(StorageError) {
            summary = try store.verify(name)
        } catch .damagedSnapshot {
            return nil
        }
        let digest = summary.digest.flatMap { $0.zxid == name.zxid ? $0.digest : nil }
        return CatalogEntry(
            zxid: name.zxid, sizeBytes: key.sizeBytes, time: key.modified.milliseconds,
            digest: digest, sha256: try file.sha256())
    }
}

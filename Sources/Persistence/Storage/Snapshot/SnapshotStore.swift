package import Jute

/// The snapshots of a data directory. This type does not decode the bodies of snapshots.
///
/// - Source: docs/internals/zookeeper/files.md, "Snapshots".
package struct SnapshotStore: Sendable {
    package let disk: any Disk
    /// The folder of the snapshots, normally `version-2`.
    let directory: String

    /// - Parameters:
    ///   - disk: The disk of the folder.
    ///   - directory: The `version-2` folder, or any other folder with snapshots.
    package init(on disk: any Disk, in directory: String) {
        self.disk = disk
        self.directory = directory
    }

    package func path(of name: SnapshotName) -> String { directory + "/" + name.fileName }

    /// The snapshots that look complete, the newest first.
    ///
    /// - Returns: The names. Only the beginning or the end of each file was checked; `verify`
    ///   checks the whole file.
    /// - Throws: `.disk`.
    package func list() throws(StorageError) -> [SnapshotName] {
        var complete: [SnapshotName] = []
        for name in try names() where try looksComplete(name) {
            complete.append(name)
        }
        return complete
    }

    /// All snapshots, the newest first.
    package func names() throws(StorageError) -> [SnapshotName] {
        try disk.names(in: directory).compactMap(SnapshotName.init(fileName:))
            .sorted { ($0.zxid, $0.fileName) > ($1.zxid, $1.fileName) }
    }

    /// Begins a new snapshot.
    ///
    /// - Parameter zxid: The snapshot contains all effects of the transactions up to this zxid.
    /// - Returns: The writer for the body.
    /// - Throws: `.disk`, with `.alreadyExists` while another snapshot with this name is being
    ///   written.
    package func begin(_ zxid: Zxid) throws(StorageError) -> SnapshotWriter {
        try SnapshotWriter(zxid, on: disk, in: directory)
    }

    /// Reads a snapshot, in pieces, and checks it.
    ///
    /// - Parameters:
    ///   - name: The snapshot.
    ///   - body: Called with the next bytes of sessions, ACLs and nodes. `body` returns nil if it
    ///     needs more bytes. The path "/" marks the end. When `body` has read this path, it returns
    ///     how many of the given bytes it has used. `body` throws if the bytes are not valid.
    /// - Returns: The summary.
    /// - Throws: `.damagedSnapshot`. The caller must then discard everything that `body` has read.
    ///   `.disk`.
    package func read(
        _ name: SnapshotName, body: (UnsafeRawBufferPointer) throws -> Int?
    ) throws(StorageError) -> SnapshotSummary {
        var reader = try SnapshotReader(name, on: disk, in: directory)
        return try reader.read(body)
    }

    /// Checks all bytes of a snapshot against its seals, without decoding its body.
    ///
    /// - Throws: `.damagedSnapshot`, `.disk`.
    @discardableResult
    package func verify(_ name: SnapshotName) throws(StorageError) -> SnapshotSummary {
        var reader = try SnapshotReader(name, on: disk, in: directory)
        return try reader.verify()
    }

    /// The last transaction whose effects may be in a snapshot; nil if it is unknown. Reads only
    /// the end of the file and checks no seal.
    func upperBound(of name: SnapshotName) throws(StorageError) -> Zxid? {
        guard name.compression == .none else { return nil }
        let file = try disk.open(path(of: name), .read)
        let size = try file.size()
        // The digest is at the offset `two` if the file has two seals, and at the offset `three` if
        // it has three seals.
        let two = size - SnapshotFormat.sealSize - SnapshotFormat.digestSize
        let three = two - SnapshotFormat.sealSize - SnapshotFormat.lastZxidSize
        for start in [two, three] where start > SnapshotFormat.header.count {
            let end = SnapshotFormat.end
            guard try file.read(end.count, at: start - end.count) == end else { continue }
            let digest = try file.read(12, at: start)[...]
            guard digest.count == 12,
                digest.loadBigEndian(Int32.self, at: 8) == TxnDigest.currentVersion
            else { continue }
            let zxid = Zxid(rawValue: digest.loadBigEndian(Int64.self, at: 0))
            if zxid >= name.zxid { return zxid }
        }
        return nil
    }

    /// ZooKeeper's quick check of a snapshot. It reads only the beginning or the end of the file.
    ///
    /// - Source: `SnapStream.isValidSnapshot` of ZooKeeper.
    func looksComplete(_ name: SnapshotName) throws(StorageError) -> Bool {
        let file = try disk.open(path(of: name), .read)
        switch name.compression {
        case .gzip:
            return try file.read(2, at: 0) == [0x1F, 0x8B]
        case .snappy:
            return try file.read(8, at: 0) == [0x82, 0x53, 0x4E, 0x41, 0x50, 0x50, 0x59, 0]
        case .none:
            let size = try file.size()
            let end = SnapshotFormat.end
            if size < 10 { return false }
            return try file.read(end.count, at: size - end.count) == end
        }
    }
}

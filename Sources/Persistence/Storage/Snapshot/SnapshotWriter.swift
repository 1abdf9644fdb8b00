package import Jute

/// Writes one snapshot, with constant memory. The file has a temporary name until it is complete.
///
/// If the writer is released before the snapshot has its final name, the writer removes the file,
/// unless `keepFile` was called.
package struct SnapshotWriter: ~Copyable, Sendable {
    package let zxid: Zxid

    private let disk: any Disk
    private let directory: String
    private let temporaryPath: String
    private let file: any DiskFile
    private var checksum = Adler32()
    private var buffer: [UInt8] = []
    private var position = 0
    private var unsyncedBytes = 0
    private var isSealed = false
    private var keepsFile = false

    private static let pieceSize = 256 << 10
    /// The file is synced after this many bytes, so that each sync is short and delays the log only
    /// a little. Syncing more often hardly shortens the slowest writes any further.
    private static let bytesBetweenSyncs = 2 << 20

    init(_ zxid: Zxid, on disk: any Disk, in directory: String) throws(StorageError) {
        self.zxid = zxid
        self.disk = disk
        self.directory = directory
        temporaryPath = directory + "/" + FileNames.snapshot(zxid) + FileNames.temporarySuffix
        file = try disk.open(temporaryPath, .create)
        buffer.reserveCapacity(SnapshotWriter.pieceSize)
        add(SnapshotFormat.header)
    }

    deinit {
        // If the file cannot be removed now, the next start removes it.
        if !keepsFile { try? disk.removeIfPresent(temporaryPath) }
    }

    /// Adds bytes of the body: sessions, ACLs, nodes, and the path "/" at the end.
    ///
    /// - Parameter chunk: The next piece, of any size.
    /// - Throws: `.disk`.
    package mutating func append(_ chunk: [UInt8]) throws(StorageError) {
        add(chunk)
        if buffer.count >= SnapshotWriter.pieceSize { try flush() }
    }

    /// Completes the snapshot and gives it its final name. Durable on return.
    ///
    /// - Parameter digest: The digest of the tree after the last transaction in the snapshot.
    /// - Returns: The snapshot.
    /// - Throws: `.disk`. The new snapshot may then be missing.
    @discardableResult
    package consuming func finish(
        digest: SnapshotDigest?
    ) throws(StorageError) -> SnapshotName {
        try seal(digest: digest)
        return try publish()
    }

    /// Writes the part after the body. On return, the file is durable, but still has its temporary
    /// name.
    ///
    /// - Parameter digest: The digest of the tree after the last transaction in the snapshot.
    /// - Throws: `.disk`.
    package mutating func seal(digest: SnapshotDigest?) throws(StorageError) {
        precondition(!isSealed, "the snapshot is already sealed")
        isSealed = true
        addSeal()
        if let digest {
            var block: [UInt8] = []
            block.append(bigEndian: digest.zxid.rawValue)
            block.append(bigEndian: TxnDigest.currentVersion)
            block.append(bigEndian: digest.digest)
            add(block)
            addSeal()
        }
        try flush()
        try file.sync()
    }

    /// From now on, the writer does not remove the temporary file.
    mutating func keepFile() { keepsFile = true }

    /// Gives a complete snapshot its final name. Durable on return.
    ///
    /// - Returns: The snapshot.
    /// - Throws: `.disk`. The new snapshot may then be missing.
    package consuming func publish() throws(StorageError) -> SnapshotName {
        precondition(isSealed, "the snapshot is not complete")
        let name = SnapshotName(zxid)
        try disk.rename(temporaryPath, to: directory + "/" + name.fileName)
        keepsFile = true
        try disk.syncDirectory(directory)
        return name
    }

    private mutating func add(_ bytes: [UInt8]) {
        checksum.update(bytes)
        buffer.append(contentsOf: bytes)
    }

    private mutating func addSeal() {
        var seal: [UInt8] = []
        seal.append(bigEndian: UInt64(checksum.value))
        seal.append(contentsOf: SnapshotFormat.end)
        add(seal)
    }

    private mutating func flush() throws(StorageError) {
        try file.write(buffer, at: position)
        position += buffer.count
        unsyncedBytes += buffer.count
        buffer.removeAll(keepingCapacity: true)
        if unsyncedBytes >= SnapshotWriter.bytesBetweenSyncs {
            try file.sync()
            unsyncedBytes = 0
        }
    }
}

import Jute

/// Reads a snapshot file in pieces and checks its seals.
struct SnapshotReader {
    private let name: SnapshotName
    private let path: String
    /// Returns the piece at an offset of the unpacked file. Each call continues the previous one.
    private let piece: @Sendable (Int) throws(StorageError) -> [UInt8]
    private let size: Int
    private var checksum = Adler32()
    /// Bytes from the file. The first `taken` of them have been processed.
    private var buffer: [UInt8] = []
    private var taken = 0
    /// The offset of the next bytes to read.
    private var position = 0

    /// Reads the piece at `position` while the previous one is processed.
    private var next: BackgroundTask<Result<[UInt8], StorageError>>?

    private static let pieceSize = 1 << 20

    /// Opens a snapshot file and checks its header.
    init(_ name: SnapshotName, on disk: any Disk, in directory: String) throws(StorageError) {
        path = directory + "/" + name.fileName
        self.name = name
        let file = try disk.open(path, .read)
        if name.compression == .none {
            size = try file.size()
            piece = { offset throws(StorageError) in try file.read(Self.pieceSize, at: offset) }
        } else {
            // The size shows which parts follow the body, so the file is unpacked twice.
            size = try SnapshotDecompressor(file, at: path, isGzip: name.compression == .gzip)
                .countRest()
            let unpacker = SnapshotDecompressor(file, at: path, isGzip: name.compression == .gzip)
            piece = { _ throws(StorageError) in try unpacker.next(atLeast: Self.pieceSize) }
        }
        let header = try take(SnapshotFormat.header.count, "the header")
        guard header.prefix(4) == SnapshotFormat.header.prefix(4) else {
            throw damageError("it does not have the header of a snapshot")
        }
    }

    /// Reads the rest of the file, after the header.
    ///
    /// - Parameter consume: Called with the next bytes. Returns nil if it needs more bytes. At the
    ///   end of the body, returns how many of the given bytes belong to the body. If the file ends
    ///   too early, the last call has no bytes, so that it can still report an earlier error.
    /// - Returns: The summary.
    /// - Throws: `.damagedSnapshot`, `.disk`.
    mutating func read(
        _ consume: (UnsafeRawBufferPointer) throws -> Int?
    ) throws(StorageError) -> SnapshotSummary {
        while true {
            let isCutOff = remaining == 0
            if taken == buffer.count, !isCutOff { try fill(1, "the body") }
            let used: Int?
            do {
                used = try buffer.withUnsafeBytes {
                    try consume(UnsafeRawBufferPointer(rebasing: $0[taken...]))
                }
            } catch {
                throw damageError("\(error)")
            }
            let count = used ?? buffer.count - taken
            precondition((0...buffer.count - taken).contains(count), "more bytes used than given")
            checksum.update(buffer[taken..<taken + count])
            taken += count
            if used != nil { return try readEnd() }
            if isCutOff { throw damageError("it ends inside the body") }
        }
    }

    /// Checks all bytes against the seals, without decoding the body. Finds the digest by its
    /// distance from the file's end.
    ///
    /// - Returns: The summary.
    /// - Throws: `.damagedSnapshot`, `.disk`.
    mutating func verify() throws(StorageError) -> SnapshotSummary {
        // The first seal is at the offset `two` if the file has two seals, and at the offset
        // `three` if it has three seals.
        let two = size - 2 * SnapshotFormat.sealSize - SnapshotFormat.digestSize
        let three = two - SnapshotFormat.sealSize - SnapshotFormat.lastZxidSize
        for sealStart in [three, two] where sealStart >= SnapshotFormat.header.count {
            try skip(to: sealStart)
            if try isSealed { return try readEnd() }
        }
        try skip(to: size - SnapshotFormat.sealSize)
        return try readEnd()
    }

    /// Reads the part after the body.
    private mutating func readEnd() throws(StorageError) -> SnapshotSummary {
        try checkSeal(1)
        let lastPart = SnapshotFormat.lastZxidSize + SnapshotFormat.sealSize
        var digest: SnapshotDigest?
        // ZooKeeper writes no digest if its option `digest.enabled` is false.
        if remaining > lastPart {
            digest = try readDigest()
            try checkSeal(2)
        }
        if remaining > 0 {
            _ = try take(SnapshotFormat.lastZxidSize, "the last zxid")
            try checkSeal(3)
        }
        return SnapshotSummary(name: name, digest: digest)
    }

    /// - Returns: Nil for an empty digest, or a digest of an older version.
    private mutating func readDigest() throws(StorageError) -> SnapshotDigest? {
        let head = try take(12, "the digest")
        let zxid = Zxid(rawValue: head.loadBigEndian(Int64.self, at: 0))
        if head.loadBigEndian(Int32.self, at: 8) < TxnDigest.currentVersion {
            let length = try take(4, "the digest").loadBigEndian(Int32.self, at: 0)
            guard (0...64).contains(length) else { throw damageError("the digest has no end") }
            _ = try take(Int(length), "the digest")
            return nil
        }
        let digest = try take(8, "the digest").loadBigEndian(UInt64.self, at: 0)
        // A digest with zxid 0 means that no transaction was applied. If the snapshot has
        // transactions, such a digest is wrong.
        if zxid == .zero, name.zxid != .zero { return nil }
        return SnapshotDigest(zxid: zxid, digest: digest)
    }

    private mutating func checkSeal(_ number: Int) throws(StorageError) {
        guard try isSealed else { throw damageError("seal \(number) is broken") }
        _ = try take(SnapshotFormat.sealSize, "seal \(number)")
    }

    /// Whether a valid seal comes next.
    private var isSealed: Bool {
        mutating get throws(StorageError) {
            if remaining < SnapshotFormat.sealSize { return false }
            try fill(SnapshotFormat.sealSize, "a seal")
            let seal = buffer[taken..<taken + SnapshotFormat.sealSize]
            return seal.loadBigEndian(UInt64.self, at: 0) == UInt64(checksum.value)
                && seal.dropFirst(8).elementsEqual(SnapshotFormat.end)
        }
    }

    private var remaining: Int { size - position + buffer.count - taken }

    private mutating func skip(to offset: Int) throws(StorageError) {
        while size - remaining < offset {
            if taken == buffer.count { try fill(1, "the body") }
            _ = try take(min(buffer.count - taken, offset - (size - remaining)), "the body")
        }
    }

    private mutating func take(
        _ count: Int, _ what: String
    ) throws(StorageError) -> ArraySlice<UInt8> {
        try fill(count, what)
        let bytes = buffer[taken..<taken + count]
        checksum.update(bytes)
        taken += count
        return bytes
    }

    /// Reads more of the file if the buffer has fewer than `count` bytes.
    private mutating func fill(_ count: Int, _ what: String) throws(StorageError) {
        if buffer.count - taken >= count { return }
        guard remaining >= count else { throw damageError("it ends inside \(what)") }
        let more =
            if let next = next.take() {
                try next.wait().get()
            } else {
                try piece(position)
            }
        position += more.count
        if size - position > Self.pieceSize {
            next = BackgroundTask { [piece, position] in
                Result { () throws(StorageError) in try piece(position) }
            }
        }
        buffer = taken == buffer.count ? more : buffer[taken...] + more
        taken = 0
        if buffer.count < count { throw damageError("it ends inside \(what)") }
    }

    private func damageError(_ problem: String) -> StorageError {
        .damagedSnapshot(path: path, problem: problem)
    }
}

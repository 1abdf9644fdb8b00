import Jute

/// Reads the records of one log file. `end` tells where the valid records end, and why.
///
/// The scanner does not decide whether an unreadable record is damaged or was only incompletely
/// written. The answer depends on how much of the file was synced.
struct LogFileScanner {
    /// Where and why the records end.
    struct End: Equatable {
        /// The offset after the last valid record.
        var offset: Int
        /// Nil if the file ends after a complete record.
        var problem: LogDamage.Problem?

        /// Whether ZooKeeper treats this end as normal.
        ///
        /// - Source: docs/internals/zookeeper/files.md, "Where a log ends".
        var isNormalEndInZooKeeper: Bool {
            switch problem {
            case nil, .endOfFile, .hole, .badEndMark: true
            default: false
            }
        }
    }

    let name: Zxid
    let path: String
    private(set) var fileSize: Int
    let sidecar: SidecarContent?
    private(set) var end: End?
    /// The offset of the next record.
    private(set) var offset: Int

    private let file: any DiskFile
    private var buffer: [UInt8] = []
    /// The position of the buffer's first byte in the file.
    private var bufferStart = 0
    private var chain: UInt32

    init(
        _ name: Zxid, in directory: String, sidecar: SidecarContent?, on disk: any Disk
    ) throws(StorageError) {
        self.name = name
        path = directory + "/" + FileNames.log(name)
        self.sidecar = sidecar
        file = try disk.open(path, .read)
        fileSize = try file.size()
        chain = Sidecar.chainStart(log: name)
        offset = LogFormat.header.count
        let header = try file.read(LogFormat.header.count, at: 0)
        if header.count < LogFormat.header.count {
            end = End(offset: 0, problem: .shortHeader)
        } else if header.prefix(4) != LogFormat.header.prefix(4) {
            end = End(offset: 0, problem: .badMagic)
        }
    }

    /// The next record. At the end, sets `end` and returns nil.
    mutating func next() throws(StorageError) -> LoggedRecord? {
        if end != nil { return nil }
        guard try fill(LogFormat.recordHeaderSize) else {
            // The file has no further record, or only a part of a record's header.
            return finish(offset == fileSize ? nil : .endOfFile)
        }
        let header = buffer[(offset - bufferStart)...]
        let checksum = header.loadBigEndian(UInt64.self, at: 0)
        let length = header.loadBigEndian(Int32.self, at: 8)
        if length == 0 { return finish(.hole) }
        guard length > 0, Int(length) <= juteMaxRecordBytes else {
            return finish(.badLength(length))
        }
        let size = Int(length) + LogFormat.recordOverhead
        guard try fill(size) else { return finish(.endOfFile) }
        return check(size: size, checksum: checksum)
    }

    /// Continues with the record at `offset`. Works only without a sidecar, because the checksums
    /// in a sidecar also cover the skipped records.
    mutating func skip(to offset: Int) {
        precondition(sidecar == nil && offset >= self.offset)
        guard end == nil else { return }
        self.offset = offset
        buffer = []
        bufferStart = offset
    }

    /// Skips the synced records up to `zxid` without reading them, so that damage in them does no
    /// harm. Skips nothing without a sidecar. Must be called before `next`.
    ///
    /// - Returns: The last record that was skipped; nil if none was.
    mutating func skip(through zxid: Zxid) -> Zxid? {
        guard end == nil, let sidecar, let synced = sidecar.watermark?.offset,
            let last = sidecar.records.last(where: { $0.zxid <= zxid && $0.offset < synced }),
            // ZooKeeper may have cut the file.
            last.offset + last.length + LogFormat.recordOverhead <= fileSize
        else { return nil }
        offset = last.offset + last.length + LogFormat.recordOverhead
        (bufferStart, chain) = (offset, last.chain)
        return last.zxid
    }

    /// Empties the buffer, because the file may have changed after the buffer was filled.
    mutating func refresh() throws(StorageError) {
        buffer = []
        bufferStart = offset
        fileSize = try file.size()
    }

    private mutating func check(size: Int, checksum: UInt64) -> LoggedRecord? {
        let start = offset - bufferStart
        let payload = buffer[start + LogFormat.recordHeaderSize..<start + size - 1]
        let endMark = buffer[start + size - 1]
        if endMark != LogFormat.endMark { return finish(.badEndMark(endMark)) }
        if UInt64(Adler32.checksum(of: payload)) != checksum { return finish(.badChecksum) }
        var crc = CRC32C(resumingAfter: chain)
        crc.update(buffer[start..<start + size])
        if let expected = sidecar?.record(at: offset), expected.chain != crc.value {
            return finish(.badChain)
        }
        guard payload.count >= TxnHeader.size else { return finish(.badPayload) }
        // The payload begins with the session (8 bytes) and the cxid (4 bytes). Then comes the
        // zxid.
        let zxid = Zxid(rawValue: payload.loadBigEndian(Int64.self, at: 12))
        let record = LoggedRecord(
            zxid: zxid, payload: Array(payload),
            position: LogPosition(file: name, offset: offset))
        chain = crc.value
        offset += size
        return record
    }

    private mutating func finish(_ problem: LogDamage.Problem?) -> LoggedRecord? {
        end = End(offset: offset, problem: problem)
        buffer = []
        return nil
    }

    /// Makes sure that the buffer has the next `count` bytes of the file, from `offset` on.
    ///
    /// - Parameter count: How many bytes are needed.
    /// - Returns: Whether the file has that many bytes.
    /// - Throws: `.disk`.
    private mutating func fill(_ count: Int) throws(StorageError) -> Bool {
        if offset + count <= bufferStart + buffer.count { return true }
        if offset + count > fileSize { return false }
        buffer = try file.read(max(count, 1 << 20), at: offset)
        bufferStart = offset
        return buffer.count >= count
    }
}

import Jute
import Storage

/// A record in a file of the history: a length, a CRC-32C and a payload, which begins with a tag
/// and a zxid. Records follow the file's header.
enum HistoryRecord {
    enum Tag: UInt8 {
        /// The history is complete up to this zxid.
        case mark
        /// A whole transaction, in which each znode has its own copy of its ACL. Only earlier
        /// versions of Aviary wrote this kind of record.
        case transactionWithCopies
        /// A part of a transaction: some of its changes.
        case part
        /// Like `part`, with the author's name in front of the changes.
        case authoredPart
    }

    /// The beginning of a payload.
    struct Head {
        var zxid: Zxid
        /// Nil for a mark.
        var time: Int64?
        /// The number of changes in this record and in the transaction's later records; 0 for a
        /// mark.
        var remaining = 0
        /// See `HistoricTransaction.storedOperation`.
        var operation: Int32 = 0

        /// Nil if the record has an unknown tag. Throws an error if it is too short.
        init?(_ payload: JuteReader) throws(JuteError) {
            var reader = payload
            guard let tag = Tag(rawValue: try reader.readByte()) else { return nil }
            zxid = try reader.readZxid()
            if tag == .mark { return }
            time = try reader.readLong()
            // Skips the session.
            try reader.skip(8)
            operation = try reader.readInt()
            remaining = Int(try reader.readInt())
        }
    }

    static let frameSize = 8
    static let markSize = frameSize + 9
    /// A part ends after the first change that makes it longer than this.
    static let partBytes = 1 << 20
    /// The largest payload that is accepted. Earlier versions of Aviary wrote much larger records
    /// than this version.
    fileprivate static let maxPayloadBytes = 256 << 20

    /// A mark that the history is complete up to a zxid.
    static func mark(_ zxid: Zxid) -> [UInt8] {
        var payload = JuteWriter(reserving: 9)
        payload.write(byte: Tag.mark.rawValue)
        payload.write(zxid: zxid)
        var bytes: [UInt8] = []
        append(payload: payload.bytes, to: &bytes)
        return bytes
    }

    /// Appends a record whose payload is written in place.
    static func append(to records: inout JuteWriter, payload: (inout JuteWriter) -> Void) {
        let start = records.bytes.count + frameSize
        records.write(long: 0)
        payload(&records)
        let checksum = records.bytes.withUnsafeBytes { bytes in
            var sum = CRC32C()
            sum.update(UnsafeRawBufferPointer(rebasing: bytes[start...]))
            return sum.value
        }
        precondition(records.bytes.count - start <= maxPayloadBytes, "the record is too long")
        records.replace(intAt: start - 8, with: Int32(records.bytes.count - start))
        records.replace(intAt: start - 4, with: Int32(bitPattern: checksum))
    }

    static func append(payload: [UInt8], to bytes: inout [UInt8]) {
        precondition(payload.count <= maxPayloadBytes, "the record is too long")
        bytes.append(bigEndian: Int32(payload.count))
        bytes.append(bigEndian: CRC32C.checksum(of: payload))
        bytes.append(contentsOf: payload)
    }
}

/// Reads records one after the other. Keeps only one record, or a small part of the file, in
/// memory.
struct RecordScanner {
    private let file: any DiskFile
    /// The offset at which reading ends.
    var end: Int
    /// The offset after the last valid record, where the next record begins.
    private(set) var offset: Int
    private var buffer: [UInt8] = []
    private var bufferOffset = 0

    /// How many bytes to read in one call. Small at first, because often only one transaction is
    /// needed.
    private var readAhead = 4 << 10

    init(_ file: any DiskFile, from offset: Int, to end: Int) {
        self.file = file
        self.offset = offset
        self.end = end
    }

    /// - Returns: The next payload; nil at the end, or if the record is damaged.
    /// - Throws: `.disk`.
    mutating func next() throws(StorageError) -> JuteReader? {
        guard try fill(HistoryRecord.frameSize + 1) else { return nil }
        let frame = buffer[(offset - bufferOffset)...]
        let length = Int(frame.loadBigEndian(Int32.self, at: 0))
        let checksum = frame.loadBigEndian(UInt32.self, at: 4)
        guard length > 0, length <= HistoryRecord.maxPayloadBytes,
            try fill(HistoryRecord.frameSize + length)
        else { return nil }
        let payload = offset - bufferOffset + HistoryRecord.frameSize
        guard CRC32C.checksum(of: buffer[payload..<payload + length]) == checksum else {
            return nil
        }
        offset += HistoryRecord.frameSize + length
        return JuteReader(buffer, in: payload..<payload + length)
    }

    /// Makes sure that the buffer has the next `count` bytes, from `offset` on. Returns false if
    /// the file has fewer bytes.
    private mutating func fill(_ count: Int) throws(StorageError) -> Bool {
        guard end - offset >= count else { return false }
        if offset >= bufferOffset, offset + count <= bufferOffset + buffer.count { return true }
        buffer = try file.read(max(count, min(readAhead, end - offset)), at: offset)
        readAhead = min(2 * readAhead, 1 << 18)
        bufferOffset = offset
        return buffer.count >= count
    }
}

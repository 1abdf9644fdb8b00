import Basics
import Jute
import Storage

/// The index of a finished file of the history. The index has its own file.
///
/// The index file has a header, then blocks of keys in the order of their bytes, then a table of
/// the blocks' first keys. The table ends with the earliest time, unless version 0.7 or an earlier
/// one has written it. Each key has the positions of its transactions. The header, the table
/// and each block have a CRC-32C. A reader reads only the table and the blocks that it needs. If
/// the index is lost or damaged, it is built again from the file of the history.
struct HistoryIndexFile: Sendable {
    private struct Block: Sendable {
        var first: HistoryKey
        var offset: Int
        var length: Int
        var checksum: UInt32
    }

    /// Nil if the file has no transaction.
    let times: FileTimes?
    private let blocks: [Block]
    private let file: any DiskFile

    private static let magic: [UInt8] = Array("AVHX".utf8)
    private static let format: UInt32 = 2
    private static let headerSize = 64
    static let blockBytes: Int = 16 << 10

    /// The beginning of the header. It tells which file of the history the index describes.
    private static func headerPrefix(about segment: HistorySegment, size: Int) -> JuteWriter {
        var header = JuteWriter(reserving: headerSize)
        header.write(raw: magic)
        header.write(int: Int32(format))
        header.write(zxid: segment.base)
        header.write(long: Int64(size))
        return header
    }

    // MARK: Writing

    /// The content of the index file. `size` is the size of `segment`, the file of the history.
    static func content(
        of index: HistoryIndex, about segment: HistorySegment, size: Int
    ) -> [UInt8] {
        var blocks: [Block] = []
        // An estimate that suffices for writes with idempotency keys.
        var body = JuteWriter(reserving: size / 4)
        var start = 0
        var first: HistoryKey?
        func endBlock(_ body: JuteWriter) {
            guard let key = first else { return }
            blocks.append(
                Block(
                    first: key, offset: headerSize + start, length: body.bytes.count - start,
                    checksum: CRC32C.checksum(of: body.bytes[start...])))
            start = body.bytes.count
            first = nil
        }
        index.forEachSortedList { key, places in
            if first == nil { first = key }
            body.write(buffer: key.bytes)
            body.write(vector: places) { writer, place in
                writer.write(zxid: place.zxid)
                writer.write(long: Int64(place.offset))
            }
            if body.bytes.count - start >= blockBytes { endBlock(body) }
        }
        endBlock(body)
        var table = JuteWriter(reserving: 64 * blocks.count)
        for block in blocks {
            table.write(buffer: block.first.bytes)
            table.write(long: Int64(block.offset))
            table.write(long: Int64(block.length))
            table.write(int: Int32(bitPattern: block.checksum))
        }
        table.write(long: index.times?.lowerBound ?? 0)
        var header = headerPrefix(about: segment, size: size)
        header.write(bool: index.times != nil)
        header.write(raw: index.times.map(FileTimes.storedSpan) ?? [0, 0, 0])
        header.write(long: index.times?.upperBound ?? 0)
        header.write(int: Int32(blocks.count))
        header.write(long: Int64(headerSize + body.bytes.count))
        header.write(long: Int64(table.bytes.count))
        header.write(int: Int32(bitPattern: CRC32C.checksum(of: table.bytes)))
        header.write(int: Int32(bitPattern: CRC32C.checksum(of: header.bytes)))
        return header.bytes + body.bytes + table.bytes
    }

    // MARK: Reading

    /// Opens the index of a file.
    ///
    /// - Returns: Nil if the index is missing, damaged or out of date.
    init?(about segment: HistorySegment, on disk: any Disk) throws(StorageError) {
        guard try disk.exists(segment.indexPath) else { return nil }
        let size = try disk.size(of: segment.path)
        file = try disk.open(segment.indexPath, .read)
        let header = try file.read(HistoryIndexFile.headerSize, at: 0)
        let beginning = Self.headerPrefix(about: segment, size: size).bytes
        guard header.count == Self.headerSize, header.starts(with: beginning) else { return nil }
        do throws(JuteError) {
            var reader = JuteReader(header)
            try reader.skip(beginning.count)
            let hasTime = try reader.readBool()
            let span = header.dropFirst(beginning.count + 1).prefix(3)
            try reader.skip(3)
            let time = try reader.readLong()
            let count = Int(try reader.readInt())
            let tableOffset = Int(try reader.readLong())
            let tableLength = Int(try reader.readLong())
            let tableChecksum = UInt32(bitPattern: try reader.readInt())
            let checksum = UInt32(bitPattern: try reader.readInt())
            guard checksum == CRC32C.checksum(of: header[..<(header.count - 4)]),
                let table = try? file.read(tableLength, at: tableOffset),
                table.count == tableLength, CRC32C.checksum(of: table) == tableChecksum
            else { return nil }
            var rows = JuteReader(table)
            blocks = try (0..<count).map { _ throws(JuteError) in
                Block(
                    first: HistoryKey(bytes: try rows.readBuffer() ?? []),
                    offset: Int(try rows.readLong()), length: Int(try rows.readLong()),
                    checksum: UInt32(bitPattern: try rows.readInt()))
            }
            let bounds =
                rows.remaining > 0
                ? FileTimes(earliest: try rows.readLong(), latest: time)
                : FileTimes(latest: time, storedSpan: span)
            times = hasTime ? bounds : nil
        } catch {
            return nil
        }
    }

    /// The first key of each block.
    var firstKeys: [HistoryKey] { blocks.map(\.first) }

    /// The positions of the transactions that concern a subject, in their order. A transaction with
    /// several matching keys is listed once for each key.
    ///
    /// - Returns: Nil if the index is damaged.
    func places(of subject: HistoryFilter) throws(StorageError) -> [KeyedPosition]? {
        var walk = HistoryKey.Walk(subject)
        var found: [(key: HistoryKey, places: [RecordPosition])] = []
        var index = max(0, blocks.partitionIndex(where: { $0.first > walk.lower }) - 1)
        while index < blocks.count, blocks[index].first < walk.upper {
            defer { index += 1 }
            // Skips the block if all its keys come before `lower`.
            if index + 1 < blocks.count, blocks[index + 1].first <= walk.lower { continue }
            guard let entries = try entries(of: blocks[index], for: walk) else { return nil }
            for (key, places) in entries where walk.lower <= key && key < walk.upper {
                if walk.advanceAndMatch(key) { found.append((key: key, places: places)) }
            }
        }
        return HistoryIndex.inOrder(found)
    }

    private func entries(
        of block: Block, for walk: HistoryKey.Walk
    ) throws(StorageError) -> [(HistoryKey, [RecordPosition])]? {
        let bytes = try file.read(block.length, at: block.offset)
        guard bytes.count == block.length, CRC32C.checksum(of: bytes) == block.checksum else {
            return nil
        }
        var entries: [(HistoryKey, [RecordPosition])] = []
        var reader = JuteReader(bytes)
        do throws(JuteError) {
            while reader.remaining > 0 {
                let key = HistoryKey(bytes: try reader.readBuffer() ?? [])
                guard key < walk.upper else { break }
                guard walk.lower <= key else {
                    try reader.skip(16 * max(0, Int(try reader.readInt())))
                    continue
                }
                let places = try reader.readVector(minimumSize: 16) {
                    reader throws(JuteError) in
                    RecordPosition(
                        zxid: try reader.readZxid(), offset: Int(try reader.readLong()))
                }
                entries.append((key, places))
            }
        } catch {
            return nil
        }
        return entries
    }
}

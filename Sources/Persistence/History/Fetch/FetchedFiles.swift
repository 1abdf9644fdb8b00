import Jute
import Storage

/// Consecutive pieces of another member's history that are not part of this node's history yet.
///
/// The pieces are joined into large files, and each file gets its index. A read of the past opens
/// the index of every later file, so a file for each piece would make it many times slower.
final class FetchedFiles {
    /// The file that takes the next piece.
    private struct GrowingFile {
        let segment: HistorySegment
        let file: any DiskFile
        var scanner: HistoryFileScanner
        var size: Int
    }

    private let disk: any Disk
    private let folder: String
    /// The complete files, the oldest first. Their sizes include their indices.
    private var finished: [(segment: HistorySegment, bytes: Int)] = []
    private var growing: GrowingFile?
    private var growingIndex: HistoryIndex = HistoryIndex()

    init(in folder: String, on disk: any Disk) {
        self.folder = folder
        self.disk = disk
    }

    /// The space that the files take on the disk.
    var bytes: Int { finished.reduce(growing?.size ?? 0) { $0 + $1.bytes } }

    var hasFinishedFile: Bool { !finished.isEmpty }

    /// The files have the transactions after this zxid; nil if there are no files.
    var base: Zxid? { (finished.first?.segment ?? growing?.segment)?.base }

    /// Stores a piece. After a failure, the caller must discard the files.
    ///
    /// - Parameters:
    ///   - piece: Records in the format of the history's files. If they begin with a new
    ///     transaction, a file header comes first.
    ///   - place: Where the piece begins. The previous piece has ended there.
    ///   - limit: Where the hole ends.
    ///   - fileBytes: The size at which a file is finished.
    /// - Returns: Where the piece ends; nil if the piece is not valid.
    /// - Throws: `.disk`.
    func store(
        _ piece: [UInt8], after place: HistoryPosition, through limit: Zxid, fileBytes: Int
    ) throws(StorageError) -> HistoryPosition? {
        guard try append(piece, after: place) else { return nil }
        while let part = try growing?.scanner.nextPart(), let growing {
            if part.zxid > limit { return nil }
            growingIndex.add(part, at: growing.scanner.transactionOffset)
        }
        guard let growing else { return nil }
        let end = growing.scanner.place
        guard growing.scanner.isSound, end != place, end.zxid <= limit else { return nil }
        if growing.size >= fileBytes { try finishFile() }
        return end
    }

    /// The first step of a piece that is not kept; nil if the piece is not valid, or has nothing
    /// after `zxid`.
    func firstStep(of piece: [UInt8], after zxid: Zxid) throws(StorageError) -> HistoryFileScanner
        .Step?
    {
        let isValid = try append(piece, after: HistoryPosition(zxid: zxid))
        var step = isValid ? try growing?.scanner.next() : nil
        if case .mark? = step, growing?.scanner.last == zxid { step = nil }
        try discard()
        return step
    }

    /// - Returns: False if the piece does not continue the files.
    private func append(_ piece: [UInt8], after place: HistoryPosition) throws(StorageError) -> Bool
    {
        var records = piece[...]
        if place.remaining == 0 {
            guard records.starts(with: HistorySegment.header(after: place.zxid)) else {
                return false
            }
            records.removeFirst(HistorySegment.headerSize)
            if growing == nil { try beginFile(after: place.zxid) }
        }
        guard let open = growing, open.scanner.place == place else { return false }
        try open.file.write(Array(records), at: open.size)
        growing?.size = open.size + records.count
        growing?.scanner.extend(to: open.size + records.count)
        return true
    }

    private func beginFile(after base: Zxid) throws(StorageError) {
        let segment = HistorySegment(fetchedAfter: base, in: folder)
        let file = try disk.open(segment.path, .replace)
        let size = HistorySegment.headerSize
        let scanner = HistoryFileScanner(file, after: base, from: size, to: size)
        growing = GrowingFile(segment: segment, file: file, scanner: scanner, size: size)
        growingIndex = HistoryIndex()
        try file.write(segment.header, at: 0)
    }

    /// Makes the growing file durable, unless it ends within a transaction.
    private func finishFile() throws(StorageError) {
        guard let open = growing, open.scanner.remaining == 0 else { return }
        try open.file.write(HistoryRecord.mark(open.scanner.last), at: open.size)
        try open.file.sync()
        let size = open.size + HistoryRecord.markSize
        try open.segment.write(growingIndex, size: size, on: disk)
        finished.append((open.segment, size + (try disk.size(of: open.segment.indexPath))))
        growing = nil
        growingIndex = HistoryIndex()
    }

    /// Removes the oldest file.
    ///
    /// - Returns: Its size; nil if there is no file, or if the next piece must continue it.
    /// - Throws: `.disk`.
    func removeOldest() throws(StorageError) -> Int? {
        if !finished.isEmpty {
            let oldest = finished.removeFirst()
            try remove(oldest.segment)
            return oldest.bytes
        }
        guard let open = growing, open.scanner.remaining == 0 else { return nil }
        growing = nil
        try remove(open.segment)
        return open.size
    }

    func discard() throws(StorageError) {
        let all = finished.map(\.segment) + [growing?.segment].compactMap(\.self)
        finished = []
        growing = nil
        growingIndex = HistoryIndex()
        for segment in all { try remove(segment) }
    }

    private func remove(_ segment: HistorySegment) throws(StorageError) {
        try disk.removeIfPresent(segment.path)
        try disk.removeIfPresent(segment.indexPath)
    }

    /// Gives the files the names of the history's own files. Durable on return.
    ///
    /// - Returns: The renamed files, the oldest first.
    /// - Throws: `.disk`.
    func rename() throws(StorageError) -> [HistorySegment] {
        try finishFile()
        precondition(growing == nil, "the fetched history ends within a transaction")
        var renamed: [HistorySegment] = []
        // Renames the newest file first. So a crash between two renames leaves one smaller hole.
        while let newest = finished.last?.segment {
            let own = HistorySegment(base: newest.base, in: folder)
            try disk.rename(newest.path, to: own.path)
            try disk.rename(newest.indexPath, to: own.indexPath)
            finished.removeLast()
            renamed.append(own)
        }
        try disk.syncDirectory(folder)
        return renamed.reversed()
    }
}

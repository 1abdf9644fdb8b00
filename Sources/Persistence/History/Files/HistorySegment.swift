import Jute
import Storage

/// One file of the history. It has all transactions after `base`, up to the zxid of its last mark
/// or transaction.
///
/// The file has a header of 16 bytes (`AVHI`, the number of the format, the base zxid), then
/// records. A record is a part of a transaction, or a mark. A mark says that the history is
/// complete up to a zxid. A finished file ends with a mark, whose zxid is the base of the next
/// file.
package struct HistorySegment: Sendable {
    /// The file has the transactions after this zxid.
    let base: Zxid
    let path: String
    /// The path of this file's index.
    let indexPath: String

    package static let headerSize = 16
    private static let magic: [UInt8] = Array("AVHI".utf8)
    private static let format: UInt32 = 2
    private static let prefix = "events."
    private static let fetchedPrefix = "fetched."
    private static let indexPrefix = "index."

    init(base: Zxid, in folder: String) {
        self.base = base
        path = "\(folder)/\(HistorySegment.prefix)\(base)"
        indexPath = "\(folder)/\(HistorySegment.indexPrefix)\(base)"
    }

    /// A file from another member that is not part of the history yet.
    init(fetchedAfter base: Zxid, in folder: String) {
        self.base = base
        path = "\(folder)/\(HistorySegment.fetchedPrefix)\(base)"
        indexPath = "\(path).index"
    }

    static func isFetched(_ fileName: String) -> Bool { fileName.hasPrefix(fetchedPrefix) }

    static func isIndex(_ fileName: String) -> Bool { fileName.hasPrefix(indexPrefix) }

    /// Nil if `fileName` does not consist of `events.` and a zxid.
    init?(fileName: String, in folder: String) {
        guard let base = Zxid(parsing: fileName.dropFirst(HistorySegment.prefix.count)),
            fileName == "\(HistorySegment.prefix)\(base)"
        else { return nil }
        self.init(base: base, in: folder)
    }

    var header: [UInt8] { HistorySegment.header(after: base) }

    static func header(after base: Zxid) -> [UInt8] {
        var writer = JuteWriter(reserving: HistorySegment.headerSize)
        writer.write(raw: HistorySegment.magic)
        writer.write(int: Int32(HistorySegment.format))
        writer.write(zxid: base)
        return writer.bytes
    }

    /// Whether the file is finished, and is complete up to `zxid`.
    func ends(at zxid: Zxid, on disk: any Disk) throws(StorageError) -> Bool {
        let file = try disk.open(path, .read)
        let size = try file.size()
        guard size >= HistorySegment.headerSize + HistoryRecord.markSize,
            // The header differs if the file has another format.
            try file.read(HistorySegment.headerSize, at: 0) == header
        else { return false }
        return try file.read(HistoryRecord.markSize, at: size - HistoryRecord.markSize)
            == HistoryRecord.mark(zxid)
    }

    /// Ends the file with a mark for `zxid`, after its last valid record, unless it has that mark. Durable
    /// on return.
    func finish(at zxid: Zxid, on disk: any Disk) throws(StorageError) {
        guard try disk.exists(path), try !ends(at: zxid, on: disk) else { return }
        let file = try disk.open(path, .update)
        guard let survey = try survey(file), survey.last == zxid else { return }
        try file.write(HistoryRecord.mark(zxid), at: survey.size)
        try file.resize(to: survey.size + HistoryRecord.markSize)
        try file.sync()
    }

    /// Writes the index of the file, without a sync. If a crash damages the index, it is built
    /// again.
    ///
    /// - Parameters:
    ///   - index: The index.
    ///   - size: The size of the file of the history.
    ///   - disk: The disk of both files.
    /// - Throws: `.disk`.
    func write(_ index: HistoryIndex, size: Int, on disk: any Disk) throws(StorageError) {
        let content = HistoryIndexFile.content(of: index, about: self, size: size)
        try disk.open(indexPath, .replace).write(content, at: 0)
    }
}

package import Jute
package import Storage
import Synchronization

/// The part of the history that is on the disk. `segments` has the newest files. There is no hole
/// between them, and only the last file grows. `older` has the files before a hole, and `fetched`
/// has files that will fill the hole.
///
/// No acknowledgement depends on these files, so they are written without a sync. After a crash, a
/// start removes incomplete records, and gets the missing transactions from the log. The log still
/// has these transactions, because the files are synced before a snapshot replaces the log.
///
/// Only one thread may use this object at a time.
package final class HistoryFiles {
    let disk: any Disk
    let folder: String
    let segmentBytes: Int
    /// The files, the oldest first. Each file begins where the file before it ends.
    var segments: [HistorySegment] = []
    /// The history before a hole.
    var older: OlderHistory?
    /// Where the history begins after a hole. This position is saved on the disk. Otherwise a start
    /// would not notice that history is missing before the first file.
    private(set) var gap: Gap?

    struct Gap: Equatable, Sendable {
        /// The first file after the hole has the transactions after this zxid.
        var base: Zxid
        /// Whether the files before the hole may belong to another history, even if they end
        /// exactly at `base`.
        var isDoubtful = false
    }
    /// The history up to this zxid was removed on purpose, so it is not missing.
    var origin: Zxid = .zero
    /// The content of the file `origin`, which exists only while history is missing.
    private var savedOrigin: Zxid?
    let fetched: FetchedFiles
    /// Nil until the first piece of missing history arrives.
    var filling: Filling?
    /// The index of the file that grows.
    private(set) var growing = GrowingIndex()
    private var file: (any DiskFile)?
    private(set) var size = 0
    /// Bytes that were written since the last purge.
    var bytesSincePurge = 0
    /// The files are complete up to this zxid.
    package private(set) var last = Zxid.zero
    /// What `save` had written when the folder was opened.
    private(set) var expired: ExpiredHistory?
    /// Whether a write has failed, so that the end of the file is unknown.
    private var isTorn = false
    /// Whether a `restart` has failed after it took doubtful files from `older` into `segments`.
    private var hasDoubtfulSegments: Bool = false

    /// Opens the folder, creates it if necessary, and removes incomplete records.
    ///
    /// - Parameters:
    ///   - folder: The folder. It contains only the history.
    ///   - owner: The identity of the node's data. If the files belong to another history, they are
    ///     removed.
    ///   - limit: The last transaction that is known to be committed. Later transactions are
    ///     removed from the history. If they were committed, the node applies them again, and they
    ///     come back into the history.
    ///   - disk: The disk of the folder.
    ///   - segmentBytes: The approximate size of a file.
    /// - Throws: `.disk`.
    package init(
        in folder: String, of owner: StorageIdentity, through limit: Zxid, on disk: any Disk,
        segmentBytes: Int = 16 << 20
    ) throws(StorageError) {
        self.disk = disk
        self.folder = folder
        self.segmentBytes = segmentBytes
        fetched = FetchedFiles(in: folder, on: disk)
        try disk.makeDirectory(folder)
        try disk.restrictToOwner(folder)
        try claim(for: owner)
        expired = try disk.content(of: folder + "/expired").flatMap { ExpiredHistory($0) }
        // These files are pieces of missing history. The node was restarted before all pieces had
        // arrived, so it will request all of them again.
        for name in try disk.names(in: folder) where HistorySegment.isFetched(name) {
            try disk.remove("\(folder)/\(name)")
        }
        savedOrigin = try disk.content(of: folder + "/origin").flatMap {
            Zxid(parsing: String(decoding: $0, as: UTF8.self))
        }
        origin = savedOrigin ?? .zero
        var found = try disk.names(in: folder)
            .compactMap { HistorySegment(fileName: $0, in: folder) }
            .sorted { $0.base < $1.base }
        try reopen(&found, through: limit)
        guard let newest = found.last else { return }
        gap = try writtenGap()
        if let gap, gap.isDoubtful, last == gap.base, newest.base != gap.base {
            // The file that begins after `gap.base` is missing because of a crash. It is created
            // again, without transactions.
            try begin(at: gap.base)
            found += segments
        }
        let doubt = gap?.isDoubtful == true ? gap?.base : nil
        var rest = found.dropLast()
        segments = try chain(endingWith: found[found.count - 1], &rest, from: doubt)
        guard let last = rest.popLast() else {
            if gap == nil, savedOrigin == nil { origin = floor ?? .zero }
            return
        }
        older = try end(of: chain(endingWith: last, &rest, from: nil), isConfirmed: doubt == nil)
        if savedOrigin == nil, rest.isEmpty { origin = older?.segments.first?.base ?? .zero }
        if older == nil, let first = segments.first { try saveGap(Gap(base: first.base)) }
    }

    /// Reopens the newest file, and cuts off incomplete transactions and transactions after
    /// `limit`. Removes files that begin after `limit`, and files whose header was lost in a power
    /// failure.
    private func reopen(
        _ files: inout [HistorySegment], through limit: Zxid
    ) throws(StorageError) {
        file = nil
        // If this method fails, the next `restart` must call it again.
        isTorn = true
        while let newest = files.last {
            if newest.base <= limit, try cut(newest, through: limit) { return }
            files.removeLast()
            try remove(newest)
            // If a loss of power brought the file back, it would not continue the one that is cut.
            try disk.syncDirectory(folder)
        }
    }

    /// - Returns: False if the file is lost, or has no valid header.
    private func cut(_ segment: HistorySegment, through limit: Zxid) throws(StorageError) -> Bool {
        guard try disk.exists(segment.path) else { return false }
        let file = try disk.open(segment.path, .update)
        guard let survey = try segment.survey(file, through: limit) else { return false }
        last = survey.last
        size = survey.size
        if size < (try file.size()) {
            // The records that follow may get other places, in a file of the same size.
            try disk.removeIfPresent(segment.indexPath)
            try disk.syncDirectory(folder)
            // The mark at the end of the file may be in the part that is cut off, so a new mark is
            // written.
            let mark = HistoryRecord.mark(last)
            try file.write(mark, at: size)
            size += mark.count
            try file.resize(to: size)
            // A loss of power must not mix the old records with the new ones.
            try file.sync()
        }
        self.file = file
        growing = GrowingIndex(survey.index)
        isTorn = false
        return true
    }

    func remove(_ segment: HistorySegment) throws(StorageError) {
        try disk.removeIfPresent(segment.path)
        try disk.removeIfPresent(segment.indexPath)
    }

    /// Finds out where the history in `segments` ends; nil if these files have no transaction.
    /// `segments` are consecutive files before a hole.
    private func end(
        of segments: [HistorySegment], isConfirmed: Bool
    ) throws(StorageError) -> OlderHistory? {
        var end: Zxid?
        for segment in segments.reversed() {
            guard try disk.exists(segment.path) else { return nil }
            let file = try disk.open(segment.path, .read)
            guard var walk = try segment.scanner(over: file) else { return nil }
            var stamp: TransactionStamp?
            while let part = try walk.nextPart() {
                if walk.remaining == 0 { stamp = TransactionStamp(part) }
            }
            end = end ?? walk.last
            if let stamp, let end {
                return OlderHistory(
                    segments: segments, end: end, transaction: stamp, isConfirmed: isConfirmed)
            }
        }
        return nil
    }

    /// Whether any change is recorded in the folder, which need not exist.
    ///
    /// - Throws: `.disk`.
    package static func hasChanges(in folder: String, on disk: any Disk) throws(StorageError)
        -> Bool
    {
        guard try disk.exists(folder) else { return false }
        for name in try disk.names(in: folder) {
            guard let segment = HistorySegment(fileName: name, in: folder) else { continue }
            if try disk.size(of: segment.path) > HistorySegment.headerSize { return true }
        }
        return false
    }

    /// Removes the files if they belong to another history, in which the same zxids mean other
    /// transactions. Then saves the new owner of the folder.
    private func claim(for owner: StorageIdentity) throws(StorageError) {
        let known = try disk.content(of: folder + "/owner").flatMap { StorageIdentity($0) }
        if known?.history == owner.history { return }
        try removeAllFiles(but: [])
        for name in ["gap", "origin"] { try disk.removeIfPresent("\(folder)/\(name)") }
        try disk.syncDirectory(folder)
        try disk.write(owner.bytes, as: "owner", in: folder)
    }

    /// Returns the file `last`, and all files between `last` and the nearest hole before it. Files
    /// that begin before `doubt` may belong to another history, and are not in the result. The
    /// files in the result are removed from `rest`.
    private func chain(
        endingWith last: HistorySegment, _ rest: inout ArraySlice<HistorySegment>,
        from doubt: Zxid?
    ) throws(StorageError) -> [HistorySegment] {
        var chain = [last]
        while let segment = rest.last, chain[0].base != doubt,
            try segment.ends(at: chain[0].base, on: disk)
        {
            chain.insert(segment, at: 0)
            rest.removeLast()
        }
        return chain
    }

    private func writtenGap() throws(StorageError) -> Gap? {
        guard let text = try disk.content(of: folder + "/gap") else { return nil }
        let words = String(decoding: text, as: UTF8.self).split(separator: " ")
        return words.first.flatMap { Zxid(parsing: $0) }
            .map { Gap(base: $0, isDoubtful: words.count > 1) }
    }

    /// Saves the gap. Durable on return.
    func saveGap(_ gap: Gap?) throws(StorageError) {
        if gap == self.gap { return }
        if gap != nil { try saveOrigin(origin) }
        try save(gap.map { "\($0.base)" + ($0.isDoubtful ? " doubtful" : "") }, as: "gap")
        self.gap = gap
    }

    /// Called when a hole may have closed, or `origin` has changed. Without files before a hole, the file
    /// `origin` alone shows that history is missing.
    func saveWhatIsMissing() throws(StorageError) {
        if hasHole { try saveOrigin(origin) }
        if older == nil { try saveGap(nil) }
        if !hasHole { try saveOrigin(nil) }
    }

    private func saveOrigin(_ zxid: Zxid?) throws(StorageError) {
        if zxid == savedOrigin { return }
        try save(zxid?.description, as: "origin")
        savedOrigin = zxid
    }

    /// Nil removes the file. Durable on return.
    private func save(_ text: String?, as name: String) throws(StorageError) {
        if let text { return try disk.write(Array(text.utf8), as: name, in: folder) }
        try disk.removeIfPresent("\(folder)/\(name)")
        try disk.syncDirectory(folder)
    }

    /// Whether history is missing before the first file.
    var hasHole: Bool { older != nil || floor ?? origin > origin }

    /// The files have every transaction after this zxid; nil if there are no files.
    package var floor: Zxid? { segments.first?.base }

    var extent: HistoryLedger.Files? {
        floor.map { HistoryLedger.Files(floor: $0, hasHole: hasHole) }
    }

    // MARK: Writing

    /// Why there may be a hole between the history in the files and the next transaction. The cases
    /// are sorted, with the most serious one last.
    enum RestartCause: Comparable, Sendable {
        /// A write has failed, or transactions were discarded before they were written.
        case notWritten
        /// A leader's whole state was received. Its history may differ from the history in the
        /// files.
        case received
        /// The history in the files is wrong.
        case wrong
    }

    /// Prepares the files for transactions after a zxid.
    ///
    /// - Parameters:
    ///   - zxid: The next transaction follows this zxid.
    ///   - cause: Decides what happens to the earlier history: it is continued, or it is kept with
    ///     a hole after it, or it is removed.
    /// - Returns: Whether the earlier history is continued without a hole.
    /// - Throws: `.disk`.
    func restart(at zxid: Zxid, _ cause: RestartCause) throws(StorageError) -> Bool {
        try discardFetched()
        var isOurs = cause == .notWritten && !hasDoubtfulSegments
        if cause == .wrong {
            segments = []
            older = nil
            // This comes first, because it needs no space. The next start must not find these files.
            try erase(try paths(but: []))
        } else if last > zxid || isTorn {
            try reopen(&segments, through: zxid)
        }
        if older != nil, !isOurs || last != zxid {
            // Only one hole is remembered. So the files between the old hole and the new one are
            // dropped, and fetched again as a part of one larger hole.
            segments = []
        }
        if segments.isEmpty, let known = older {
            isOurs = isOurs && known.isConfirmed
            hasDoubtfulSegments = !known.isConfirmed
            segments = known.segments
            older = nil
            try reopen(&segments, through: zxid)
        }
        if isOurs, !segments.isEmpty, last == zxid {
            try removeUnbegunFiles()
            if !hasHole { try saveWhatIsMissing() }
            return true
        }
        try setAside(upTo: zxid, isConfirmed: isOurs)
        try removeAllFiles(but: older?.segments ?? [])
        try begin(at: zxid)
        return false
    }

    /// A failed `begin` leaves a file without a header. If the next file began elsewhere, a start would
    /// take it for a hole.
    private func removeUnbegunFiles() throws(StorageError) {
        let unbegun = try disk.names(in: folder).compactMap {
            HistorySegment(fileName: $0, in: folder)
        }
        .filter { $0.base > segments.last?.base ?? .zero }
        if !unbegun.isEmpty { try remove(unbegun.map(\.path)) }
    }

    /// Moves `segments` to `older`, because a hole follows them.
    private func setAside(upTo zxid: Zxid, isConfirmed: Bool) throws(StorageError) {
        // Only a transaction can be compared with another member's. That member may have changes where
        // the marks after it say that there are none.
        if !isConfirmed, let known = try end(of: segments, isConfirmed: false),
            known.end > known.transaction.zxid
        {
            try reopen(&segments, through: known.transaction.zxid)
        }
        if !segments.isEmpty { try finishFile() }
        // A file that begins at `zxid` is not kept, because the next file gets the same name.
        segments.removeAll { $0.base >= zxid }
        older = try end(of: segments, isConfirmed: isConfirmed) ?? older
        segments = []
        hasDoubtfulSegments = false
        let isDoubtful = older?.isConfirmed == false
        try saveGap(zxid == .zero ? nil : Gap(base: zxid, isDoubtful: isDoubtful))
    }

    /// Removes all files except `kept`. If an unused file stayed, the next start could use it as
    /// the newest file of the history.
    func removeAllFiles(but kept: [HistorySegment]) throws(StorageError) {
        for path in try paths(but: kept) { try disk.remove(path) }
    }

    /// Removes files whose changes are wrong. They are emptied first, because a removed file can come
    /// back after a loss of power. Durable on return.
    func erase(_ paths: [String]) throws(StorageError) {
        var present: [String] = []
        for path in paths where try disk.exists(path) {
            try disk.open(path, .replace).sync()
            present.append(path)
        }
        try remove(present)
    }

    /// All files and indices in the folder, except those of `kept`.
    func paths(but kept: [HistorySegment]) throws(StorageError) -> [String] {
        let kept = Set(kept.flatMap { [$0.path, $0.indexPath] })
        return try disk.names(in: folder).filter { name in
            HistorySegment(fileName: name, in: folder) != nil || HistorySegment.isIndex(name)
        }.map { "\(folder)/\($0)" }.filter { !kept.contains($0) }
    }

    private func begin(at zxid: Zxid) throws(StorageError) {
        let segment = HistorySegment(base: zxid, in: folder)
        let file = try disk.open(segment.path, .replace)
        try file.write(segment.header, at: 0)
        try disk.syncDirectory(folder)
        self.file = file
        size = HistorySegment.headerSize
        isTorn = false
        growing = GrowingIndex()
        last = zxid
        segments.append(segment)
    }

    /// Appends transactions. They must follow the last transaction in the files.
    package func append(_ transactions: ArraySlice<HistoricTransaction>) throws(StorageError) {
        var records = JuteWriter()
        for transaction in transactions {
            if size + records.bytes.count > segmentBytes, transaction.zxid > last {
                try write(records.bytes)
                records.clear()
                try finishFile()
                try begin(at: last)
            }
            let offset = size + records.bytes.count
            try transaction.append(to: &records) { records throws(StorageError) in
                guard records.bytes.count >= HistoryFiles.writeBytes else { return }
                try write(records.bytes)
                records.clear()
            }
            growing.content.withLock { _ = $0.add(transaction, at: offset) }
            last = transaction.zxid
        }
        try write(records.bytes)
    }

    /// Begins a new file if the growing one has transactions up to `zxid`, so that they can be removed.
    func endFile(ifItHas zxid: Zxid) throws(StorageError) {
        guard let newest = segments.last, newest.base < min(zxid, last), !isTorn else { return }
        try finishFile()
        try begin(at: last)
    }

    /// Saves the time at which the history begins. Without it, a start could not tell whether a moment
    /// before the first transaction is still covered.
    func save(_ expired: ExpiredHistory) throws(StorageError) {
        try disk.write(expired.bytes, as: "expired", in: folder)
    }

    /// Small enough for the processor's cache.
    private static let writeBytes = 64 << 10

    private func write(_ bytes: [UInt8]) throws(StorageError) {
        guard !bytes.isEmpty, let file else { return }
        isTorn = true
        do throws(StorageError) {
            try file.write(bytes, at: size)
        } catch {
            // Removes the incomplete records. If the disk is full, a snapshot may need their space.
            // If `resize` fails too, the next `restart` removes these records.
            try? file.resize(to: size)
            throw error
        }
        isTorn = false
        size += bytes.count
        bytesSincePurge += bytes.count
    }

    /// Writes a mark that the history is complete up to `zxid`, and makes the history durable.
    package func sync(through zxid: Zxid) throws(StorageError) {
        if zxid > last {
            try write(HistoryRecord.mark(zxid))
            last = zxid
        }
        try file?.sync()
    }

    private func finishFile() throws(StorageError) {
        try write(HistoryRecord.mark(last))
        try file?.sync()
        guard let segment = segments.last else { return }
        // If the index cannot be written, it is built again when it is needed.
        try? segment.write(growing.content.withLock { $0 }, size: size, on: disk)
    }

    // MARK: Damaged files

    /// Removes a file that cannot be read. This leaves a hole between the earlier files and the
    /// later files.
    func drop(_ unreadable: HistorySegment) throws(StorageError) {
        guard let index = segments.firstIndex(where: { $0.path == unreadable.path }) else { return }
        // Otherwise a start could take the loss of the oldest file for a purge.
        try saveOrigin(origin)
        let before = Array(segments[..<index])
        segments.removeFirst(index + 1)
        if segments.isEmpty { file = nil }
        try remove(unreadable)
        if let before = try end(of: before, isConfirmed: true) {
            for segment in older?.segments ?? [] { try remove(segment) }
            older = before
        }
        // If there is no file after the removed file, the next `restart` records the hole.
        if let first = segments.first { try saveGap(Gap(base: first.base)) }
    }
}

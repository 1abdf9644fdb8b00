import Jute
import ZnodeTree

/// The part of a growing index that is about the records of idempotency keys.
///
/// Each write with a new key adds a record with a new name, and few are ever looked up. So this
/// is a plain list in the order of the transactions, which needs no hashing and no allocation for a
/// record.
struct KeyRecordIndex: Sendable {
    /// The 32 bytes of a record's name. Names sort like their bytes.
    struct Name: Comparable, Sendable {
        private static let folder: [UInt8] = SystemPath.outcomes.bytes + [UInt8(ascii: "/")]
        private static let length: Int = 32

        private let words: (UInt64, UInt64, UInt64, UInt64)

        /// Nil unless the path is that of a record.
        init?(_ path: ZnodePath) {
            let start = Self.folder.count
            guard path.bytes.count == start + Self.length, path.isAtOrBelow(SystemPath.outcomes),
                path.lastSlash == start - 1
            else { return nil }
            words = path.bytes.withUnsafeBytes { bytes in
                func word(_ index: Int) -> UInt64 {
                    bytes.loadBigEndian(UInt64.self, at: start + 8 * index)
                }
                return (word(0), word(1), word(2), word(3))
            }
        }

        /// Replaces the content of `path` with the path of the record.
        func writePath(into path: inout [UInt8]) {
            path.removeAll(keepingCapacity: true)
            path.append(contentsOf: Self.folder)
            let name = (words.0.bigEndian, words.1.bigEndian, words.2.bigEndian, words.3.bigEndian)
            withUnsafeBytes(of: name) { path.append(bytes: $0) }
        }

        static func == (left: Name, right: Name) -> Bool { left.words == right.words }
        static func < (left: Name, right: Name) -> Bool { left.words < right.words }
    }

    private typealias Entry = (name: Name, place: RecordPosition)

    /// The key for the creation and the deletion of any record.
    static let siblings: HistoryKey = HistoryKey(childrenOf: SystemPath.outcomes)

    private var entries: [Entry] = []

    mutating func add(_ name: Name, at place: RecordPosition) { entries.append((name, place)) }

    /// Removes the entries of the last transaction.
    mutating func remove(_ place: RecordPosition) {
        while entries.last?.place == place { entries.removeLast() }
    }

    /// The transactions of each record at or below a path, in the order of the keys.
    func lists(within top: ZnodePath) -> [HistoryIndex.List] {
        var lists: [HistoryIndex.List] = []
        if SystemPath.outcomes.isAtOrBelow(top) {
            forEachSortedList { lists.append(($0, $1)) }
        } else if let name = Name(top) {
            Self.group(entries.filter { $0.name == name }) { lists.append(($0, $1)) }
        }
        return lists
    }

    /// Calls `body` with the transactions of each record, in the order of the keys.
    func forEachSortedList(_ body: (HistoryKey, [RecordPosition]) -> Void) {
        Self.group(entries, body)
    }

    /// Unless `body` keeps its arguments, all calls use the same two buffers.
    private static func group(_ entries: [Entry], _ body: (HistoryKey, [RecordPosition]) -> Void) {
        // The sort is stable, so the places of one name stay in their order.
        let sorted = entries.sorted { $0.name < $1.name }
        var path: [UInt8] = []
        var places: [RecordPosition] = []
        for (index, entry) in sorted.enumerated() {
            if places.last != entry.place { places.append(entry.place) }
            if index + 1 < sorted.count, sorted[index + 1].name == entry.name { continue }
            entry.name.writePath(into: &path)
            body(HistoryKey(bytes: path), places)
            places.removeAll(keepingCapacity: true)
        }
    }
}

import Jute
import Synchronization
import ZnodeTree

/// The position of a transaction in a file of the history.
struct RecordPosition: Equatable, Sendable {
    var zxid: Zxid
    /// The offset of the transaction's first record from the start of the file.
    var offset: Int
}

/// The position of a transaction, and one of its keys in the index.
struct KeyedPosition: Sendable {
    var key: HistoryKey
    var place: RecordPosition
}

/// The index of one file. It finds transactions by the paths that they have changed.
struct HistoryIndex: Sendable {
    typealias List = (key: HistoryKey, places: [RecordPosition])

    /// The transactions of each key that `records` does not have, in their order.
    private var places: [HistoryKey: [RecordPosition]] = [:]
    private var records: KeyRecordIndex = KeyRecordIndex()
    /// From the earliest to the latest time of a transaction; nil if there is no transaction.
    private(set) var times: ClosedRange<Int64>?

    /// Adds a part of a transaction to the index. The parts must be added in their order.
    ///
    /// - Returns: The position of the transaction.
    @discardableResult
    mutating func add(_ part: HistoricTransaction, at offset: Int) -> RecordPosition {
        let place = RecordPosition(zxid: part.zxid, offset: offset)
        times =
            min(times?.lowerBound ?? .max, part.time)...max(times?.upperBound ?? .min, part.time)
        func add(to list: inout [RecordPosition]) {
            if list.last != place { list.append(place) }
        }
        var changesSetOfRecords = false
        // A loop over the elements would copy each change.
        for index in part.changes.indices {
            let path = part.changes[index].path
            let changesParent = part.changes[index].kind.changesParent
            if let name = KeyRecordIndex.Name(path) {
                records.add(name, at: place)
                if changesParent { changesSetOfRecords = true }
                continue
            }
            add(to: &places[HistoryKey(path), default: []])
            if changesParent, let key = HistoryKey(siblingsOf: path) {
                add(to: &places[key, default: []])
            }
        }
        if changesSetOfRecords { add(to: &places[KeyRecordIndex.siblings, default: []]) }
        return place
    }

    /// Removes the last transaction, because a part of it is missing.
    mutating func removeLastTransaction(_ place: RecordPosition) {
        for key in Array(places.keys) where places[key]?.last == place {
            places[key]?.removeLast()
        }
        records.remove(place)
    }

    /// Calls `body` with the transactions of each key, in the order of the keys.
    func forEachSortedList(_ body: (HistoryKey, [RecordPosition]) -> Void) {
        var others = places.sorted { $0.key < $1.key }[...]
        records.forEachSortedList { record, places in
            while let other = others.first, other.key < record {
                body(other.key, other.value)
                others.removeFirst()
            }
            body(record, places)
        }
        for other in others { body(other.key, other.value) }
    }

    /// The positions of the transactions that concern a subject, in their order. A transaction with
    /// several matching keys is listed once for each key.
    func places(of subject: HistoryFilter) -> [KeyedPosition] {
        var found: [List]
        switch subject.scope {
        case .node, .attributes:
            var keys = [HistoryKey(subject.path)]
            if subject.scope == .attributes { keys.append(HistoryKey(childrenOf: subject.path)) }
            found = keys.map { ($0, places[$0] ?? []) }
            if KeyRecordIndex.Name(subject.path) != nil {
                found = records.lists(within: subject.path) + found
            }
        case .children, .childAttributes, .subtree:
            var walk = HistoryKey.Walk(subject)
            let lower = walk.lower
            found = places.compactMap { key, places in
                lower <= key && key < walk.upper && walk.advanceAndMatch(key) ? (key, places) : nil
            }
            if subject.scope == .subtree || subject.path == SystemPath.outcomes {
                found += records.lists(within: subject.path)
            }
        }
        return HistoryIndex.inOrder(found)
    }

    static func inOrder(_ lists: [List]) -> [KeyedPosition] {
        lists.flatMap { list in list.places.map { KeyedPosition(key: list.key, place: $0) } }
            .sorted { $0.place.offset < $1.place.offset }
    }
}

/// The index of the file that grows. One thread writes this index, and other threads read it.
///
/// The index may have transactions that are not in the file yet. These transactions are still in
/// memory.
final class GrowingIndex: Sendable {
    let content: Mutex<HistoryIndex>

    init(_ index: HistoryIndex = HistoryIndex()) {
        content = Mutex(index)
    }
}

/// Counts writes by path, so that a busy znode takes one row and hides no other write.
///
/// The sequential children of a folder share a row. If there are still too many rows, so do the
/// znodes of the widest folders.
package struct WriteSummary: Sendable {
    package struct Row: Equatable, Sendable {
        package var path: ZnodePath
        /// Whether the row counts the writes at or below `path` that no other row counts.
        package var isSubtree: Bool
        package var writes: Int
        /// The transaction of the newest write.
        package var zxid: Zxid
        /// The time of that transaction, in milliseconds since 1970.
        package var time: Int64

        package init(path: ZnodePath, isSubtree: Bool, writes: Int, zxid: Zxid, time: Int64) {
            self.path = path
            self.isSubtree = isSubtree
            self.writes = writes
            self.zxid = zxid
            self.time = time
        }

        /// The path, followed by `/*` for a subtree.
        package var label: String { "\(isSubtree ? path.appending("*".utf8) : path)" }

        fileprivate mutating func add(_ other: Row) {
            writes += other.writes
            if other.zxid > zxid {
                zxid = other.zxid
                time = other.time
            }
        }
    }

    private struct Key: Hashable {
        let path: ZnodePath
        let isSubtree: Bool
    }

    /// Rows that are shown as one.
    private struct Group {
        /// The sum of the rows, at their deepest common ancestor.
        let sum: Row
        /// The smaller groups into which it can be divided. Empty for a single row.
        let parts: [[Row]]

        init(_ rows: [Row]) {
            var sum = rows[0]
            for row in rows.dropFirst() {
                sum.add(row)
                sum.isSubtree = true
                while !row.path.isAtOrBelow(sum.path) { sum.path = sum.path.parent ?? .root }
            }
            self.sum = sum
            parts = rows.count == 1 ? [] : Self.divide(rows, below: sum.path)
        }

        /// In a wide folder, the children with few writes stay together at first. So its subfolders
        /// and its busy znodes get rows of their own, even if not all children do.
        private static func divide(_ rows: [Row], below folder: ZnodePath) -> [[Row]] {
            let isQuiet: (Row) -> Bool = {
                $0.path == folder || $0.path.parent == folder && !$0.isSubtree && $0.writes <= 2
            }
            let quiet = rows.filter(isQuiet)
            guard quiet.count > 10, quiet.count < rows.count else {
                return byChild(rows, of: folder)
            }
            return [quiet] + byChild(rows.filter { !isQuiet($0) }, of: folder)
        }

        private static func byChild(_ rows: [Row], of folder: ZnodePath) -> [[Row]] {
            let nameStart = folder.bytes.count + 1
            let parts = Dictionary(grouping: rows) { row in
                let end = row.path.bytes.dropFirst(nameStart).firstIndex(of: UInt8(ascii: "/"))
                return Key(
                    path: end.map { ZnodePath(bytes: Array(row.path.bytes[..<$0])) } ?? row.path,
                    isSubtree: row.path == folder && row.isSubtree)
            }
            return Array(parts.values)
        }
    }

    /// Bounds the memory. At this number of rows, they are reduced to a twentieth.
    private static let maxCountedRows: Int = 20_000

    private var counted: [Key: Row] = [:]

    package init() {}

    package mutating func record(_ path: ZnodePath, zxid: Zxid, time: Int64) {
        let queue = Self.looksSequential(path) ? path.parent : nil
        add(Row(path: queue ?? path, isSubtree: queue != nil, writes: 1, zxid: zxid, time: time))
        guard counted.count >= Self.maxCountedRows else { return }
        let reduced = rows(atMost: Self.maxCountedRows / 20)
        counted = [:]
        for row in reduced { add(row) }
    }

    /// The rows, sorted by path. Each recorded write counts in exactly one.
    package func rows(atMost limit: Int) -> [Row] {
        guard !counted.isEmpty else { return [] }
        var groups = [Group(Array(counted.values))]
        while let next = Self.narrowest(of: groups),
            groups.count - 1 + groups[next].parts.count <= limit
        {
            let parts = groups.remove(at: next).parts
            groups += parts.map(Group.init)
        }
        return groups.map(\.sum).sorted {
            ($0.path, $0.isSubtree ? 1 : 0) < ($1.path, $1.isSubtree ? 1 : 0)
        }
    }

    /// The index of the group that divides into the fewest parts; nil if none divides.
    private static func narrowest(of groups: [Group]) -> Int? {
        groups.indices.filter { !groups[$0].parts.isEmpty }.min {
            (groups[$0].parts.count, groups[$0].sum.path)
                < (groups[$1].parts.count, groups[$1].sum.path)
        }
    }

    private mutating func add(_ row: Row) {
        let key = Key(path: row.path, isSubtree: row.isSubtree)
        var sum = row
        if let earlier = counted[key] { sum.add(earlier) }
        counted[key] = sum
    }

    /// A sequence number has ten digits. The leading zero tells it from a date or a Unix time.
    private static func looksSequential(_ path: ZnodePath) -> Bool {
        let digits = path.bytes.suffix(10)
        return digits.count == 10 && digits.first == UInt8(ascii: "0")
            && digits.allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
    }
}

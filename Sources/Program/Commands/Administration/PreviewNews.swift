import JSON
import Jute

/// How a new preview differs from the one that a person has seen. It works on the dry runs of
/// documents, undos, imports and rollbacks.
struct PreviewNews {
    /// The members of a dry run that list changes.
    private static let lists: [StaticString] = ["results", "create", "change", "delete", "acl"]
    /// If this many children come or go in one folder, a program is probably making up names there.
    private static let manySiblings: Int = 3

    private let seen: JSONValue
    private let now: JSONValue
    /// The rows that only `now` has, and those that only `seen` has.
    private let added: [Row]
    private let removed: [Row]

    private struct Row: Hashable {
        let list: String
        let path: String
        let encoded: [UInt8]
        /// False for a row about an ACL or a folder's note, which is no reason to leave a folder out.
        let isOfValue: Bool

        init(_ row: JSONValue, in list: String) {
            self.list = list
            path = row["path"]?.string ?? ""
            encoded = row.encoded
            isOfValue = list != "acl" && row["onlyNote"] == nil
        }
    }

    init(seen: JSONValue, now: JSONValue) {
        self.seen = seen
        self.now = now
        let before = Self.rows(of: seen)
        let after = Self.rows(of: now)
        added = Array(after.subtracting(before))
        removed = Array(before.subtracting(after))
    }

    private static func rows(of preview: JSONValue) -> Set<Row> {
        Set(lists.flatMap { list in preview[all: list].map { Row($0, in: "\(list)") } })
    }

    /// Whether a list is cut, so that the rows do not show all that has changed.
    private var isCut: Bool { [seen, now].contains { $0["truncated"] == .bool(true) } }

    /// Whether the difference is still the one that the person has seen.
    var isEmpty: Bool { added.isEmpty && removed.isEmpty && !isCut }

    /// The znodes whose rows differ, for a terminal.
    var paths: [String] {
        Set((added + removed).map(\.path)).sorted().map { oneLine(Array($0.utf8)) }
    }

    /// Whether the new rows alone tell all that has changed.
    private var isOnlyAdded: Bool {
        !isCut && !added.isEmpty && Set(removed.map(\.path)).isSubset(of: added.map(\.path))
    }

    /// The line above `preview`.
    var heading: String { isOnlyAdded ? "This is new, and the rest is as before:" : "It is now:" }

    /// What the person must see: the new rows, or else the whole new preview.
    var preview: JSONValue {
        guard isOnlyAdded, case .object(let object) = now else { return now }
        let wanted = Set(added)
        let members = object.members.map { member -> JSONObject.Member in
            let name = String(decoding: member.key, as: UTF8.self)
            guard Self.lists.contains(where: { "\($0)" == name }), let rows = member.value.array
            else { return member }
            return .init(
                key: member.key, value: .array(rows.filter { wanted.contains(Row($0, in: name)) }))
        }
        return .object(JSONObject(members))
    }

    /// The paths that a rollback must leave out to get rid of the news: the changed znodes, or their
    /// folder if it is a queue or the like. `earlier` are the paths that are left out already.
    func pathsInUse(below top: ZnodePath, besides earlier: [ZnodePath]) -> [ZnodePath] {
        func path(_ text: String) -> ZnodePath { ZnodePath(bytes: Array(text.utf8)) }
        // A row can enter or leave a cut list without any change of its znode.
        let inBoth = Set(added.map(\.path)).intersection(removed.map(\.path))
        let changed = (added + removed).filter {
            $0.isOfValue && (!isCut || inBoth.contains($0.path))
        }
        let cameOrWent = Set(changed.filter { $0.list != "change" }.map { path($0.path) } + earlier)
        let siblings = Dictionary(grouping: cameOrWent, by: \.parent).mapValues(\.count)
        var paths = Set(
            changed.map { row -> ZnodePath in
                let znode = path(row.path)
                guard let folder = znode.parent, row.list != "change",
                    znode.endsInTenDigits
                        || folder != top && siblings[folder, default: 0] >= Self.manySiblings
                else { return znode }
                return folder
            })
        let busier = now[all: "inUse"].filter { isCut && !seen[all: "inUse"].contains($0) }
        paths.formUnion(busier.compactMap { $0["path"]?.string.map(path) })
        let below = paths.filter { $0 != top && $0.isAtOrBelow(top) }
        return below.filter { znode in
            !earlier.contains(where: znode.isAtOrBelow)
                && !sequence(first: znode, next: \.parent).dropFirst().contains(
                    where: below.contains)
        }.sorted()
    }
}

extension ZnodePath {
    fileprivate var endsInTenDigits: Bool {
        name.count >= 10 && name.suffix(10).allSatisfy { 0x30...0x39 ~= $0 }
    }
}

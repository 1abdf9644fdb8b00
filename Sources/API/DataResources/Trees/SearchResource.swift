package import APITypes
import Access
import Basics
import Edits
import JSON
import Jute
import Node
package import Pipeline
import Replica
import Routes
import ZnodeTree

/// `/v1/search` and `/v1/sizes`. Both show only what the client could learn by listing and reading.
package struct SearchResource: Sendable {
    let node: any NodeInterface
    let freshness: Freshness

    /// A page ends after this much work, even if it has no match. A znode counts as 64 and its name.
    private static let workOfPage: Int = 4 << 20

    package func search(_ call: Call) throws(Problem) -> Reply {
        let value = try call.query.text("value", isASCII: false)
        guard let text = try call.query.text("name", isASCII: false),
            text.utf8.count <= 256, value?.utf8.count ?? 0 <= 256
        else {
            throw Problem(
                .badParameter,
                "The parameter name must be a part of a name, or a pattern with *. To search only values, send name=*. Both name and value have at most 256 bytes."
            )
        }
        let (pattern, pathPattern) = (NamePattern(text), PathPattern(text))
        let wanted = value.map(ValuePattern.init)
        let isFirstPage = !call.query.contains("cursor")
        let limit = Int(try call.query.integer("limit", in: 1...10_000) ?? 1_000)
        let cursor =
            try call.query.text("cursor", isASCII: false).map { ZnodePath($0) } ?? call.path
        guard cursor.isValid, cursor.isAtOrBelow(call.path),
            !SystemPath.isHidden(cursor, from: call.path)
        else {
            throw Problem(.badParameter, "The cursor must be the next of another page.")
        }
        return try answerFromTraversal(call) { tree, top, json in
            var walk = SubtreeIterator(below: top, in: tree, call.credentials)
            walk.skip(through: cursor)
            var (found, work, last) = ([ZnodePath](), 0, ZnodeID?.none)
            var notes = KeyNotes(tree)
            var access = ReadAccess(call.credentials)
            var hiddenValues = 0
            func hasValue(_ znode: ZnodeID) -> Bool {
                guard let wanted else { return true }
                guard access.allows(tree.acl(of: znode)) else {
                    // The walk counts those with children.
                    if tree.stat(of: znode).numChildren == 0 { hiddenValues += 1 }
                    return false
                }
                work += Int(tree.stat(of: znode).dataLength)
                return tree.withData(of: znode) { $0.map(wanted.matches) ?? false }
                    && !SystemPath.isPrivate(tree.path(of: znode))
                    && DocumentNote(tree.data(of: znode) ?? [])?.data.isEmpty != false
            }
            if wanted != nil, isFirstPage, pattern.matches(tree.name(of: top)), hasValue(top) {
                found.append(call.path)
                last = top
            }
            while found.count < limit, work < Self.workOfPage {
                last = walk.next()?.znode
                guard let last else { break }
                let name = tree.name(of: last)
                work += 64 + name.count
                if !pattern.matches(name), pathPattern?.matches(last, in: tree) != true {
                    guard name.contains(EscapedName.percent),
                        EscapedName.key(of: name).map(pattern.matches) == true
                    else { continue }
                    let path = tree.path(of: last)
                    work += path.bytes.count
                    if notes.realName(of: path) == nil { continue }
                }
                guard hasValue(last) else { continue }
                found.append(tree.path(of: last))
                work += found[found.count - 1].bytes.count
            }
            json.member("paths", found)
            let keys = found.map { notes.realName(of: $0) }
            if keys.contains(where: { $0 != nil }) { json.member("keys", keys) }
            json.member("next", last.map { tree.path(of: $0) })
            json.member("hidden", walk.hidden + hiddenValues)
        }
    }

    package func measureSubtree(_ call: Call) throws(Problem) -> Reply {
        let limit = Int(try call.query.integer("limit", in: 0...1_000) ?? 20)
        return try answerFromTraversal(call) { tree, top, json in
            var walk = SubtreeIterator(below: top, in: tree, call.credentials)
            var ranking = ChildRanking<ZnodeID>(limit: limit)
            while let (znode, level) = walk.next() {
                if level == 1 { ranking.begin(znode) }
                ranking.countZnode(bytes: Int(tree.stat(of: znode).dataLength))
            }
            func write(_ child: ChildRanking<ZnodeID>.Subtree, to json: inout JSONWriter) {
                json.member("name", utf8: tree.name(of: child.top))
                json.member("znodes", child.znodes)
                json.member("bytes", child.bytes)
            }
            json.member("znodes", ranking.znodes + 1)
            json.member("bytes", ranking.bytes + Int(tree.stat(of: top).dataLength))
            json.member("hidden", walk.hidden)
            let main = ranking.main
            json.objects("children", elements: main) { write($1, to: &$0) }
            guard ranking.children > limit else { return }
            json.member("otherChildren", ranking.children - main.count)
            json.member("otherZnodes", main.reduce(ranking.znodes) { $0 - $1.znodes })
            json.member("otherBytes", main.reduce(ranking.bytes) { $0 - $1.bytes })
        }
    }

    private func answerFromTraversal(
        _ call: Call, _ members: @escaping @Sendable (DataTree, ZnodeID, inout JSONWriter) -> Void
    ) throws(Problem) -> Reply {
        try freshness.whenFresh(call, isShort: { true }) {
            .queue(.walking) { () throws(Problem) in
                if call.client.hasLeft { throw Problem(.abandoned) }
                let tree = node.served.view()
                guard let top = tree.find(call.path) else {
                    throw Problem(.noNode, path: call.path, zxid: tree.lastApplied)
                }
                try call.credentials.check(.read, on: call.path, tree.acl(of: top))
                let response = call.json(zxid: tree.lastApplied) { json in
                    json.member("path", call.path)
                    members(tree, top, &json)
                }
                return .now(response)
            }
        }
    }
}

/// Visits parents before their children, and siblings in order. It does not enter a znode that the
/// client may not read.
private struct SubtreeIterator {
    /// An open znode, the next few of its children in reverse order, and the name after which more begin.
    private typealias Level = (znode: ZnodeID, waiting: [ZnodeID], after: [UInt8]?)

    private let tree: DataTree
    private var access: ReadAccess
    private var open: [Level]
    /// How many znodes with children were not entered.
    private(set) var hidden: Int = 0

    init(below top: ZnodeID, in tree: DataTree, _ credentials: Credentials) {
        self.tree = tree
        access = ReadAccess(credentials)
        open = [(top, [], nil)]
    }

    /// Goes on after a path below the top, which need not exist any more.
    mutating func skip(through cursor: ZnodePath) {
        var path = tree.path(of: open[0].znode)
        for name in cursor.bytes.dropFirst(path.bytes.count).split(separator: UInt8(ascii: "/")) {
            open[open.count - 1].after = Array(name)
            path = path.appending(name)
            guard let znode = tree.find(path), access.allows(tree.acl(of: znode)) else { return }
            open.append((znode, [], nil))
        }
    }

    mutating func next() -> (znode: ZnodeID, level: Int)? {
        while let last = open.indices.last {
            if open[last].waiting.isEmpty { refill(last) }
            guard let znode = open[last].waiting.popLast() else {
                open.removeLast()
                continue
            }
            if tree.stat(of: znode).numChildren > 0 {
                if access.allows(tree.acl(of: znode)) {
                    open.append((znode, [], nil))
                } else {
                    hidden += 1
                }
            }
            return (znode, last + 1)
        }
        return nil
    }

    private mutating func refill(_ level: Int) {
        var found: [ZnodeID] = []
        tree.forEachNonSystemChild(of: open[level].znode, after: open[level].after) { child in
            found.append(child)
            return found.count < 256
        }
        open[level] = (open[level].znode, found.reversed(), found.last.map { tree.name(of: $0) })
    }
}

/// A part of a value. The case of ASCII letters does not matter.
///
/// This is the search of Knuth, Morris and Pratt, so no pattern makes it slower than linear.
private struct ValuePattern: Sendable {
    private let text: [UInt8]
    /// For each length of a match, the next shorter match that ends in the same place.
    private var shorter: [Int] = [0, 0]

    init(_ value: String) {
        text = value.utf8.map(lowercased)
        for byte in text.dropFirst() {
            shorter.append(extend(shorter[shorter.count - 1], by: byte))
        }
    }

    private func extend(_ length: Int, by byte: UInt8) -> Int {
        var length = length
        while length > 0, text[length] != byte { length = shorter[length] }
        return text[length] == byte ? length + 1 : 0
    }

    func matches(_ value: UnsafeRawBufferPointer) -> Bool {
        var length = 0
        for byte in value {
            if length == text.count { break }
            length = extend(length, by: lowercased(byte))
        }
        return length == text.count
    }
}

/// The last names of a path, such as `db/host`. Without `*`, the text may begin and end within a name.
private struct PathPattern: Sendable {
    private let lastFirst: [NamePattern]

    /// Nil for a text without a slash.
    init?(_ text: String) {
        guard text.contains("/") else { return nil }
        var names = (text.contains("*") ? text : "*\(text)*").split(
            separator: "/", omittingEmptySubsequences: false)
        for end in [0, names.count - 1] where names[end].isEmpty { names[end] = "*" }
        lastFirst = names.reversed().map { NamePattern(whole: $0) }
    }

    func matches(_ znode: ZnodeID, in tree: DataTree) -> Bool {
        var levels = sequence(first: znode, next: tree.parent)
        return lastFirst.allSatisfy { pattern in
            levels.next().map { pattern.matches(tree.name(of: $0)) } == true
        }
    }
}

/// A part of a name, or a whole name in which `*` stands for anything. The case of ASCII letters does
/// not matter.
private struct NamePattern: Sendable {
    private let parts: [ArraySlice<UInt8>]

    init(_ text: String) { self.init(whole: text.utf8.contains(0x2A) ? text[...] : "*\(text)*") }

    init(whole text: Substring) {
        parts = text.utf8.map(lowercased).split(
            separator: UInt8(ascii: "*"), omittingEmptySubsequences: false)
    }

    func matches(_ name: [UInt8]) -> Bool {
        var rest = name.map(lowercased)[...]
        guard let first = parts.first, let last = parts.last, rest.starts(with: first) else {
            return false
        }
        rest.removeFirst(first.count)
        if parts.count == 1 { return rest.isEmpty }
        for part in parts.dropFirst().dropLast() where !part.isEmpty {
            guard let place = rest.indices.first(where: { rest[$0...].starts(with: part) }) else {
                return false
            }
            rest = rest[(place + part.count)...]
        }
        return rest.suffix(last.count) == last
    }
}

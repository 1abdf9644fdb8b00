package import APITypes
import Access
import HTTPServer
import JSON
import Jute
import Node
package import Pipeline
import Replica
import Routes
import ZnodeTree

/// `/v1/children`.
package struct ChildrenResource: Sendable {
    let node: any NodeInterface
    let freshness: Freshness
    let past: PastReads

    /// `GET /v1/children/{path}`.
    package func readChildren(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        let request = try ChildrenRequest(call.query, hidesProtected: call.credentials.isAnonymous)
        let condition = try ReadCondition(headers: call.headers, ensemble: call.ensemble)
        if let point = try call.query.zxidOrTime("at", now: node.wallClock) {
            return try past.readChildren(
                of: path, at: point, request: request, condition: condition, for: call)
        }
        var interests = [Interest(path)]
        if request.includesAnything { interests.append(Interest(path, scope: .children)) }
        return try freshness.readOrWait(
            call, kind: "children", interests: interests, after: request.cursor?.zxid,
            knowsAbsence: condition.knowsAbsence
        ) {
            !request.includesData && !node.hasManyChildren(path)
        } attempt: { trigger throws(Problem) in
            trigger.resultIfModified(
                try self.childrenResponse(
                    of: path, request: request, condition: condition, for: call))
        }
    }

    private func childrenResponse(
        of path: ZnodePath, request: ChildrenRequest, condition: ReadCondition, for call: Call
    ) throws(Problem) -> HTTPResponse {
        let tree = node.served.view()
        let zxid = tree.lastApplied
        guard let parent = tree.find(path) else {
            throw Problem(.noNode, path: path, zxid: zxid, etag: .missing)
        }
        try call.credentials.check(.read, on: path, tree.acl(of: parent))
        let state = ZnodeState(parent, in: tree)
        var access = ReadAccess(call.credentials)
        let versions = request.includesAnything ? request.versionSum(below: parent, in: tree) : nil
        var hasMore = false
        let response = try Self.childrenResponse(
            of: path, state: state, versions: versions, request: request, condition: condition,
            for: call, zxid: zxid
        ) {
            json in
            hasMore = request.write(
                childrenOf: parent, path, in: tree, mayRead: { access.allows($0) }, to: &json)
        }
        try request.requireWhole(path, hasMore: hasMore)
        return response
    }

    /// The answer with a page of children, which `page` writes. `state` is the state of the parent.
    /// A page with more than names has an entity tag only if `versions` is known. Without a tag, the
    /// conditions are not checked.
    static func childrenResponse(
        of path: ZnodePath, state: ZnodeState, versions: UInt64?, request: ChildrenRequest,
        condition: ReadCondition, for call: Call, zxid: Zxid, page: (inout JSONWriter) -> Void
    ) throws(Problem) -> HTTPResponse {
        let tag =
            (request.includesAnything
            ? versions.map(state.childrenTag.including) : state.childrenTag)?.named(call.ensemble)
        if let tag,
            let known = try call.notModifiedResponse(
                path, state: state, tag: tag, condition: condition, zxid: zxid)
        {
            return known
        }
        let size = 512 + 24 * min(request.limit, Int(state.stat.numChildren))
        return call.json(zxid: zxid, tag: tag, reserving: size, page)
    }

}

/// The query of a request for a list of children.
struct ChildrenRequest: Sendable {
    var limit: Int = Document.maxZnodes
    /// Whether the client has asked for pages. Otherwise the list is whole, or refused.
    private(set) var isPaged: Bool = false
    var cursor: ChildrenCursor?
    /// Only names that begin with these bytes are listed.
    var prefix: [UInt8] = []
    var includesStat = false
    var includesData = false
    private var hidesProtected: Bool = false

    private static let maxPageSize: Int64 = 10_000
    /// A page ends early when it has this many bytes.
    private static let targetPageBytes = 4 << 20
    /// The longest name that can be the last one on a page. The cursor of the next page contains
    /// this name, and must fit into a URL.
    private static let maxCursorNameBytes = 4 << 10
    /// At this size, a page ends after any name, so that it cannot fill the memory.
    static let maxPageBytes = 4 * targetPageBytes

    /// Whether a page ends early, given its size and the length of its last name.
    func isFull(bytes: Int, lastName: Int) -> Bool {
        bytes >= (lastName <= Self.maxCursorNameBytes ? pageBytes : Self.maxPageBytes)
    }

    private var pageBytes: Int { isPaged ? Self.targetPageBytes : Document.maxBytes }

    /// Refuses the first part of a list, unless the client has asked for pages.
    func requireWhole(_ path: ZnodePath, hasMore: Bool) throws(Problem) {
        guard hasMore, !isPaged else { return }
        throw Problem(
            .tooLarge,
            """
            This list has more than 20,000 children or 16 MiB. Read it in pages from /v1/children, \
            with limit and then cursor.
            """, path: path)
    }

    /// Asks for all names.
    init() {}

    init(_ query: Query, hidesProtected: Bool = false) throws(Problem) {
        self.hidesProtected = hidesProtected
        if let stated = try query.integer("limit", in: 1...ChildrenRequest.maxPageSize) {
            (limit, isPaged) = (Int(stated), true)
        }
        if let text = try query.text("cursor") { cursor = try ChildrenCursor(parsing: text) }
        prefix = Array(try query.text("prefix", isASCII: false)?.utf8 ?? "".utf8)
        for part in (try query.text("include") ?? "").split(separator: ",") {
            switch part {
            case "stat": includesStat = true
            case "data": includesData = true
            default: throw Problem(.badParameter, "The parameter include can list stat and data.")
            }
        }
    }

    /// The page begins with the first name after this one; nil for the first name of all.
    var start: [UInt8]? {
        guard let last = prefix.last, last > 0 else { return cursor?.name }
        // No name contains the byte 0xFF. So no name is between this one and the prefix.
        let beforePrefix = prefix.dropLast() + [last - 1, 0xFF]
        return cursor.flatMap { $0.name.precede(prefix) ? nil : $0.name } ?? Array(beforePrefix)
    }

    var includesAnything: Bool { includesStat || includesData }

    /// A number that changes with the included data or stats of the children on the page.
    ///
    /// It is a sum of numbers that only grow, so no write can hide another one, as it could with a
    /// simple hash. The rest of the tag changes if a child is created or deleted.
    func versionSum(below parent: ZnodeID, in tree: DataTree) -> UInt64 {
        var sum: UInt64 = 0
        func add(_ number: Int64) { sum &+= UInt64(bitPattern: number) }
        var count = 0
        tree.forEachChild(of: parent, after: start) { child in
            guard tree.withName(of: child, { $0.starts(with: prefix) }) else { return false }
            let stat = tree.stat(of: child)
            add(Int64(stat.aversion))
            if hidesProtected, tree.acl(of: child).protects { return true }
            add(stat.mzxid.rawValue)
            if includesStat { add(stat.pzxid.rawValue) }
            count += 1
            return count < limit || !mayEndPage(child, in: tree)
        }
        return sum
    }

    /// Whether a cursor can contain the name of this child.
    private func mayEndPage(_ child: ZnodeID, in tree: DataTree) -> Bool {
        tree.withName(of: child, \.count) <= Self.maxCursorNameBytes
    }

    /// A page ends early when it has this many bytes of data. Nil for a page without data.
    var dataLimit: Int? { includesData ? pageBytes : nil }

    /// Writes a page of children as members of a JSON object.
    ///
    /// - Parameters:
    ///   - parent: The parent in `tree`.
    ///   - path: The path of the parent.
    ///   - tree: A copy of the served tree. With a copy, a long list does not keep the served tree
    ///     locked.
    ///   - mayRead: Whether the client is allowed to read a znode with this ACL.
    ///   - json: The writer. The caller begins and ends the JSON object.
    /// - Returns: Whether there are more children.
    func write(
        childrenOf parent: ZnodeID, _ path: ZnodePath, in tree: DataTree,
        mayRead: ([ACL]) -> Bool, to json: inout JSONWriter
    ) -> Bool {
        json.member("path", path)
        let start = json.bytes.count
        var count = 0
        var last: ZnodeID?
        var next: ChildrenCursor?
        json.array("children") { json in
            tree.forEachChild(of: parent, after: self.start) { child in
                guard tree.withName(of: child, { $0.starts(with: prefix) }) else { return false }
                if hidesProtected, tree.acl(of: child).protects { return true }
                let size = json.bytes.count - start
                if count >= limit || size >= pageBytes, let last,
                    mayEndPage(last, in: tree) || size >= Self.maxPageBytes
                {
                    next = ChildrenCursor(zxid: tree.lastApplied, name: tree.name(of: last))
                    return false
                }
                if includesAnything {
                    let child = listedChild(child, of: path, in: tree, mayRead: mayRead)
                    json.object { write(child, to: &$0) }
                } else {
                    tree.withName(of: child) {
                        json.string(utf8: $0.assumingMemoryBound(to: UInt8.self))
                    }
                }
                count += 1
                last = child
                return true
            }
        }
        json.member("next", utf8: next?.text)
        json.member("stat", ZnodeState(parent, in: tree))
        return next != nil
    }

    /// Writes a page of children from an earlier state.
    ///
    /// - Parameters:
    ///   - page: The names on the page.
    ///   - children: The children on the page, if the client wants more than names.
    ///   - path: The path of the parent.
    ///   - state: The parent in the earlier state.
    ///   - zxid: The last transaction of the earlier state.
    ///   - json: The writer. The caller begins and ends the JSON object.
    func write(
        _ page: ChildrenNames, children: [ListedChild], of path: ZnodePath,
        state: ZnodeState, zxid: Zxid, to json: inout JSONWriter
    ) {
        json.member("path", path)
        json.array("children") { json in
            if includesAnything {
                for child in children { json.object { write(child, to: &$0) } }
            } else {
                for name in page.names { json.string(utf8: name) }
            }
        }
        let last = page.hasMore ? page.names.last : nil
        json.member("next", utf8: last.map { ChildrenCursor(zxid: zxid, name: $0).text })
        json.member("stat", state)
    }

    private func listedChild(
        _ child: ZnodeID, of parent: ZnodePath, in tree: DataTree, mayRead: ([ACL]) -> Bool
    ) -> ListedChild {
        let (name, acl) = (tree.name(of: child), tree.acl(of: child))
        let isReadable =
            includesData && mayRead(acl)
            && !SystemPath.isPrivate(parent.appending(name))
        return ListedChild(
            name: name, state: ZnodeState(child, in: tree),
            data: isReadable ? tree.data(of: child) ?? [] : nil, isProtected: acl.protects)
    }

    private func write(_ child: ListedChild, to json: inout JSONWriter) {
        json.member("name", utf8: child.name)
        if includesStat {
            json.member("stat", child.state)
        }
        if child.isProtected { json.member("protected", true) }
        if includesData {
            if let data = child.data {
                json.data(data)
            } else {
                json.member("code", ProblemCode.forbidden.name)
            }
        }
    }
}

/// A child in a list that shows more than names.
struct ListedChild: Sendable {
    var name: [UInt8]
    var state: ZnodeState
    /// Nil if the client is not allowed to read the data.
    var data: [UInt8]?
    var isProtected: Bool
}

import APITypes
import Access
import History
import Jute
import Pipeline
import Routes
import ZnodeTree

extension PastReads {
    /// `GET` and `HEAD /v1/znodes/{path}?at=`.
    func readZnode(
        _ path: ZnodePath, at point: HistoryPoint, form: Representation, condition: ReadCondition,
        for call: Call
    ) throws(Problem) -> Reply {
        try readPast(path, scope: .node, at: point, call) { reader, moment throws(HistoryGone) in
            // Values can be large. So copy the znode's value only here, and not while the request
            // is still in the queue.
            try PastAndPresent(path: path, reader: reader, moment: moment)
        } answer: { found throws(Problem) in
            let znode = try self.requireReadable(found, path: path, for: call)
            return .now(
                try ZnodeReads.makeResponse(
                    znode, path: path, form: form, condition: condition, for: call, zxid: found.zxid
                ))
        }
    }

    /// Checks that the client is allowed to read the znode. The znode's ACL at the earlier moment
    /// must allow this. So must the present ACL at its path, and the last ACL of a deleted znode.
    private func requireReadable(
        _ found: PastAndPresent, path: ZnodePath, for call: Call
    ) throws(Problem) -> PastZnode {
        let acls = [found.present?.attributes.acl, found.past?.attributes.acl, found.lastACL]
        for acl in acls.compactMap(\.self) {
            try call.credentials.check(.read, on: path, acl)
        }
        guard let past = found.past else { throw Problem(.noNode, path: path, zxid: found.zxid) }
        return past
    }

    /// `GET /v1/children/{path}?at=`.
    func readChildren(
        of path: ZnodePath, at point: HistoryPoint, request: ChildrenRequest,
        condition: ReadCondition, for call: Call
    ) throws(Problem) -> Reply {
        try readPast(path, scope: .children, at: point, call) {
            reader, moment throws(HistoryGone) in
            var found = PastChildren(
                parent: try PastAndPresent(
                    path: path, reader: reader, moment: moment, withData: false))
            guard found.parent.past != nil else { return found }
            found.page = try ChildrenNames(
                below: path, request: request, reader: reader, moment: moment)
            guard request.includesAnything else { return found }
            let closed = [ACL([], .anyone)]
            let children = try reader.children(
                found.page.names, of: path, at: moment.zxid, now: moment.present,
                through: moment.now, dataLimit: request.dataLimit
            ) { call.credentials.mayRead($0) ? ACL.open : closed }
            if children.count < found.page.names.count { found.page.hasMore = true }
            found.page.names = children.map(\.name)
            let znodes = children.map { Incarnation(path.appending($0.name), $0.znode.attributes) }
            let deleted =
                request.includesData ? znodes.filter { !$0.exists(in: moment.present) } : []
            let lastACLs = try reader.lastACLs(of: Set(deleted), after: moment.zxid)
            var access = ReadAccess(call.credentials)
            found.children = zip(children, znodes).map { child, znode in
                let isReadable = access.allowsPast(
                    of: znode.path, then: child.znode.attributes.acl,
                    now: moment.present.acl(of: znode.path), last: lastACLs[znode])
                return ListedChild(
                    name: child.name, state: ZnodeState(child.znode.attributes),
                    data: isReadable ? child.znode.data ?? [] : nil)
            }
            return found
        } answer: { found throws(Problem) in
            let parent = try self.requireReadable(found.parent, path: path, for: call)
            try request.requireWhole(path, hasMore: found.page.hasMore)
            let zxid = found.parent.zxid
            let state = ZnodeState(parent.attributes)
            return .now(
                try ChildrenResource.childrenResponse(
                    of: path, state: state, versions: nil, request: request, condition: condition,
                    for: call, zxid: zxid
                ) {
                    request.write(
                        found.page, children: found.children, of: path, state: state, zxid: zxid,
                        to: &$0)
                })
        }
    }
}

/// A znode at an earlier moment and now. `past` is nil if the znode did not exist at that moment.
/// `present` is nil if it does not exist now.
private struct PastAndPresent: Sendable {
    var zxid: Zxid
    var past: PastZnode?
    var present: PastZnode?
    /// That of `past` when it was deleted.
    var lastACL: [ACL]?

    init(
        path: ZnodePath, reader: HistoryReader, moment: PastReads.PastMoment,
        withData: Bool = true
    ) throws(HistoryGone) {
        zxid = moment.zxid
        present = PastZnode(path, in: moment.present)
        past = try reader.znode(
            path, at: zxid, current: present, now: moment.now, withData: withData)
        if let znode = past.map({ Incarnation(path, $0.attributes) }),
            !znode.exists(in: moment.present)
        {
            lastACL = try reader.lastACLs(of: [znode], after: zxid)[znode]
        }
    }
}

private struct PastChildren: Sendable {
    var parent: PastAndPresent
    var page = ChildrenNames()
    /// The children on the page, if the client wants more than their names.
    var children: [ListedChild] = []
}

/// A page of the names of a znode's children at an earlier moment, in the order of their bytes.
struct ChildrenNames: Sendable {
    var names: [[UInt8]] = []
    var hasMore = false
}

extension ChildrenNames {
    /// Reads a page. Keeps at most a few pages in memory, because all names together may be larger
    /// than the tree.
    ///
    /// - Throws: An error if the history does not reach back to `moment`.
    init(
        below path: ZnodePath, request: ChildrenRequest, reader: HistoryReader,
        moment: PastReads.PastMoment
    ) throws(HistoryGone) {
        self.init()
        var bytes = 0
        // One more name than the page has shows that there is another page.
        try reader.forEachChildName(
            of: path, in: NameRange(prefix: request.prefix, after: request.cursor?.name),
            count: request.limit + 1, at: moment.zxid, now: moment.present, through: moment.now
        ) { name in
            names.append(name)
            bytes += name.count
            if names.count > 2 * request.limit || bytes > 2 * ChildrenRequest.maxPageBytes {
                bytes = trim(to: request)
            }
        }
        trim(to: request)
    }

    /// Sorts the names, and removes those that do not fit on the page. Further names can only make
    /// the page end at an earlier name, so a removed name is never needed again.
    ///
    /// - Returns: The size of the remaining names.
    @discardableResult
    private mutating func trim(to request: ChildrenRequest) -> Int {
        names.sort { $0.precede($1) }
        var (count, bytes) = (0, 0)
        while count < names.count, !isFull(names[..<count], bytes: bytes, request) {
            bytes += names[count].count
            count += 1
        }
        if count < names.count { hasMore = true }
        names.removeSubrange(count...)
        return bytes
    }

    private func isFull(_ page: ArraySlice<[UInt8]>, bytes: Int, _ request: ChildrenRequest) -> Bool
    {
        page.count == request.limit
            || request.isFull(bytes: bytes, lastName: page.last?.count ?? 0)
    }
}

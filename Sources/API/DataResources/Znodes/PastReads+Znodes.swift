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
            try GuardedZnode(path: path, reader: reader, moment: moment)
        } answer: { found throws(Problem) in
            let znode = try self.requireReadable(found, path: path, for: call)
            return .now(
                try ZnodeReads.makeResponse(
                    znode, path: path, form: form, condition: condition, for: call, zxid: found.zxid
                ))
        }
    }

    /// Checks that the client is allowed to read the znode; see `PastACLs`.
    private func requireReadable(
        _ found: GuardedZnode, path: ZnodePath, for call: Call
    ) throws(Problem) -> PastZnode {
        // A private znode is refused also if its ACL is open.
        for acl in [ACL.open] + found.acls.all { try call.credentials.check(.read, on: path, acl) }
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
                parent: try GuardedZnode(
                    path: path, reader: reader, moment: moment, withData: false))
            guard found.parent.past != nil else { return found }
            found.page = try ChildrenNames(
                below: path, request: request, reader: reader, moment: moment)
            guard request.includesAnything else { return found }
            // These stand for the protecting ACLs that allow and refuse the read.
            let (allowing, refusing) = ([ACL(.write, .anyone)], [ACL([], .anyone)])
            let children = try reader.children(
                found.page.names, of: path, at: moment.zxid, now: moment.present,
                through: moment.now, dataLimit: request.dataLimit
            ) { !$0.protects ? ACL.open : call.credentials.mayRead($0) ? allowing : refusing }
            if children.count < found.page.names.count { found.page.hasMore = true }
            found.page.names = children.map(\.name)
            let paths = children.map { path.appending($0.name) }
            let changed = zip(children, paths).filter {
                request.includesData && !moment.present.hasKeptACL(of: $0.znode.attributes, at: $1)
            }
            let later = try reader.givenACLs(
                of: Set(changed.map(\.1)), after: moment.zxid, present: moment.present)
            var access = ReadAccess(call.credentials)
            found.children = zip(children, paths).map { child, path in
                var then = child.znode.attributes
                let wasProtected = then.acl.protects
                if then.acl == allowing { then.acl = ACL.open }
                let acls = PastACLs(
                    of: path, then: then,
                    later: later.of(path, from: moment.zxid.next), present: moment.present)
                return ListedChild(
                    name: child.name, state: ZnodeState(child.znode.attributes),
                    data: access.allowsPast(of: path, by: acls) ? child.znode.data ?? [] : nil,
                    isProtected: wasProtected || acls.protect)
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

/// A znode at an earlier moment, and the ACLs that guard it. `past` is nil if the znode did not exist at
/// that moment.
private struct GuardedZnode: Sendable {
    var zxid: Zxid
    var past: PastZnode?
    var acls: PastACLs

    init(
        path: ZnodePath, reader: HistoryReader, moment: PastReads.PastMoment,
        withData: Bool = true
    ) throws(HistoryGone) {
        zxid = moment.zxid
        let present = PastZnode(path, in: moment.present)
        past = try reader.znode(
            path, at: zxid, current: present, now: moment.now, withData: withData)
        let isKnown = past.map { moment.present.hasKeptACL(of: $0.attributes, at: path) } ?? true
        let later = try reader.givenACLs(
            of: isKnown ? [] : [path], after: zxid, present: moment.present)
        acls = PastACLs(
            of: path, then: past?.attributes,
            later: later.of(path, from: zxid.next),
            present: moment.present)
    }
}

private struct PastChildren: Sendable {
    var parent: GuardedZnode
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

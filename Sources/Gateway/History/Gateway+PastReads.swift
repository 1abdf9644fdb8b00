import HTTPServer
import Jute
import Storage
import ZnodeTree

extension Gateway {
    /// Checks a request for an earlier state, and answers it with `lookBack`.
    ///
    /// - Throws: `bad-parameter` for parameters and paths that cannot be combined with `at`.
    func readPast<Answer: Sendable>(
        _ path: ZnodePath, at point: Point, _ call: Call,
        past: @escaping @Sendable (HistoryReader, PastMoment) throws(HistoryGone) -> Answer,
        answer: @escaping @Sendable (Answer) throws(Problem) -> HTTPResponse?
    ) throws(Problem) -> HTTPResponse? {
        guard call.wait == nil, !call.query.contains("until") else {
            throw Problem(.badParameter, "at cannot be combined with wait or until.")
        }
        guard !path.isAtOrBelow(SystemPath.zookeeper) else {
            throw Problem(
                .badParameter,
                "at does not work below /zookeeper, which servers change without transactions.",
                path: path)
        }
        return try whenFresh(call, isShort: { true }) {
            self.lookBack(to: point, call, past: past, answer: answer)
            return nil
        }
    }

    /// `GET` and `HEAD /v1/znodes/{path}?at=`.
    func readZnode(
        _ path: ZnodePath, at point: Point, _ form: Representation, _ condition: ReadCondition,
        _ call: Call
    ) throws(Problem) -> HTTPResponse? {
        try readPast(path, at: point, call) { reader, moment throws(HistoryGone) in
            // Values can be large. So copy the znode's value only here, and not while the request
            // is still in the queue.
            try PastAndPresent(path, reader, moment)
        } answer: { found throws(Problem) in
            let znode = try self.readable(found, path, call)
            return try self.represent(znode, path, form, condition, call, zxid: found.zxid)
        }
    }

    /// Checks that the client is allowed to read the znode. The znode's ACL at the earlier moment
    /// must allow this. If the znode still exists, its present ACL must allow this too.
    private func readable(
        _ found: PastAndPresent, _ path: ZnodePath, _ call: Call
    ) throws(Problem) -> PastZnode {
        for znode in [found.present, found.past].compactMap(\.self) {
            try check(.read, on: path, znode.attributes.acl, call.credentials)
        }
        guard let past = found.past else { throw Problem(.noNode, path: path, zxid: found.zxid) }
        return past
    }

    /// `GET /v1/children/{path}?at=`.
    func readChildren(
        of path: ZnodePath, at point: Point, _ request: ChildrenRequest,
        _ condition: ReadCondition, _ call: Call
    ) throws(Problem) -> HTTPResponse? {
        try readPast(path, at: point, call) { reader, moment throws(HistoryGone) in
            var found = PastChildren(parent: try PastAndPresent(path, reader, moment))
            guard found.parent.past != nil else { return found }
            let changed = try reader.changedChildren(
                of: path, at: moment.zxid, now: moment.now)
            found.page = .read(
                path, in: moment.present, changed, after: request.start, limit: request.limit)
            if let end = found.page.names.firstIndex(where: { !$0.starts(with: request.prefix) }) {
                found.page = ChildrenNames(names: Array(found.page.names[..<end]))
            }
            guard request.includesAnything else { return found }
            let closed = [ACL([], .anyone)]
            let children = try reader.children(
                found.page.names, of: path, at: moment.zxid, now: moment.present,
                through: moment.now, dataLimit: request.dataLimit
            ) { self.mayRead($0, call) ? ACL.open : closed }
            if children.count < found.page.names.count { found.page.hasMore = true }
            found.page.names = children.map(\.name)
            found.children = children.map { name, past in
                let path = path.appending(name)
                return self.listed(name, past, moment.present.acl(of: path), path, call)
            }
            return found
        } answer: { found throws(Problem) in
            let parent = try self.readable(found.parent, path, call)
            let zxid = found.parent.zxid
            let state = ZnodeState(parent.attributes)
            return try self.children(of: path, state, nil, request, condition, call, zxid: zxid) {
                request.write(found.page, found.children, of: path, state, zxid: zxid, to: &$0)
            }
        }
    }

    /// The state of a child znode at the earlier moment. Its data are included only if its ACL at
    /// that moment lets the client read them. If the child still exists, its present ACL must allow
    /// this too.
    private func listed(
        _ name: [UInt8], _ past: PastZnode, _ presentACL: [ACL]?, _ path: ZnodePath, _ call: Call
    ) -> ListedChild {
        let attributes = past.attributes
        let isReadable =
            mayRead(attributes.acl, call) && presentACL.map { mayRead($0, call) } ?? true
            && path != SystemPath.secret
        return ListedChild(
            name: name, state: ZnodeState(attributes), data: isReadable ? past.data ?? [] : nil)
    }
}

/// A znode at an earlier moment and now. `past` is nil if the znode did not exist at that moment.
/// `present` is nil if it does not exist now.
private struct PastAndPresent: Sendable {
    var zxid: Zxid
    var past: PastZnode?
    var present: PastZnode?

    init(
        _ path: ZnodePath, _ reader: HistoryReader, _ moment: Gateway.PastMoment
    ) throws(HistoryGone) {
        zxid = moment.zxid
        present = PastZnode(path, in: moment.present)
        past = try reader.znode(path, at: zxid, current: present, now: moment.now)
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

    /// Makes a page from the present children, and from the children that were created or deleted
    /// after the earlier moment.
    ///
    /// - Parameters:
    ///   - path: The path of the parent.
    ///   - tree: The present state.
    ///   - changed: The children that were created or deleted after the earlier moment, sorted by
    ///     name. `existed` says whether the child existed at that moment.
    ///   - last: The last name of the previous page; nil for the first page.
    ///   - limit: The largest number of names.
    /// - Returns: The page.
    static func read(
        _ path: ZnodePath, in tree: DataTree, _ changed: [(name: [UInt8], existed: Bool)],
        after last: [UInt8]?, limit: Int
    ) -> ChildrenNames {
        let changedNames = Set(changed.map(\.name))
        // Read one name more than the limit, to find out whether there is another page.
        var names =
            changed
            .filter { $0.existed && last?.precede($0.name) != false }
            .prefix(limit + 1).map(\.name)
        if let parent = tree.find(path) {
            var (unchanged, bytes) = (0, 0)
            tree.forEachChild(of: parent, after: last) { child in
                let name = tree.name(of: child)
                if changedNames.contains(name) { return true }
                names.append(name)
                unchanged += 1
                defer { bytes += name.count }
                return unchanged <= limit && bytes < ChildrenRequest.mostPageBytes
            }
        }
        names.sort { $0.precede($1) }
        var (page, bytes) = (ChildrenNames(), 0)
        for name in names {
            page.hasMore =
                page.names.count == limit
                || ChildrenRequest.isFull(bytes: bytes, lastName: page.names.last?.count ?? 0)
            if page.hasMore { break }
            page.names.append(name)
            bytes += name.count
        }
        return page
    }
}

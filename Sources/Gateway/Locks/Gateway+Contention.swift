import HTTPServer
import JSON
import Jute
import Node
import Replica
import ZnodeTree

// Locks and elections. Both work the same way: the clients are in a queue, and the first one holds
// the lock or leads. Each client has an entry in the queue, which is an ephemeral znode.

extension Gateway {
    /// `POST /v1/locks/{path}` and `POST /v1/elections/{path}`: joins the queue.
    func contend(_ kind: ContentionKind, _ call: Call) throws(Problem) -> HTTPResponse? {
        let path = call.path
        try ZnodeBody.checkEncoding(call.headers)
        guard let session = call.session else {
            throw Problem(.badSession, "A lock or election needs Aviary-Session.")
        }
        guard !path.isRoot else {
            throw Problem(.badPath, "The root cannot be a lock or an election.")
        }
        try SystemPath.checkWritable(path)
        // The answer shows whether the lock is held and how many clients wait. So the client needs
        // read permission.
        if let acl = node.served.read({ $0.acl(of: path) }) {
            try check(.read, on: path, acl, call.credentials)
        }
        let request = try ContentionRequest(call.request.body, kind)
        try Entry.checkValue(request.data, path)
        let entry = Entry(
            kind: kind, path: path, session: session, request: request, call: call, gateway: self)
        return try answer(call, aside: isCrowded(path), entry.begin)
    }

    /// `DELETE /v1/locks/{path}/{token}` and `DELETE /v1/elections/{path}/{token}`: leaves the
    /// queue, or gives up the lock.
    func leaveContention(_ call: Call) throws(Problem) -> HTTPResponse? {
        let path = call.path
        guard let lock = path.parent, EntryName.isShared(path.name) != nil else {
            throw Problem(.badPath, "The last segment must be the token of an entry.")
        }
        try SystemPath.checkWritable(lock)
        // If this node has the entry, delete it immediately, and not after a linearizable read.
        // During such a read, the client could give up and request the lock again. The new request
        // would use the same entry, and then lose it through this deletion.
        if exists(path) { return try remove(path, call) }
        whenCurrent(call) {
            self.complete(call) { () throws(Problem) in try self.remove(path, call) }
        }
        return nil
    }

    /// Deletes an entry if its version has not changed. The version changes when a new request of
    /// the client begins to use the entry. In this case, the method tries again with the new
    /// version. But if the client no longer waits for this deletion, the entry stays for the new
    /// request.
    private func remove(_ path: ZnodePath, _ call: Call) throws(Problem) -> HTTPResponse? {
        guard let stat = node.served.read({ $0.stat(of: path) }) else {
            throw Problem(.noNode, "There is no such entry any more.", path: path.parent)
        }
        if stat.ephemeralOwner != call.session { try admin.check(call.credentials) }
        let write = Write.delete(path, .version(stat.version), recursive: false)
        node.submit(write, call.administrator, timeout: options.requestTimeout) { outcome in
            self.complete(call) { () throws(Problem) in
                switch outcome {
                case .committed(let committed):
                    return self.done(call, zxid: committed.zxid)
                case .refused(let refusal)
                where [.conditionFailed, .sessionMoved].contains(refusal.reason)
                    && !call.caller.hasLeft():
                    return try self.remove(path, call)
                default:
                    throw self.problem(outcome, path, call)
                }
            }
        }
        return nil
    }

    /// `GET /v1/locks/{path}` and `GET /v1/elections/{path}`: the queue, or the position of one
    /// entry.
    func readContention(_ kind: ContentionKind, _ call: Call) throws(Problem) -> HTTPResponse? {
        let path = call.path
        let condition = try ReadCondition(headers: call.headers)
        if let lock = path.parent, EntryName.isShared(path.name) != nil {
            guard call.wait == nil else {
                throw Problem(
                    .badParameter, "Only a read of the whole queue can wait, not of one entry.")
            }
            return try whenFresh(call, isShort: { !self.isCrowded(lock) }) { () throws(Problem) in
                try self.place(of: Array(path.name), in: lock, call)
            }
        }
        // The first interest covers new and deleted entries. The second one covers changes of an
        // entry's value, such as a leader's address.
        let interests = [Interest(path), Interest(path, .children, .dataChanged)]
        return try readOrWait(call, kind.rawValue, interests) {
            !self.isCrowded(path, includingValues: true)
        } attempt: { occasion throws(Problem) in
            occasion.ifNew(try self.contention(kind, path, condition, call))
        }
    }

    /// Answers with the position of one entry in the queue.
    private func place(
        of name: [UInt8], in lock: ZnodePath, _ call: Call
    ) throws(Problem) -> HTTPResponse {
        let tree = node.served.view()
        let zxid = tree.lastApplied
        guard let own = Contention.Contender(named: name, at: lock, in: tree),
            let acl = tree.acl(of: lock)
        else { throw Problem(.noNode, "There is no such entry.", path: lock, zxid: zxid) }
        try check(.read, on: lock, acl, call.credentials)
        let blockers = Blockers(at: lock, in: tree, isShared: own.isShared, before: own)
        return json(call, zxid: zxid) { $0.place(own, blockers.count) }
    }

    private func contention(
        _ kind: ContentionKind, _ path: ZnodePath, _ condition: ReadCondition, _ call: Call
    ) throws(Problem) -> HTTPResponse {
        // Read from a copy-on-write view, which needs no lock. It can take long to read many
        // values, and the served tree must not be locked for so long.
        let tree = node.served.view()
        let zxid = tree.lastApplied
        guard let znode = tree.find(path) else { throw Problem(.noNode, path: path, zxid: zxid) }
        try check(.read, on: path, tree.acl(of: znode), call.credentials)
        let state = ZnodeState(znode, in: tree)
        var access = ReadAccess(call.credentials)
        let contention = Contention(below: znode, in: tree) { access.allows($0) }
        let tag = EntityTag.contenders(pzxid: state.stat.pzxid, values: contention.valuesHash)
        if let known = try known(path, state, tag, condition, call, zxid: zxid) { return known }
        let size = 256 + 192 * contention.contenders.count
        return json(call, zxid: zxid, tag: tag, reserving: size) { json in
            json.member("path", path)
            json.contention(contention, kind)
        }
    }
}

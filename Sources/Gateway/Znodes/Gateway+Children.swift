import HTTPServer
import JSON
import Jute
import Node
import Replica
import ZnodeTree

extension Gateway {
    /// `GET /v1/children/{path}`.
    func readChildren(_ call: Call) throws(Problem) -> HTTPResponse? {
        let path = call.path
        let request = try ChildrenRequest(call.query)
        let condition = try ReadCondition(headers: call.headers)
        if let point = try call.query.point("at") {
            return try readChildren(of: path, at: point, request, condition, call)
        }
        guard call.wait == nil || !request.includesAnything else {
            throw Problem(.badParameter, "A request with include cannot wait.")
        }
        return try readOrWait(call, "children", [Interest(path)], after: request.cursor?.zxid) {
            !request.includesData && !self.isCrowded(path)
        } attempt: { occasion throws(Problem) in
            occasion.ifNew(try self.children(of: path, request, condition, call))
        }
    }

    private func children(
        of path: ZnodePath, _ request: ChildrenRequest, _ condition: ReadCondition, _ call: Call
    ) throws(Problem) -> HTTPResponse {
        let tree = node.served.view()
        let zxid = tree.lastApplied
        guard let parent = tree.find(path) else {
            throw Problem(.noNode, path: path, zxid: zxid)
        }
        try check(.read, on: path, tree.acl(of: parent), call.credentials)
        let state = ZnodeState(parent, in: tree)
        var access = ReadAccess(call.credentials)
        return try children(of: path, state, request, condition, call, zxid: zxid) { json in
            request.write(
                childrenOf: parent, path, in: tree, mayRead: { access.allows($0) }, to: &json)
        }
    }

    /// The answer with a page of children, which `page` writes. `state` is the state of the parent.
    /// Only a page of plain names has an entity tag, so only then are the conditions checked.
    func children(
        of path: ZnodePath, _ state: ZnodeState, _ request: ChildrenRequest,
        _ condition: ReadCondition, _ call: Call, zxid: Zxid, _ page: (inout JSONWriter) -> Void
    ) throws(Problem) -> HTTPResponse {
        let tag = request.includesAnything ? nil : state.childrenTag
        if let tag, let known = try known(path, state, tag, condition, call, zxid: zxid) {
            return known
        }
        let size = 512 + 24 * min(request.limit, Int(state.stat.numChildren))
        return json(call, zxid: zxid, tag: tag, reserving: size, page)
    }

    func mayRead(_ acl: [ACL], _ call: Call) -> Bool {
        AccessPolicy.allows(.read, to: call.identities, by: acl)
    }
}

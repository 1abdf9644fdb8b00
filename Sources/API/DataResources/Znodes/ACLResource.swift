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

/// `/v1/acl`.
package struct ACLResource: Sendable {
    let node: any NodeInterface
    let freshness: Freshness

    /// `GET /v1/acl/{path}`.
    package func readACL(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        let condition = try ReadCondition(headers: call.headers, ensemble: call.ensemble)
        let interest = Interest(path, scope: .node, kinds: [.created, .deleted, .aclChanged])
        return try freshness.readOrWait(
            call, kind: "acl", interests: [interest], knowsAbsence: condition.knowsAbsence
        ) {
            node.served.read { $0.acl(of: path)?.count ?? 0 } <= InlineWork.znodes
        } attempt: { trigger throws(Problem) in
            trigger.resultIfModified(try self.aclResponse(of: path, condition, call))
        }
    }

    private func aclResponse(
        of path: ZnodePath, _ condition: ReadCondition, _ call: Call
    ) throws(Problem) -> HTTPResponse {
        let (found, zxid) = node.served.read { tree -> ((state: ZnodeState, acl: [ACL])?, Zxid) in
            let found = tree.find(path).map { (ZnodeState($0, in: tree), tree.acl(of: $0)) }
            return (found, tree.lastApplied)
        }
        guard let (state, acl) = found else {
            throw Problem(.noNode, path: path, zxid: zxid, etag: .missing)
        }
        let isAdmin = AccessPolicy.allows(.admin, to: call.identities, by: acl)
        if !isAdmin { try call.credentials.check(.read, on: path, acl) }
        let tag = state.aclTag.named(call.ensemble)
        if let known = try call.notModifiedResponse(
            path, state: state, tag: tag, condition: condition, zxid: zxid)
        {
            return known
        }
        var json = JSONWriter()
        let shown = isAdmin ? acl : acl.map(\.withoutDigest)
        shown.write(to: &json)
        return call.response(zxid: zxid, tag: tag, json.bytes + "\n".utf8)
    }

    /// `PUT /v1/acl/{path}`.
    package func putACL(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        try SystemPath.checkWritable(path, by: call)
        let condition = try condition(call, for: node.served.read { $0.stat(of: path) })
        let stated = try ACL.parseList(try JSONValue(body: call.request.body))
        try ZnodeSize.check(path, data: [], acl: stated)
        let acl = try call.resolveACL(stated)
        return .write(.setACL(path, acl, condition))
    }

    /// The condition for replacing an ACL.
    ///
    /// - Parameters:
    ///   - call: The request.
    ///   - current: The znode's stat on this node. If `If-Match` has several tags, the tag that
    ///     matches this stat is used. If none matches, the first tag is used.
    /// - Returns: The condition. If the client has sent tags, the condition contains the numbers of
    ///   one tag: the version of the ACL (aversion) and the czxid.
    /// - Throws: `precondition-failed` if no tag can match; `bad-request` or `bad-parameter` for a
    ///   malformed condition.
    private func condition(_ call: Call, for current: Stat?) throws(Problem) -> Condition {
        try call.refuseConditions(["If-None-Match"])
        let match = try EntityTagCondition.parse(call.headers.values("If-Match"), in: call.ensemble)
        var condition = Condition.none
        condition.mustExist = match != nil
        condition.version = try call.query.version() ?? -1
        guard case .tags(let tags) = match else { return condition }
        let stated = tags.compactMap(\.aclVersion)
            .filter { [-1, $0.aversion].contains(condition.version) }
        let now = stated.first { $0.czxid == current?.czxid && $0.aversion == current?.aversion }
        guard let tag = now ?? stated.first else {
            throw Problem(.preconditionFailed, EntityTag.neverMatches)
        }
        (condition.version, condition.czxid) = (tag.aversion, tag.czxid)
        return condition
    }
}

extension EntityTag {
    /// The numbers in a strong tag of an ACL, `a<czxid>.<aversion>`; nil for any other tag.
    fileprivate var aclVersion: (czxid: Zxid, aversion: Int32)? {
        guard opaque.count >= 19, opaque[0] == UInt8(ascii: "a"),
            opaque[17] == UInt8(ascii: "."),
            let czxid = Zxid(parsing: String(decoding: opaque[1..<17], as: UTF8.self)),
            let aversion = Int32(String(decoding: opaque[18...], as: UTF8.self)), aversion >= 0
        else { return nil }
        return (czxid, aversion)
    }
}

extension ACL {
    /// The entry without the hash of a password. Clients that are not allowed to change the ACL get
    /// this form, because the hash would help them to guess the password.
    ///
    /// - Source: docs/internals/zookeeper/semantics.md, "Access control".
    fileprivate var withoutDigest: ACL {
        guard identity.scheme == "digest",
            let colon = identity.id.utf8.firstIndex(of: UInt8(ascii: ":"))
        else { return self }
        return ACL(
            permissions, Identity(scheme: "digest", id: "\(identity.id[..<colon]):x"))
    }
}

package import APITypes
import Access
import HTTPServer
import JSON
import Jute
import Node
package import Pipeline
import Replica
import ZnodeTree

/// One operation of `POST /v1/reads`.
private struct ReadOperation: Sendable {
    let path: ZnodePath
    /// True for the operation `children`, false for `get`.
    let listsChildren: Bool

    init(_ value: JSONValue) throws(Problem) {
        guard case .object(let object) = value, let name = object["op"]?.text,
            case .string(let bytes)? = object["path"]
        else {
            throw Problem(.badRequest, #"An operation must be {"op":"get"|"children","path"}."#)
        }
        try object.checkNames(["op", "path"])
        path = try ZnodePath.parseAllowingTrailingSlash(bytes)
        switch name {
        case "get": listsChildren = false
        case "children": listsChildren = true
        default: throw Problem(.badRequest, "op must be get or children.")
        }
    }
}

/// `/v1/reads`.
package struct MultiReads: Sendable {
    let node: any NodeInterface
    let freshness: Freshness

    private static let maxReads = 10_000
    /// The largest size of all results together, in bytes. When it is reached, the remaining
    /// operations get the error `too-large`.
    private static let maxResponseBytes = 16 << 20

    /// `POST /v1/reads`: several reads of the same state of the tree.
    package func readSeveral(_ call: Call) throws(Problem) -> Reply {
        guard case .object(let object) = try JSONValue(body: call.request.body),
            case .array(let values)? = object["operations"],
            (1...Self.maxReads).contains(values.count)
        else {
            throw Problem(
                .badRequest,
                #"The body must be {"operations":[…]} with 1 to \#(Self.maxReads) of them."#)
        }
        try object.checkNames(["operations"])
        let operations = try values.map { value throws(Problem) in try ReadOperation(value) }
        for operation in operations { try call.credentials.require(.read, at: operation.path) }
        return try freshness.whenFresh(call, isShort: { self.areShort(operations) }) {
            () throws(Problem) in
            .now(self.perform(operations, call))
        }
    }

    /// Whether the reads are quick enough for an HTTP thread or the replica's thread. All other
    /// reads run on one queue, where they wait for the long reads of other clients.
    private func areShort(_ operations: [ReadOperation]) -> Bool {
        node.served.read { tree in
            var znodes = operations.count
            var bytes = operations.reduce(0) { $0 + $1.path.bytes.count }
            var isShort: Bool { znodes <= InlineWork.znodes && bytes <= InlineWork.bytes }
            for operation in operations where isShort {
                guard let znode = tree.find(operation.path) else { continue }
                bytes += InlineWork.cost(toCheck: tree.acl(of: znode))
                if operation.listsChildren {
                    tree.forEachChild(of: znode) { child in
                        znodes += 1
                        bytes += tree.withName(of: child) { $0.count }
                        return isShort
                    }
                } else {
                    bytes += Int(tree.stat(of: znode).dataLength)
                }
            }
            return isShort
        }
    }

    private func perform(_ operations: [ReadOperation], _ call: Call) -> HTTPResponse {
        let tree = node.served.view()
        var access = ReadAccess(call.credentials)
        let size = 512 * operations.count
        var response = call.json(zxid: tree.lastApplied, reserving: size) { json in
            json.member("zxid", tree.lastApplied)
            json.objects("results", elements: operations) {
                perform($1, in: tree, access: &access, json: &$0)
            }
        }
        response.isRepeatable = true
        return response
    }

    /// A result's status comes before its list, so the size must be known in advance.
    private func requireWholeList(of folder: ZnodeID, _ path: ZnodePath, in tree: DataTree)
        throws(Problem)
    {
        var (count, bytes) = (0, 0)
        var fits: Bool { count <= Document.maxZnodes && bytes < Document.maxBytes }
        tree.forEachChild(of: folder) { child in
            count += 1
            // JSON may escape each byte of a name.
            bytes += 3 + 2 * tree.withName(of: child) { $0.count }
            return fits
        }
        try ChildrenRequest().requireWhole(path, hasMore: !fits)
    }

    private func perform(
        _ operation: ReadOperation, in tree: DataTree, access: inout ReadAccess,
        json: inout JSONWriter
    ) {
        let path = operation.path
        do throws(Problem) {
            guard json.bytes.count < Self.maxResponseBytes else { throw Problem(.tooLarge) }
            guard let znode = tree.find(path) else { throw Problem(.noNode) }
            if SystemPath.isPrivate(path) { throw Problem(.forbidden) }
            let acl = tree.acl(of: znode)
            guard access.allows(acl) else { throw Problem(access.refusal(by: acl, path)) }
            if operation.listsChildren { try requireWholeList(of: znode, path, in: tree) }
            json.member("status", 200)
            if operation.listsChildren {
                let hasMore = ChildrenRequest().write(
                    childrenOf: znode, path, in: tree, mayRead: { access.allows($0) }, to: &json)
                assert(!hasMore, "the size was checked")
            } else {
                json.member("path", path)
                json.data(tree.data(of: znode) ?? [])
                json.member("stat", ZnodeState(znode, in: tree))
                if acl.protects { json.member("protected", true) }
            }
        } catch {
            json.member("status", error.status)
            json.member("code", error.code.name)
            json.member("path", path)
        }
    }
}

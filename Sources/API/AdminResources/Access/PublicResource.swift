package import APITypes
import Access
import HTTPServer
import JSON
import Node
package import Pipeline
import ZnodeTree

/// `/v1/public/{path}`.
package struct PublicResource: Sendable {
    let members: ClusterMonitor
    let editor: AccessEditor

    /// `PUT` makes a subtree public, and `DELETE` withdraws it.
    package func publishOrUnpublish(_ call: Call) throws(Problem) -> Reply {
        let publishes = call.method == .put
        // {"public":false} must not publish anything.
        guard JSONObject.isAbsent(call.request.body) else {
            throw Problem(.badRequest, "This request has no body.")
        }
        return .task { () throws(Problem) in
            let (paths, zxid) = try await editor.change(call) { list, tree throws(Problem) in
                if publishes {
                    try list.publicSubtrees.publish(call.path, after: tree.lastApplied)
                } else {
                    try list.publicSubtrees.unpublish(call.path)
                }
                return list.publicSubtrees.paths
            }
            let unconfirmed = await members.awaitUnconfirmedMembers(zxid, call)
            return call.json(zxid: zxid) { json in
                json.member("public", paths)
                json.member("unconfirmed", unconfirmed)
            }
        }
    }
}

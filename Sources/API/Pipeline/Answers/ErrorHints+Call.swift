import Access
import HTTPServer
package import Jute
import Node
import Replica
import Routes
import ZnodeTree

extension ErrorHints {
    /// Whether a read has asked to wait, but has not said what it already has.
    static func waitsWithoutCondition(_ call: Call) -> Bool {
        guard call.wait ?? .zero > .zero, !call.match.traits.contains(.unconditional),
            !call.headers.contains("If-None-Match"), !call.query.contains("until")
        else { return false }
        // The read of an entry waits for its turn.
        let isOfQueue = call.match.resource.traits.contains(.onQueue)
        return !isOfQueue || EntryName.isShared(call.path.name) == nil
    }

    /// For events and the history of a folder.
    package static func scopeHint(of path: ZnodePath, _ call: Call) -> String? {
        guard !call.query.contains("scope") else { return nil }
        let isFolder = call.context.node.served.read { tree in
            guard let znode = tree.find(path), tree.stat(of: znode).numChildren > 0 else {
                return false
            }
            return !tree.acl(of: znode).protects
        }
        return isFolder
            ? "This covers only the znode itself. scope=subtree also covers the znodes below it."
            : nil
    }
}

import Access
import Jute
import Pipeline
import ZnodeTree

extension PublicSubtrees {
    /// Whether an anonymous client may see an event. It must describe the present value, because
    /// even the length of an earlier one tells `true` from `false`.
    func isPublic(_ event: Event, in tree: borrowing DataTree) -> Bool {
        guard let start = publicationZxid(of: event.path), event.zxid > start,
            !event.znode.acl.protects
        else { return false }
        guard let znode = tree.find(event.path) else { return event.kind == .deleted }
        let now = tree.stat(of: znode)
        let then = event.znode.stat
        guard !tree.acl(of: znode).protects, event.kind != .deleted, now.mzxid == then.mzxid,
            now.version == then.version
        else { return false }
        // One transaction can create a znode twice.
        return event.data == nil || event.data == tree.data(of: znode)
    }
}

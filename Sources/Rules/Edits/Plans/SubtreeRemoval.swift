package import APITypes
import Access
package import Jute
import Replica
import ZnodeTree

/// Plans the deletion of a subtree in several transactions, children before their parents.
///
/// Each transaction is made from the present tree, so other clients can create and delete znodes in
/// the subtree at the same time.
package struct SubtreeRemoval: Sendable {
    package let path: ZnodePath

    package init(path: ZnodePath) {
        self.path = path
    }

    /// Each deletion keeps the paths of its next transaction in memory.
    package static let maxPerStep: Int = 32
    private static let maxStepOperations: Int = 1_000
    private static let maxStepBytes: Int = 512 << 10

    package func nextBatch(_ basis: PlanningContext) throws(Problem) -> PlannedWrite {
        let tree = basis.tree
        guard let top = tree.find(path) else { throw Problem(.noNode, path: path) }
        if !basis.progress.hasBegun, basis.progress.collisions == 0 {
            try checkPermissions(top, basis)
        }
        var (operations, bytes): ([Operation], Int) = ([], 0)
        tree.forEachFromLeaves(to: top) { znode in
            let path = tree.path(of: znode)
            bytes += path.bytes.count
            operations.append(.delete(path: path, version: -1))
            return operations.count < Self.maxStepOperations && bytes < Self.maxStepBytes
        }
        var planned = PlannedWrite(operations)
        planned.counts.deleted = operations.count
        planned.isPartial = operations.last?.path != path
        return planned
    }

    /// A dry run sees only the first transaction. The refusal names the top, because the client may
    /// not be allowed to know the names below it.
    private func checkPermissions(_ top: ZnodeID, _ basis: PlanningContext) throws(Problem) {
        var access = CachedAccessCheck(for: basis.credentials.identities)
        try basis.tree.forEachFromLeaves(to: top) { znode throws(Problem) in
            let acl = basis.tree.acl(of: basis.tree.parent(of: znode) ?? znode)
            if access.allows(.delete, by: acl) { return true }
            throw basis.credentials.refusal(.delete, by: acl, path)
        }
    }
}

package import Jute

extension TxnResult {
    /// A folder in which this transaction has created a znode, and whose counter of creations is
    /// near its end. The folder of the idempotency keys does not need its counter.
    package var folderWithEndingCounter: ZnodePath? {
        for index in changes.indices where changes[index].kind == .created {
            guard let stat = changes[index].parent?.stat else { continue }
            // A stat shows creations plus deletions.
            let creations = UInt32(bitPattern: stat.cversion &+ stat.numChildren) / 2
            if creations >= 2_000_000_000, let folder = changes[index].path.parent,
                folder != SystemPath.outcomes
            {
                return folder
            }
        }
        return nil
    }
}

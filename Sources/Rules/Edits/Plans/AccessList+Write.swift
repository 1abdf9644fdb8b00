package import APITypes
import Access
import Jute
import Replica
package import ZnodeTree

extension AccessList {
    /// The next write on the way from the list in `tree` to this one. It fails if that list has changed.
    package func write(over tree: DataTree) throws(Problem) -> PlannedWrite {
        let (path, data) = (SystemPath.access, data)
        let stat = tree.stat(of: path)
        guard data.count <= max(Self.maxBytes, Int(stat?.dataLength ?? 0)) else {
            throw Problem(
                .tooLarge, "The access list is full (768 KiB). Revoke tokens that nobody uses.")
        }
        guard tree.find(SystemPath.aviary) != nil else {
            // A new ensemble is ready a moment before its leader's first transaction creates the
            // parent. An empty transaction waits behind that one.
            return PlannedWrite(write: PlannedWrite.empty.write, isPartial: true)
        }
        guard let stat else {
            return PlannedWrite([
                .create(CreateOperation(path: path, data: data, acl: AccessZnode.acl))
            ])
        }
        guard tree.hasAccessList else {
            // A client has put a znode there.
            return PlannedWrite(
                write: .delete(path, .version(stat.version), recursive: true), isPartial: true)
        }
        return PlannedWrite([.setData(path: path, data: data, version: stat.version)])
    }
}

import APITypes
import Access
import JSON
import Jute
import Replica
import ZnodeTree

extension Edit {
    /// Lets a deployment write again the znodes that it agrees with, and that a hand has written last. A
    /// later deployment may then change them. Those that cannot be written are left out.
    package mutating func adopt(_ findings: LastWriters.Findings) {
        if findings.adoptable.isEmpty { return }
        let client = basis.credentials
        let written = Set(operations.compactMap(\.path))
        var addedKeys: [ZnodePath?: Int32] = [:]
        for operation in operations where operation.code != .setData {
            addedKeys[operation.path?.parent, default: 0] += operation.code == .delete ? -1 : 1
        }
        var notes = resultingNotes
        for znode in findings.adoptable {
            let (path, stat, acl) = (
                tree.path(of: znode), tree.stat(of: znode), tree.acl(of: znode)
            )
            guard !written.contains(path), client.mayRead(acl),
                AccessPolicy.allows(.write, to: client.identities, by: acl),
                // A lock's entries make an empty text read as `{}` for a while.
                stat.dataLength > 0 || stat.numChildren == 0 || tree.hasKeys(znode)
            else { continue }
            var data = tree.data(of: znode)
            // An emptied folder would read as `""` after a write, unless it has a note.
            if stat.isOfEmptiedFolder, stat.numChildren + addedKeys[path, default: 0] == 0,
                notes.entry(of: path).validated(for: []).type == nil
            {
                guard notes.hasRoomForNote(in: path, besides: 24 * adoptions.count) else {
                    continue
                }
                data = NotePlan.marked([])
            }
            adoptions.append(.setData(path: path, data: data, version: stat.version))
        }
        while !adoptions.isEmpty, !basis.fits(write) {
            adoptions.removeLast((adoptions.count + 1) / 2)
        }
    }
}

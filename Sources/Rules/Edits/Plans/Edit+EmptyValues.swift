import APITypes
import Access
import JSON
import Jute
import Replica
import ZnodeTree

extension Edit {
    /// Lets the keys of documents that an undo leaves empty read as before: as `""`, or as `{}`. A key that
    /// the undo writes reads as `""`, and one that only loses its children reads as `{}`.
    mutating func restoreEmptyValues(_ before: [ZnodePath: Stat], notes: inout KeyNotes)
        throws(Problem)
    {
        if before.isEmpty { return }
        let client = basis.credentials
        let deleted = Dictionary(grouping: deletions, by: \.parent)
        var values = Dictionary(notes.values.map { ($0.folder, $0.data) }) { $1 }
        for key in notes.affectedKeys() where values[key] == nil {
            values[key] = tree.value(at: key)
        }
        for operation in operations {
            if let path = operation.path, let value = operation.newValue { values[path] = value }
        }
        let written = Set(operations.compactMap(\.path))
        for (path, then) in before.sorted(by: { $0.key < $1.key }) {
            guard let znode = tree.find(path), case let now = tree.stat(of: znode),
                deleted[path]?.count ?? 0 == now.numChildren, tree.isInDocument(path),
                values[path]?.isEmpty ?? (now.mzxid == then.mzxid), let folder = path.parent,
                case var entry = notes.entry(of: path), entry.validated(for: []).type == nil
            else { continue }
            if then.isOfEmptiedFolder, values[path] != nil {
                guard !written.contains(folder), notes.hasRoomForNote(in: folder),
                    notes.refusal(toNoteIn: folder, for: client) == nil
                else { continue }
                entry.type = .object
                notes.set(entry, of: path)
            } else if then.isOfEmptyText, values[path] == nil, client.role(at: path) >= .write,
                AccessPolicy.allows(.write, to: client.identities, by: tree.acl(of: znode)),
                client.mayRead(tree.acl(of: znode))
            {
                require(.mzxid([now.mzxid]), of: path)
                try add(.setData(path: path, data: tree.data(of: znode), version: -1))
            }
        }
    }
}

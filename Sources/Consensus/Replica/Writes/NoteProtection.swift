import JSON
import Jute
import ZnodeTree

/// Keeps a plain write of a folder from destroying its note, which has the types and names of its keys.
///
/// - Source: docs/internals/history.md, "Notes".
struct NoteProtection {
    private let caller: Caller
    /// The folders that earlier steps of the same transaction have deleted, or given another value.
    private var replaced: Set<ZnodeID> = []
    /// Those that they have written, so that their versions have changed.
    private var written: Set<ZnodeID> = []
    /// How many more bytes of notes the request can hold. Small requests must not cause much work.
    private var room: Int

    init(for caller: Caller, extraBytes: Int) {
        (self.caller, room) = (caller, juteMaximumLength + extraBytes)
    }

    /// Refuses a value over a note, and lets an empty value keep the note.
    mutating func check(
        _ data: inout [UInt8], version: inout Int32, for znode: ZnodeID, in tree: borrowing DataTree
    ) throws(WriteOutcome.Refusal) {
        let stat = tree.stat(of: znode)
        guard stat.numChildren > 0, !replaced.contains(znode),
            // The leader refuses other clients, and tells them nothing about the value.
            AccessPolicy.allows(.write, to: caller.identities, by: tree.acl(of: znode)),
            case let present = tree.data(of: znode) ?? [], let note = DocumentNote(present)
        else { return }
        let isFirst = written.insert(znode).inserted
        if data.isEmpty {
            if note.isEmpty { return }
            data = present
            room -= present.count
            guard room >= 0 else {
                throw WriteOutcome.Refusal(
                    .tooLarge(bytes: juteMaximumLength - room, operations: written.count))
            }
        } else {
            replaced.insert(znode)
            if DocumentNote(data) != nil { return }
            guard note.isEmpty else { throw WriteOutcome.Refusal(.hasNote) }
        }
        // This node may not have the folder's newest note yet.
        if isFirst, version == -1 { version = stat.version }
    }

    mutating func check(_ operation: inout Operation, in tree: borrowing DataTree)
        throws(WriteOutcome.Refusal)
    {
        switch operation {
        case .setData(let path, let stated, var version):
            guard let znode = tree.find(path), tree.stat(of: znode).numChildren > 0 else { return }
            var data = stated ?? []
            try check(&data, version: &version, for: znode, in: tree)
            operation = .setData(path: path, data: data.isEmpty ? stated : data, version: version)
        case .delete(let path, _):
            if let znode = tree.find(path), tree.stat(of: znode).numChildren > 0 {
                replaced.insert(znode)
            }
        default: break
        }
    }
}

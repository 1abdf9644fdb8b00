import Jute

/// Writes the sessions, ACLs and znodes of a tree, in the form for SNAP and for the body of a
/// snapshot file.
///
/// It has its own copy of the tree, so the original tree can change before everything is written.
/// It returns the bytes in chunks, so it needs little memory.
///
/// - Source: docs/internals/zookeeper/files.md, "Snapshots", parts 2 to 4.
package struct SnapshotSerializer: Sendable {
    private enum Phase: Sendable {
        case start, sessions, acls, znodes, done
    }

    private let view: DataTree
    private var phase = Phase.start
    private var sessions: ArraySlice<(id: SessionID, timeoutMs: Int32)>
    private var acls: ArraySlice<UInt32>
    /// Znodes that must still be written. The last one in this array is written next.
    private var pending: [(number: UInt32, parentPathLength: Int)] = []
    /// The path of the znode that was written last.
    private var path: [UInt8] = []

    @export(interface)
    package init(view: DataTree) {
        self.view = view
        sessions = view.sessions[...]
        acls = view.acls.used[...]
    }

    /// The next chunk, or nil at the end.
    ///
    /// - Parameter maxBytes: The approximate size of a chunk. A large record may make it longer.
    /// - Returns: The bytes after the previous chunk.
    @export(interface)
    package mutating func next(maxBytes: Int = 1 << 16) -> [UInt8]? {
        if case .done = phase { return nil }
        var writer = JuteWriter(reserving: maxBytes)
        while writer.bytes.count < maxBytes {
            switch phase {
            case .start:
                writer.write(int: Int32(sessions.count))
                phase = .sessions
            case .sessions:
                guard let session = sessions.popFirst() else {
                    writer.write(int: Int32(acls.count))
                    phase = .acls
                    continue
                }
                writer.write(session: session.id)
                writer.write(int: session.timeoutMs)
            case .acls:
                guard let number = acls.popFirst() else {
                    write(ZnodeStore.root, to: &writer)
                    pushLeftSpine(of: view.store[ZnodeStore.root].children, parentPathLength: 0)
                    phase = .znodes
                    continue
                }
                writer.write(long: Int64(number))
                writer.write(acl: view.acls[number])
            case .znodes:
                guard let next = pending.popLast() else {
                    writer.write(path: .root)
                    phase = .done
                    continue
                }
                path.removeLast(path.count - next.parentPathLength)
                path.append(ZnodeStore.slash)
                path.append(contentsOf: view.store.name(of: next.number))
                write(next.number, to: &writer)
                let larger = view.store[linksOf: next.number].right
                pushLeftSpine(of: larger, parentPathLength: next.parentPathLength)
                pushLeftSpine(of: view.store[next.number].children, parentPathLength: path.count)
            case .done:
                return writer.bytes
            }
        }
        return writer.bytes
    }

    /// Adds the root of a treap to `pending`, then its left child, and so on down to the znode with
    /// the smallest name. A treap is a search tree of siblings.
    private mutating func pushLeftSpine(of treap: UInt32, parentPathLength: Int) {
        var number = treap
        while number != ZnodeRecord.none {
            pending.append((number, parentPathLength))
            number = view.store[linksOf: number].left
        }
    }

    private func write(_ number: UInt32, to writer: inout JuteWriter) {
        let record = view.store[number]
        writer.write(buffer: path)
        let data = view.store.data(of: number)
        writer.write(int: Int32(data?.count ?? -1))
        if let data { writer.write(raw: data) }
        writer.write(long: record.acl == ACLTable.open ? -1 : Int64(record.acl))
        record.stat.writePersisted(to: &writer)
    }
}

import Jute
import Replica
import ZnodeTree

extension ClientService {
    /// Sends the notifications for the changes of a transaction.
    func fireWatches(for result: TxnResult) {
        var access: [ClientConnection: CachedAccessCheck] = [:]
        func fire(_ event: WatchEvent, on path: ZnodePath, _ acl: [ACL]) {
            for connection in watches.fire(event, on: path) where !connection.isClosed {
                let mayRead =
                    acl == ACL.open
                    || access[connection, default: CachedAccessCheck(for: connection.identities)]
                        .allows(.read, by: acl)
                if mayRead { notify(connection, event: event, path: path, zxid: result.zxid) }
                markForFlush(of: connection)
            }
        }
        for change in result.changes {
            switch change.kind {
            case .created: fire(.created, on: change.path, change.znode.acl)
            case .deleted: fire(.deleted, on: change.path, change.znode.acl)
            case .dataChanged: fire(.dataChanged, on: change.path, change.znode.acl)
            case .aclChanged: break
            }
            if let parent = change.parent, let path = change.path.parent {
                fire(.childrenChanged, on: path, parent.acl)
            }
            replica.continueWork()
        }
    }

    /// Sets the watches of an earlier connection again. A watch that fires only once fires now if
    /// its znode has changed since then.
    func restoreWatches(
        _ earlier: EarlierWatches, in tree: DataTree, on connection: ClientConnection
    ) {
        func restore(_ paths: [ZnodePath], _ modes: WatchModes, missed: (Stat?) -> WatchEvent?) {
            for path in paths {
                if let event = missed(tree.stat(of: path)) {
                    notify(connection, event: event, path: path, zxid: nil)
                } else {
                    watches.add(modes, on: path, for: connection)
                }
            }
        }
        restore(earlier.data, .data) { stat in
            stat.map { $0.mzxid > earlier.zxid ? .dataChanged : nil } ?? .deleted
        }
        restore(earlier.exists, .data) { stat in stat == nil ? nil : .created }
        restore(earlier.children, .children) { stat in
            stat.map { $0.pzxid > earlier.zxid || $0.hasCounterEnded ? .childrenChanged : nil }
                ?? .deleted
        }
        restore(earlier.persistent, .persistent) { _ in nil }
        restore(earlier.recursive, .recursive) { _ in nil }
    }

    /// Closes the connections with the most watches if the memory is fragmented. Called twice a
    /// second.
    ///
    /// One watch can keep whole slabs of the allocator in use, which is over a hundred times what it
    /// counts. So only a 256th of `options.memoryBytes` is left for watches.
    ///
    /// - Parameter isMemoryFragmented: Called only if the answer matters.
    package func limitWatches(if isMemoryFragmented: () -> Bool) {
        var excess = connections.values.reduce(0) { $0 + $1.watchBytes } - options.memoryBytes / 256
        guard excess > 0, isMemoryFragmented() else { return }
        for connection in allConnections.sorted(by: { $0.watchBytes > $1.watchBytes })
        where excess > 0 {
            excess -= connection.watchBytes
            close(connection, because: .watches)
        }
    }

    private func notify(
        _ connection: ClientConnection, event: WatchEvent, path: ZnodePath, zxid: Zxid?
    ) {
        connection.output.writeNotification(event, path, zxid: zxid)
        countSent(on: connection)
    }
}

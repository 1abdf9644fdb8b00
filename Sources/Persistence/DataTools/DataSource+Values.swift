package import Jute
package import Storage
import ZnodeTree

/// One of the values that a znode has had.
package struct StoredValue: Sendable {
    package let zxid: Zxid
    /// In milliseconds since 1970.
    package let time: Int64
    package let data: [UInt8]
}

extension DataSource {
    /// All values of some znodes that the snapshots and logs of a data directory have, oldest first.
    /// It reads on behind damage, and builds no tree. A snapshot file gives no values.
    package func values(of paths: Set<ZnodePath>) throws(StorageError)
        -> (values: [ZnodePath: [StoredValue]], isDamaged: Bool)
    {
        guard case .directory(let directory) = kind else { return ([:], false) }
        var found: [(path: ZnodePath, value: StoredValue)] = []
        for name in try directory.snapshots.names() {
            do throws(StorageError) {
                found += try Self.values(of: paths, in: name, of: directory.snapshots)
            } catch .damagedSnapshot {
                // The log has what came after the snapshot before this one.
                continue
            }
        }
        let audit = try directory.auditLogs { logged throws(StorageError) in
            let record = try logged.transaction()
            for (path, data) in record.txn.writtenValues where paths.contains(path) {
                found.append(
                    (path, StoredValue(zxid: logged.zxid, time: record.header.time, data: data)))
            }
        }
        found.sort { $0.value.zxid < $1.value.zxid }
        return (
            Dictionary(grouping: found, by: \.path).mapValues { $0.map(\.value) },
            !audit.damage.isEmpty
        )
    }

    private static func values(
        of paths: Set<ZnodePath>, in name: SnapshotName, of store: SnapshotStore
    ) throws(StorageError) -> [(path: ZnodePath, value: StoredValue)] {
        var decoder = SnapshotDecoder(options: DataTree.Options())
        var found: [(path: ZnodePath, value: StoredValue)] = []
        _ = try store.read(name) { bytes in
            let batch = decoder.decode(bytes)
            for path in paths {
                guard let (data, stat) = batch.znode(at: path) else { continue }
                found.append(
                    (
                        path,
                        StoredValue(zxid: Zxid(rawValue: stat.mzxid), time: stat.mtime, data: data)
                    ))
            }
            guard case .complete(let unused) = try batch.end.get() else { return nil }
            return bytes.count - unused
        }
        return found
    }
}

extension Txn {
    fileprivate var writtenValues: [(path: ZnodePath, data: [UInt8])] {
        switch self {
        case .create(let create): [(create.path, create.data ?? [])]
        case .setData(let path, let data, _): [(path, data ?? [])]
        case .multi(let steps):
            steps.contains { $0.type == .error } ? [] : steps.flatMap(\.writtenValues)
        default: []
        }
    }
}

import APITypes
import Jute
import Simulation
import Storage

/// Snapshots in the two forms in which ZooKeeper compresses them.
enum CompressedSnapshots {
    /// `suffix` is `gz` or `snappy`.
    static func packed(_ body: [UInt8], as suffix: String) throws -> [UInt8] {
        let disk = MemoryDisk()
        try disk.makeDirectory("data")
        var writer = try SnapshotStore(on: disk, in: "data").begin(Zxid(rawValue: 1))
        try writer.append(body)
        _ = try writer.finish(digest: nil)
        let bytes = try disk.content(of: "data/snapshot.1") ?? []
        if suffix == "gz" { return gzip(bytes) ?? [] }
        var file: [UInt8] = [0x82] + "SNAPPY".utf8 + [0, 0, 0, 0, 1, 0, 0, 0, 1]
        // Each block has its size and one literal. Mutations turn literals into copies.
        for start in stride(from: 0, to: bytes.count, by: 60) {
            let piece = bytes[start...].prefix(60)
            file += [
                0, 0, 0, UInt8(piece.count + 2), UInt8(piece.count), UInt8(piece.count - 1) << 2,
            ]
            file += piece
        }
        return file
    }

    static func read(_ bytes: [UInt8], as suffix: String) throws {
        let (disk, path) = (MemoryDisk(), "data/snapshot.1." + suffix)
        try disk.makeDirectory("data")
        try disk.open(path, .replace).write(bytes, at: 0)
        let store = SnapshotStore(on: disk, in: "data")
        for name in try store.list() { _ = try store.verify(name) }
    }
}

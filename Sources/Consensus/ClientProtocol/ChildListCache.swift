import Jute
import Zab
import ZnodeTree

/// The encoded names of the children of large folders. Many clients list the same folder after each
/// change, and encoding a long list holds up the writes on the replica's thread.
struct ChildListCache {
    /// Changes when a folder gains or loses a child, or is created again.
    struct Version: Equatable {
        let czxid: Zxid
        let pzxid: Zxid
        let childCount: Int32

        init(_ stat: Stat) {
            czxid = stat.czxid
            pzxid = stat.pzxid
            childCount = stat.numChildren
        }
    }

    private struct Entry {
        let version: Version
        let list: [UInt8]
        var wasUsed: Bool = true
    }

    /// A shorter list is quick to encode again.
    static let minChildCount: Int32 = 1_000
    private static let sweepIntervalMs: Milliseconds = 60_000

    private let maxBytes: Int
    private var entries: [ZnodePath: Entry] = [:]
    private var sweptAt: Milliseconds = 0
    private(set) var sizeBytes: Int = 0

    init(maxBytes: Int) { self.maxBytes = maxBytes }

    mutating func list(of path: ZnodePath, at version: Version) -> [UInt8]? {
        guard version.childCount >= Self.minChildCount, let entry = entries[path],
            entry.version == version
        else { return nil }
        entries[path]?.wasUsed = true
        return entry.list
    }

    /// Keeps a long list if there is room. The sweep makes room, so a client that walks through many
    /// folders cannot push out the lists that others read.
    mutating func keep(_ list: ArraySlice<UInt8>, of path: ZnodePath, at version: Version) {
        guard version.childCount >= Self.minChildCount else { return }
        removeList(of: path)
        let bytes = path.bytes.count + list.count
        guard sizeBytes + bytes <= maxBytes else { return }
        entries[path] = Entry(version: version, list: Array(list))
        sizeBytes += bytes
    }

    /// Once a minute, drops the lists that were not read since the last sweep.
    mutating func sweep(now: Milliseconds) {
        guard now - sweptAt >= Self.sweepIntervalMs else { return }
        sweptAt = now
        for (path, entry) in entries {
            if entry.wasUsed { entries[path]?.wasUsed = false } else { removeList(of: path) }
        }
    }

    mutating func removeAll() {
        entries = [:]
        sizeBytes = 0
    }

    private mutating func removeList(of path: ZnodePath) {
        guard let entry = entries.removeValue(forKey: path) else { return }
        sizeBytes -= path.bytes.count + entry.list.count
        assert(sizeBytes >= 0, "a list was counted twice")
    }
}

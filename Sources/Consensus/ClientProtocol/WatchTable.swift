import Jute

/// The watches of one connection on one path. The modes are independent of each other.
package struct WatchModes: OptionSet, Sendable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// Fires once, when the znode is created or deleted, or when its data change.
    package static let data = WatchModes(rawValue: 1)
    /// Fires once, when the znode is deleted, or when a child is created or deleted.
    package static let children = WatchModes(rawValue: 2)
    /// Fires for everything that `data` and `children` fire for, each time.
    package static let persistent = WatchModes(rawValue: 4)
    /// Fires for everything that `data` fires for, each time, also for all znodes below.
    package static let recursive = WatchModes(rawValue: 8)
    package static let any: WatchModes = [.data, .children, .persistent, .recursive]

    /// ZooKeeper's words about watches leave out those on children alone.
    package var concernsData: Bool { !subtracting(.children).isEmpty }
}

/// How many connections watch how many paths.
package struct WatchSummary: Equatable, Sendable {
    package var connections: Int = 0
    package var paths: Int = 0
    /// One for each path of each connection.
    package var watches: Int = 0
}

/// The raw values are those in a notification.
enum WatchEvent: Int32 {
    case created = 1, deleted, dataChanged, childrenChanged

    /// The modes that fire once for this event, and are then removed.
    fileprivate var consumes: WatchModes {
        switch self {
        case .created, .dataChanged: .data
        case .deleted: [.data, .children]
        case .childrenChanged: .children
        }
    }
}

/// All watches of a node's clients. Each connection has the modes of its own watches; this table
/// finds the connections by path.
struct WatchTable {
    private struct Watchers {
        var connections: Set<ClientConnection> = []
        /// How many of them have a watch that concerns the data.
        var dataCount: Int = 0
    }

    private var watchers: [ZnodePath: Watchers] = [:]
    /// The number of recursive watches, by the length of their path. Only ancestors with one of
    /// these lengths are looked up, because a path can have thousands of ancestors.
    private var recursiveLengths: [Int: Int] = [:]
    /// Each mode counts as one watch.
    private(set) var count = 0
    private(set) var summary: WatchSummary = WatchSummary()
    /// Only the watches that concern the data.
    private(set) var dataSummary: WatchSummary = WatchSummary()

    /// The memory for one path of one connection, without the path itself. An estimate.
    private static let entryBytes = 200

    mutating func add(_ modes: WatchModes, on path: ZnodePath, for connection: ClientConnection) {
        let old = connection.watches[path] ?? []
        replace(old, with: old.union(modes), on: path, for: connection)
    }

    mutating func remove(_ modes: WatchModes, on path: ZnodePath, for connection: ClientConnection)
    {
        let old = connection.watches[path] ?? []
        replace(old, with: old.subtracting(modes), on: path, for: connection)
    }

    mutating func removeAll(for connection: ClientConnection) {
        if !connection.watches.isEmpty { summary.connections -= 1 }
        for (path, old) in exchange(&connection.watches, with: [:]) {
            replace(old, with: [], on: path, for: connection)
        }
    }

    private mutating func replace(
        _ old: WatchModes, with new: WatchModes, on path: ZnodePath,
        for connection: ClientConnection
    ) {
        guard old != new else { return }
        summary.connections -= connection.watches.isEmpty ? 0 : 1
        connection.watches[path] = new.isEmpty ? nil : new
        summary.connections += connection.watches.isEmpty ? 0 : 1
        if old.concernsData != new.concernsData {
            countDataWatch(change: new.concernsData ? 1 : -1, on: path, for: connection)
        }
        count += new.rawValue.nonzeroBitCount - old.rawValue.nonzeroBitCount
        let length = path.bytes.count
        if old.isEmpty {
            watchers[path, default: Watchers()].connections.insert(connection)
            summary.watches += 1
            connection.watchBytes += length + Self.entryBytes
        } else if new.isEmpty {
            watchers[path]?.connections.remove(connection)
            watchers[path]?.connections.shrinkIfSparse()
            if watchers[path]?.connections.isEmpty == true { watchers[path] = nil }
            summary.watches -= 1
            connection.watchBytes -= length + Self.entryBytes
            connection.watches.shrinkIfSparse()
        }
        summary.paths = watchers.count
        if old.contains(.recursive) != new.contains(.recursive) {
            let remaining =
                recursiveLengths[length, default: 0] + (new.contains(.recursive) ? 1 : -1)
            recursiveLengths[length] = remaining > 0 ? remaining : nil
        }
    }

    private mutating func countDataWatch(
        change: Int, on path: ZnodePath, for connection: ClientConnection
    ) {
        /// Returns 1 if the count is no longer 0, and -1 if it has become 0.
        func adjust(_ count: inout Int) -> Int {
            count += change
            assert(count >= 0, "a watch was removed twice")
            return count.signum() - (count - change).signum()
        }
        dataSummary.watches += change
        dataSummary.connections += adjust(&connection.dataWatchCount)
        dataSummary.paths += adjust(&watchers[path, default: Watchers()].dataCount)
    }

    func isWatched(_ path: ZnodePath) -> Bool { watchers[path] != nil }

    /// Finds the connections that must be told of an event, and removes the watches that fire only
    /// once. A connection is told once, even if several of its watches fire.
    mutating func fire(_ event: WatchEvent, on path: ZnodePath) -> Set<ClientConnection> {
        let isAboutChildren = event == .childrenChanged
        let firing = event.consumes.union(
            isAboutChildren ? .persistent : [.persistent, .recursive])
        var told = connections(watching: path, with: firing)
        for connection in told { remove(event.consumes, on: path, for: connection) }
        if isAboutChildren || recursiveLengths.isEmpty { return told }
        for (index, byte) in path.bytes.enumerated()
        where byte == UInt8(ascii: "/") && recursiveLengths[max(1, index)] != nil {
            let ancestor = ZnodePath(bytes: Array(path.bytes[..<max(1, index)]))
            told.formUnion(connections(watching: ancestor, with: .recursive))
        }
        return told
    }

    private func connections(
        watching path: ZnodePath, with modes: WatchModes
    ) -> Set<ClientConnection> {
        watchers[path]?.connections.filter { $0.watches[path]?.isDisjoint(with: modes) == false }
            ?? []
    }
}

extension Dictionary {
    /// A dictionary never frees memory by itself, and only its entries count for the limit.
    fileprivate mutating func shrinkIfSparse() {
        if capacity > 256 + 8 * count {
            self = Dictionary(uniqueKeysWithValues: map { ($0.key, $0.value) })
        }
    }
}

extension Set {
    fileprivate mutating func shrinkIfSparse() {
        if capacity > 8 * (count + 1) { self = Set(Array(self)) }
    }
}

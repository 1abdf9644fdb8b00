package import Jute

extension DataTree {
    /// Finds empty containers and expired TTL znodes. A leader deletes them with `deleteContainer`.
    ///
    /// - Parameters:
    ///   - now: The wall clock, in milliseconds since 1970.
    ///   - limit: The search stops when the sum of the paths' `sweepCost` reaches this number.
    /// - Returns: The paths of the znodes to delete.
    /// - Source: docs/internals/zookeeper/semantics.md, "Containers and TTLs".
    package func sweepCandidates(now: Int64, limit: Int = .max) -> [ZnodePath] {
        var paths: [ZnodePath] = []
        var cost = 0
        sweepable.forEach { number in
            let record = store[number]
            let mode = mode(of: ZnodeID(number: number))
            if record.childCount == 0, mode.isExpired(record.stat, now: now) {
                paths.append(ZnodePath(bytes: store.path(of: number)))
                cost += paths[paths.count - 1].sweepCost
            }
            return cost < limit
        }
        return paths
    }
}

/// When the TTL of one znode ends, if it does not change before.
package struct TTLExpiry: Comparable, Sendable {
    /// Milliseconds since 1970.
    package var time: Int64
    /// The numbers of deleted znodes are used again, so it takes both to name a znode.
    fileprivate let number: UInt32
    fileprivate let czxid: Int64

    package var znode: ZnodeID { ZnodeID(number: number) }

    package static func < (one: TTLExpiry, other: TTLExpiry) -> Bool {
        (one.time, one.czxid, one.number) < (other.time, other.czxid, other.number)
    }
}

extension DataTree {
    /// How many containers and TTL znodes there are.
    package var sweepableCount: Int { sweepable.count }

    package var expiries: [TTLExpiry] {
        var all: [TTLExpiry] = []
        sweepable.forEach { number in
            if let expiry = expiry(of: ZnodeID(number: number)) { all.append(expiry) }
            return true
        }
        return all
    }

    /// Nil unless the znode has a TTL and no children.
    package func expiry(of znode: ZnodeID) -> TTLExpiry? {
        let record = store[znode.number]
        guard record.childCount == 0, case .ttl(let ttl) = mode(of: znode) else { return nil }
        return TTLExpiry(
            time: record.stat.mtime &+ ttl, number: znode.number, czxid: record.stat.czxid)
    }

    /// The present expiry of the same znode; nil if it has none, or is gone.
    package func currentExpiry(_ earlier: TTLExpiry) -> TTLExpiry? {
        guard sweepable.contains(earlier.number), let present = expiry(of: earlier.znode) else {
            return nil
        }
        return present.czxid == earlier.czxid ? present : nil
    }
}

extension ZnodePath {
    /// 1 for an ordinary path, and more for a long one. Many long paths could fill the memory,
    /// although the tree stores their common part only once.
    package var sweepCost: Int { 1 + bytes.count / 2_048 }
}

extension ZnodeMode {
    /// Whether the leader may delete a znode with this mode and stat, if the znode has no children.
    func isExpired(_ stat: StoredStat, now: Int64) -> Bool {
        let age = now &- stat.mtime
        return switch self {
        // A container that never had a child is kept for 5 minutes.
        case .container: stat.cversion > 0 || age > 300_000
        case .ttl(let milliseconds): age > milliseconds
        case .persistent, .ephemeral: false
        }
    }
}

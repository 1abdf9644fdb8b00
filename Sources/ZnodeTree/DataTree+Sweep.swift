package import Jute

extension DataTree {
    /// Finds empty containers and expired TTL znodes. A leader deletes them with `deleteContainer`.
    ///
    /// - Parameters:
    ///   - now: The wall clock, in milliseconds since 1970.
    ///   - limit: The search stops when the sum of the paths' `sweepCost` reaches this number.
    /// - Returns: The paths of the znodes to delete.
    /// - Source: docs/internals/semantics.md, "Containers and TTLs".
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

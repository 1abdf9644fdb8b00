import Jute

/// How the transactions that are proposed but not applied change the usage of hard quotas.
///
/// ZooKeeper checks only the applied usage. There, concurrent writes and the operations of one
/// multi can exceed a quota together.
struct OutstandingUsage: Sendable {
    private struct Step: Sendable {
        var zxid: Zxid
        var subject: ZnodePath
        var znodes: Int64
        var bytes: Int64
    }

    private var steps: ArraySlice<Step> = []
    /// The sums of `steps`, by the subtree of the quota. Sums of zero are left out.
    private var sums: [ZnodePath: (znodes: Int64, bytes: Int64)] = [:]

    /// Counts a change of one znode. A change that adds nothing is always allowed.
    ///
    /// - Throws: `.quotaExceeded`.
    mutating func add(
        znodes: Int64, bytes: Int64, at path: ZnodePath, by zxid: Zxid, over tree: DataTree
    ) throws(ErrorCode) {
        guard !tree.quotas.isEmpty, let subject = tree.subtreeWithQuota(around: path) else {
            return
        }
        // A quota must not stop the members' own writes, or the change of quotas.
        guard !SystemPath.isHidden(subject, from: .root),
            let (limits, usage) = tree.quota(of: subject), limits != HardLimits()
        else { return }
        let sum = sums[subject] ?? (0, 0)
        // Clients can write any usage into `zookeeper_stats`, so a sum may overflow.
        guard znodes <= 0 || usage.count &+ sum.znodes &+ znodes <= limits.znodes ?? .max,
            bytes <= 0 || usage.bytes &+ sum.bytes &+ bytes <= limits.bytes ?? .max
        else { throw .quotaExceeded }
        let step = Step(zxid: zxid, subject: subject, znodes: znodes, bytes: bytes)
        steps.append(step)
        count(step, times: 1)
    }

    /// Removes the changes of a request that is refused.
    mutating func rollBack(_ zxid: Zxid) {
        while steps.last?.zxid == zxid { count(steps.removeLast(), times: -1) }
    }

    /// Removes the changes of transactions up to `zxid`, which are now in the tree.
    mutating func forget(through zxid: Zxid) {
        while let first = steps.first, first.zxid <= zxid { count(steps.removeFirst(), times: -1) }
    }

    private mutating func count(_ step: Step, times: Int64) {
        var sum = sums[step.subject] ?? (0, 0)
        sum.znodes += times * step.znodes
        sum.bytes += times * step.bytes
        sums[step.subject] = sum == (0, 0) ? nil : sum
    }
}

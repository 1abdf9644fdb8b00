import Jute
import Zab
import ZnodeTree

/// Decides when a leader deletes empty containers and expired TTL znodes.
struct ExpiredZnodeSweeper {
    private let interval: Milliseconds
    private var nextSearch: Milliseconds
    private var expiries: ExpirySchedule?
    /// The last transaction of the previous sweep. The next one waits until it is committed.
    private var lastSwept = Zxid.zero

    init(_ tree: DataTree, _ options: Replica.Options, now: Milliseconds) {
        interval = options.sweepIntervalMs
        nextSearch = now + options.sweepIntervalMs
        expiries = options.expiresPromptly ? ExpirySchedule(tree) : nil
    }

    mutating func applied(_ result: TxnResult, to served: ServedTree) {
        expiries?.applied(result, to: served)
    }

    /// The znodes to delete now. `time` is the wall clock.
    mutating func dueZnodes(in served: ServedTree, committed: Zxid, time: Int64, now: Milliseconds)
        -> [ZnodePath]
    {
        guard committed >= lastSwept else { return [] }
        let maxCount = 1_000
        guard now >= nextSearch else {
            return expiries?.dueZnodes(at: time, in: served.view(), limit: maxCount) ?? []
        }
        let candidates = served.read { $0.sweepCandidates(now: time, limit: maxCount) }
        // If there are more candidates, the next call deletes them.
        if candidates.reduce(0, { $0 + $1.sweepCost }) < maxCount { nextSearch = now + interval }
        return candidates
    }

    mutating func proposed(through zxid: Zxid) { lastSwept = zxid }
}

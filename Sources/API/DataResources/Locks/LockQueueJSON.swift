import JSON
import Pipeline
import ZnodeTree

extension JSONWriter {
    /// Writes a contender. `position` is the number of other contenders that this one has to wait
    /// for.
    mutating func queuePosition(_ contender: LockQueue.Contender, _ position: Int) {
        member("token", utf8: contender.name)
        member("zxid", contender.czxid)
        if position > 0 {
            member("position", position)
        }
    }

    /// Writes the holders and the queue of a lock, or the leader and the candidates of an election.
    mutating func lockQueue(_ contention: LockQueue, _ kind: LockQueueKind) {
        let (holders, queue) = contention.parted
        switch kind {
        case .lock:
            objects("holders", elements: holders) { $0.contender($1, kind) }
            objects("queue", elements: queue) { $0.contender($1, kind) }
        case .election:
            key("leader")
            if let leader = holders.first { object { $0.contender(leader, kind) } } else { null() }
            objects("candidates", elements: queue) { $0.contender($1, kind) }
        }
    }

    private mutating func contender(_ contender: LockQueue.Contender, _ kind: LockQueueKind) {
        member("token", utf8: contender.name)
        member("zxid", contender.czxid)
        if kind == .lock {
            member("mode", contender.isShared ? "shared" : "exclusive")
        }
        member("session", contender.stat.ephemeralOwner)
        member("since", contender.stat.ctime)
        if let value = contender.data { data(value) }
    }
}

import Basics
import Jute
import Zab
import ZnodeTree

/// When a member renews its `DiskMark`: half a minute after a client's change that no mark covers. So an
/// idle ensemble writes nothing.
struct DiskMarkSchedule {
    private static let interval: Milliseconds = 30_000

    private var dueAt: Milliseconds?

    mutating func note(_ applied: TxnResult, now: @autoclosure () -> Milliseconds) {
        guard dueAt == nil,
            applied.changes.contains(where: { !SystemPath.isHidden($0.path, from: .root) })
        else { return }
        retry(now: now())
    }

    mutating func retry(now: Milliseconds) { dueAt = dueAt ?? now + Self.interval }

    mutating func takeDue(now: Milliseconds) -> Bool {
        guard let due = dueAt, due <= now else { return false }
        dueAt = nil
        return true
    }
}

import Dispatch
import Node
import Storage
import Synchronization

/// Asks a node to remove old files for its backups, one request at a time.
final class SpaceReclaimer: Sendable {
    private let node: Node
    private let isAsking: Atomic<Bool> = Atomic(false)

    init(_ node: Node) { self.node = node }

    /// Waits only briefly: the node may be busy with a long snapshot, while its log fills the disk.
    ///
    /// - Returns: Nil if the node is busy.
    func reclaim(_ freeBytes: Int, among kinds: Set<PurgePlanner.Kind>) -> ReclaimResult? {
        if isAsking.exchange(true, ordering: .relaxed) { return nil }
        let answer = Mutex<ReclaimResult?>(nil)
        let answered = DispatchSemaphore(value: 0)
        node.reclaim(freeBytes: freeBytes, among: kinds) { [self] reclaimed in
            answer.withLock { $0 = reclaimed }
            isAsking.store(false, ordering: .relaxed)
            answered.signal()
        }
        _ = answered.wait(timeout: .now() + .milliseconds(250))
        return answer.withLock { $0 }
    }
}

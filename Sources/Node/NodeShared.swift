import NIOCore
import Replica
import Synchronization
import Zab

/// What the replica's thread shares with all other threads.
final class NodeShared: Sendable {
    /// Work for the replica's thread. It is dropped if the node has stopped.
    typealias Job = @Sendable (NodeLoop, Replica) -> Void

    let eventLoop: any EventLoop
    /// Nil until the node is ready. Until then, jobs wait. Nil again after the node has stopped, so
    /// that waiting jobs do not keep the data directory open and locked.
    let loop: NIOLoopBoundBox<NodeLoop?>
    let mailbox = Mailbox<Job>()
    let waits: WaitService
    let endedSessions = EndedSessions()
    let batchListener = BatchListener()
    /// The status after the last change.
    private let published = Mutex<NodeStatus?>(nil)
    /// The index of the role in `roles`, plus 8 if the node has served its state. An atomic number
    /// can be read without a lock.
    private let brief = Atomic<UInt8>(0)

    private let publishedAt = Atomic<Milliseconds>(0)
    private let longestSilence: Milliseconds

    private static let roles: [Status.Role] = [.looking, .following, .leading, .observing]

    /// - Parameters:
    ///   - eventLoop: The replica's thread.
    ///   - longestSilence: After this time without a new status, `isStuck` is true.
    ///   - waits: The node's waiters.
    init(_ eventLoop: any EventLoop, longestSilence: Milliseconds, waits: WaitService) {
        self.eventLoop = eventLoop
        self.longestSilence = longestSilence
        loop = .makeEmptyBox(eventLoop: eventLoop)
        self.waits = waits
    }

    func post(_ job: @escaping Job) {
        guard mailbox.put(job) else { return }
        eventLoop.execute { [loop] in loop.value?.drainMailbox() }
    }

    func publish(_ status: NodeStatus) {
        published.withLock { $0 = status }
        publishedAt.store(monotonicMillis(), ordering: .relaxed)
        let role = UInt8(Self.roles.firstIndex(of: status.role) ?? 0)
        brief.store(role | (status.hasServed ? 8 : 0), ordering: .releasing)
    }

    var standing: NodeStanding {
        let brief = brief.load(ordering: .acquiring)
        return NodeStanding(role: Self.roles[Int(brief & 7)], hasServed: brief & 8 != 0)
    }

    /// Whether the replica's thread has done nothing for so long that the other servers have
    /// disconnected this node. Probably its disk hangs. Work for this thread would get no answer.
    var isStuck: Bool {
        monotonicMillis() - publishedAt.load(ordering: .relaxed) > longestSilence
    }

    var status: NodeStatus {
        guard var status = published.withLock({ $0 }) else {
            preconditionFailure("the status is published before the node can be asked")
        }
        if isStuck { status.protocolStatus.leave() }
        return status
    }
}

/// An action that is called at the end of each batch. It is set once, before the node starts.
final class BatchListener: Sendable {
    /// The closure must be in a struct. A `Mutex` with a closure as its value would wrap this
    /// closure in another closure at every access. So each call would be slower than the call
    /// before it.
    private struct Listener: Sendable {
        var batchEnded: @Sendable () -> Void
    }

    private let listener = Mutex(Listener(batchEnded: {}))

    func set(_ action: @escaping @Sendable () -> Void) {
        listener.withLock { $0 = Listener(batchEnded: action) }
    }

    func batchEnded() {
        listener.withLock { $0 }.batchEnded()
    }
}

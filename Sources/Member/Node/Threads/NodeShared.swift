import Dispatch
import NIOCore
import NodeCore
import PeerTransport
import Storage
import Synchronization
import Zab

/// What the replica's thread shares with all other threads.
final class NodeShared: NodeThreads {

    let eventLoop: any EventLoop
    /// Nil until the node is ready. Until then, jobs wait. Nil again after the node has stopped, so
    /// that waiting jobs do not keep the data directory open and locked.
    let loop: NIOLoopBoundBox<NodeLoop?>
    let mailbox = Mailbox<NodeThreads.Job>()
    let waits: WaitService
    let endedSessions = EndedSessions()
    let changeMarks: NewChangeMarks = NewChangeMarks()
    let batchListener = BatchListener()

    init(_ eventLoop: any EventLoop, waits: WaitService) {
        self.eventLoop = eventLoop
        self.waits = waits
        loop = .makeEmptyBox(eventLoop: eventLoop)
    }

    var now: Milliseconds { monotonicMillis() }
    var wallClock: Duration { WallClock.now }

    func makeQueue(_ name: QueueName) -> any WorkQueue {
        DispatchQueue(label: "aviary.\(name)", qos: .utility)
    }

    func post(_ job: @escaping NodeThreads.Job) {
        guard mailbox.put(job) else { return }
        eventLoop.execute { [loop] in loop.value?.runPostedBatch() }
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

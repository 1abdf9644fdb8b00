package import Zab

/// A serial queue beside the replica's thread. Each kind of slow work has its own, so that none
/// waits for another.
package protocol WorkQueue: Sendable {
    func run(after delay: Milliseconds, _ work: @escaping @Sendable () -> Void)
    /// Blocks until the work that is due has ended.
    func drain()
}

extension WorkQueue {
    func run(_ work: @escaping @Sendable () -> Void) { run(after: 0, work) }
}

package enum QueueName: String, Sendable {
    case snapshot, logReading, space, recovery, memoryCheck
}

/// The clocks and threads of a node, real or simulated. Any thread may use them.
package protocol NodeThreads: AnyObject, Sendable {
    typealias Job = @Sendable (Core) -> Void

    /// A clock that never goes back.
    var now: Milliseconds { get }
    /// Time since 1970.
    var wallClock: Duration { get }
    func makeQueue(_ name: QueueName) -> any WorkQueue
    /// Passes a job to `Core.run` on the replica's thread. It is dropped if the node has stopped.
    func post(_ job: @escaping Job)
}

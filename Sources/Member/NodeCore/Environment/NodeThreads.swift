package import Storage
package import Zab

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

import PeerTransport
import Synchronization

/// Repeats actions, each with a pause in between, until they are stopped.
package final class PeriodicTasks: Sendable {
    private let tasks = Mutex<[Task<Void, Never>]>([])

    package init() {}

    /// Starts to repeat an action.
    ///
    /// - Parameters:
    ///   - pause: The time between the end of one action and the beginning of the next action.
    ///     `SharedTimer` can round it.
    ///   - owner: The object that the action needs. When it is released, the action is not repeated
    ///     any more.
    ///   - action: The action.
    package func start<Owner: AnyObject & Sendable>(
        pause: Duration, of owner: Owner, _ action: @escaping @Sendable (Owner) async -> Void
    ) {
        let task = Task { [weak owner] in
            repeat {
                // The owner is not kept alive during the pause.
                if let owner { await action(owner) } else { return }
            } while await SharedTimer.sleep(for: pause)
        }
        tasks.withLock { $0.append(task) }
    }

    /// Cancels all actions, and returns when they have ended.
    package func stop() async {
        let running = tasks.withLock { exchange(&$0, with: []) }
        for task in running { task.cancel() }
        for task in running { await task.value }
    }
}

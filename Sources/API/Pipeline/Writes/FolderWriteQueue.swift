import Jute
import Synchronization

/// Lets this node's writes that would collide in one folder run one after the other. It only saves
/// transactions: the guards of each write still decide.
final class FolderWriteQueue: Sendable {
    /// A sleep until the request's deadline, which is cancelled when its turn has come.
    typealias Ticket = Task<Void, any Error>

    /// The first ticket has the turn.
    private let queues: Mutex<[ZnodePath: [Ticket]]> = Mutex([:])

    /// Waits for the turn, or until the deadline. The caller must call `leave` in both cases.
    func enter(_ folder: ZnodePath, until deadline: ContinuousClock.Instant) async -> Ticket {
        let ticket = Task { try await Task.sleep(until: deadline) }
        change(folder) { $0.append(ticket) }
        _ = await ticket.result
        return ticket
    }

    func leave(_ folder: ZnodePath, _ ticket: Ticket) {
        change(folder) { $0.removeAll { $0 == ticket } }
    }

    private func change(_ folder: ZnodePath, _ body: (inout [Ticket]) -> Void) {
        let first = queues.withLock { queues in
            var queue = queues.removeValue(forKey: folder) ?? []
            body(&queue)
            if !queue.isEmpty { queues[folder] = queue }
            return queue.first
        }
        first?.cancel()
    }
}

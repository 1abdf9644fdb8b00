import Synchronization

/// Keeps the removal of old files apart from a TRUNC or SNAP, which runs on another thread.
///
/// A TRUNC or SNAP moves files, and changes which of them are needed. So a cleanup that was planned
/// before it or during it must not go on. A TRUNC or SNAP waits only for one step of a cleanup.
final class CleanupGate: Sendable {
    /// Valid until the gate closes.
    struct Ticket {
        fileprivate let number: Int
    }

    private let state = Mutex((closings: 0, isOpen: true))

    /// The ticket for a cleanup that is planned now; nil while the gate is closed.
    var ticket: Ticket? { state.withLock { $0.isOpen ? Ticket(number: $0.closings) : nil } }

    /// Performs a step of a cleanup, if its ticket is still valid.
    ///
    /// - Returns: Whether the step was performed.
    /// - Throws: The error of the step.
    @discardableResult
    func perform(
        with ticket: Ticket?, _ step: () throws(StorageError) -> Void
    ) throws(StorageError) -> Bool {
        try state.withLock { state throws(StorageError) in
            guard ticket?.number == state.closings else { return false }
            try step()
            return true
        }
    }

    func close() { state.withLock { $0 = ($0.closings + 1, false) } }

    func open() { state.withLock { $0.isOpen = true } }
}

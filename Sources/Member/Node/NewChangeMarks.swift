import Monitoring
import Synchronization
import ZnodeTree

/// Passes the marks of applied transactions from the replica's thread to the timeline.
final class NewChangeMarks: Sendable {
    /// The timeline takes them four times a second. The limit is for a node that has no gateway.
    private static let limit: Int = 50_000

    private let marks: Mutex<[ChangeMark]> = Mutex([])

    func applied(_ result: borrowing TxnResult) {
        guard let mark = ChangeMark(result) else { return }
        marks.withLock { if $0.count < Self.limit { $0.append(mark) } }
    }

    func take() -> [ChangeMark] { marks.withLock { exchange(&$0, with: []) } }
}

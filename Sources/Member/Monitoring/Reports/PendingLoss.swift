package import JSON
import Jute
package import NodeCore
import Zab

/// How much a held member would lose by joining. Every reader of the status may see it, so it has no
/// paths and no values.
package struct PendingLoss: Equatable, Sendable, JSONWritable {
    /// Nil if the member would lose all its data.
    private var transactions: Int64?
    /// The writes in the member's log, without those to the system's znodes.
    private var writes: Int64
    /// The time of the newest of these writes, in milliseconds since 1970.
    private var lastWrite: Int64?

    package init(_ report: RecoveryReport) {
        transactions = if case .wouldLose(let lost) = report.hold { Int64(lost.count) } else { nil }
        writes = report.writesByPath.reduce(0) { $0 + Int64($1.writes) }
        lastWrite = report.writesByPath.map(\.time).max()
    }

    /// Reads what `write` has written.
    init?(_ json: JSONValue?) {
        guard let writes = json?["writes"]?.figure else { return nil }
        self.writes = writes
        transactions = json?["transactions"]?.figure
        lastWrite = json?["lastWrite"]?.figure
    }

    package func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("transactions", transactions)
            json.member("writes", writes)
            json.member("lastWrite", lastWrite)
        }
    }
}

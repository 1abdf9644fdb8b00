import Jute

/// Collects what a recovery report says about the transactions that a held member would lose.
struct WritesAtStake {
    private static let maxTransactions: Int = 1_000
    private static let maxPathsPerTransaction: Int = 10
    private static let maxRows: Int = 50

    private var recent: [RecoveryReport.Transaction] = []
    private var summary: WriteSummary = WriteSummary()

    /// The newest transactions, the oldest first.
    var transactions: [RecoveryReport.Transaction] { recent.suffix(Self.maxTransactions) }

    /// The writes of all transactions, without those to the system's znodes.
    var byPath: [WriteSummary.Row] { summary.rows(atMost: Self.maxRows) }

    /// Adds the next transaction of the log. `record` is nil if it is unreadable.
    mutating func add(_ record: TxnRecord?, zxid: Zxid) {
        let time = record?.header.time ?? 0
        let paths = record?.txn.paths ?? []
        for path in paths where !SystemPath.isHidden(path, from: .root) {
            summary.record(path, zxid: zxid, time: time)
        }
        recent.append(
            .init(zxid: zxid, time: time, paths: Array(paths.prefix(Self.maxPathsPerTransaction))))
        if recent.count > 2 * Self.maxTransactions { recent.removeFirst(Self.maxTransactions) }
    }
}

extension Txn {
    /// The paths that the transaction changes, if it contains them.
    fileprivate var paths: [ZnodePath] {
        switch self {
        case .create(let create): [create.path]
        case .delete(let path, _), .setData(let path, _, _), .reconfig(let path, _, _),
            .setACL(let path, _, _):
            [path]
        case .closeSession(let paths): paths ?? []
        case .multi(let txns): txns.contains { $0.type == .error } ? [] : txns.flatMap(\.paths)
        case .check, .createSession, .error: []
        }
    }
}

import History
import Jute
import ZnodeTree

/// The transactions that the members of a `HistoryTrial` apply, drawn from its seed.
struct CommittedLog {
    private static let paths: [ZnodePath] = ["/a", "/b", "/c"]

    private(set) var results: [TxnResult] = []
    private var tree: DataTree = DataTree()
    private var zxid: Zxid = Zxid(epoch: 1, counter: 0)

    mutating func beginEpoch() { zxid = Zxid(epoch: zxid.epoch + 1, counter: 0) }

    /// `time` is in milliseconds.
    mutating func append(at time: Int64, using random: inout SeededGenerator) {
        zxid = zxid.next
        let txn = draw(using: &random)
        let header = TxnHeader(session: .none, cxid: 0, zxid: zxid, time: time, type: txn.type)
        results.append(tree.apply(TxnRecord(header: header, txn: txn, digest: nil)))
    }

    private func draw(using random: inout SeededGenerator) -> Txn {
        // The history has no record of a transaction that changes nothing.
        if random.oneIn(6) { return .error(.noNode) }
        let path = Self.paths[Int.random(in: Self.paths.indices, using: &random)]
        let data = [UInt8](
            repeating: .random(in: 1...200, using: &random),
            count: .random(in: 1...60, using: &random))
        guard let stat = tree.stat(of: path) else {
            return .create(
                CreateTxn(
                    path: path, data: data, acl: ACL.open,
                    mode: .ordinary(ephemeral: false, create2: false), parentCVersion: -1))
        }
        return switch Int.random(in: 0..<8, using: &random) {
        case 0: .delete(path: path, container: false)
        case 1: .setACL(path: path, acl: ACL.open, version: stat.aversion + 1)
        default: .setData(path: path, data: data, version: stat.version + 1)
        }
    }
}

extension Sequence where Element == TxnResult {
    /// Those that a history must have between two zxids.
    func recorded(after: Zxid, through: Zxid) -> [TxnResult] {
        filter { $0.zxid > after && $0.zxid <= through && !$0.changes.isEmpty }
    }
}

import Basics
import DequeModule
import Jute
import ZnodeTree

/// The recent part of the history, which is in memory: all transactions after `base`.
struct HistoryWindow {
    private(set) var base: Zxid
    private(set) var transactions: Deque<HistoricTransaction> = []
    /// The approximate size of each transaction.
    private(set) var sizes: Deque<TransactionSize> = []
    private(set) var size: TransactionSize = TransactionSize()
    private(set) var acls: GivenACLs = GivenACLs()

    init(after base: Zxid) { self.base = base }

    /// - Returns: The size of the transaction.
    mutating func append(_ transaction: HistoricTransaction) -> TransactionSize {
        let added = transaction.size
        transactions.append(transaction)
        sizes.append(added)
        size += added
        // A loop over the elements would copy each change.
        for index in transaction.changes.indices
        where transaction.changes[index].kind != .dataChanged {
            acls.add(transaction.changes[index], at: transaction.zxid)
        }
        return added
    }

    mutating func removeFirst() {
        let oldest = transactions.removeFirst()
        size -= sizes.removeFirst()
        base = oldest.zxid
        acls.remove(oldest)
    }

    /// The size of the transactions after a zxid. It takes as long as they are many.
    func size(after zxid: Zxid) -> TransactionSize {
        sizes[transactions.firstIndex(after: zxid)...].reduce(into: TransactionSize(), +=)
    }

    /// The last transactions up to a zxid, at most `limit`.
    ///
    /// - Returns: `transactions` has every transaction after the zxid `after`, up to `zxid`. Nil if
    ///   the transaction `zxid` is no longer here.
    func transactions(through zxid: Zxid, limit: Int)
        -> (transactions: [HistoricTransaction], after: Zxid)?
    {
        guard zxid > base else { return nil }
        let end = transactions.firstIndex(after: zxid)
        let start = max(0, end - limit)
        return (
            Array(transactions[start..<end]), start == 0 ? base : transactions[start].zxid.previous
        )
    }
}

extension RandomAccessCollection where Element == HistoricTransaction, Index == Int {
    /// The index of the first transaction after a zxid.
    func firstIndex(after zxid: Zxid) -> Int { partitionIndex(where: { $0.zxid > zxid }) }
}

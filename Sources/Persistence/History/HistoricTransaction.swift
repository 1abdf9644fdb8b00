package import Jute
package import ZnodeTree

/// A committed transaction in the history: its changes, and the state of each changed znode after
/// the transaction.
package struct HistoricTransaction: Equatable, Sendable {
    package var zxid: Zxid
    /// The leader's wall clock, in milliseconds since 1970. A later transaction may have an earlier
    /// time.
    package var time: Int64
    package var session: SessionID
    package var operation: OperationCode
    /// The changes in the order in which they happened; never empty.
    package var changes: [Change]
    /// See `TxnRecord.author`.
    package var author: String?
    package var purpose: Purpose?
    /// False if 0.9 has stored the transaction, and for kinds of transactions that write no values.
    package var knowsPurpose: Bool = false

    package init(
        zxid: Zxid, time: Int64, session: SessionID, operation: OperationCode, changes: [Change],
        author: String? = nil
    ) {
        self.zxid = zxid
        self.time = time
        self.session = session
        self.operation = operation
        self.changes = changes
        self.author = author
    }
}

extension HistoricTransaction {
    /// Events have the data that a transaction has replaced or deleted, at least up to this size. A
    /// recursive delete can remove more than fits into an answer.
    package static let maxPreviousBytes = 8 << 20

    package init(_ result: borrowing TxnResult) {
        self.init(
            zxid: result.zxid, time: result.header.time, session: result.header.session,
            operation: result.header.type, changes: result.changes, author: result.author)
        knowsPurpose = operation.rawValue > 0 && operation != .setACL
        purpose = knowsPurpose ? result.purpose : nil
    }

    /// The files have the purpose in the upper half of the operation, which 0.9 leaves zero.
    var storedOperation: Int32 {
        get { operation.rawValue | (knowsPurpose ? purpose?.rawValue ?? Self.noPurpose : 0) << 16 }
        set {
            knowsPurpose = newValue >> 16 > 0
            purpose = knowsPurpose ? Purpose(rawValue: newValue >> 16) : nil
            operation = OperationCode(rawValue: knowsPurpose ? newValue & 0xFFFF : newValue)
        }
    }

    private static let noPurpose: Int32 = 0x7F

    /// The approximate size in memory.
    var size: TransactionSize {
        var counted = ACLNumbers()
        // Counts each ACL once, because znodes share ACLs, and an ACL may be very large.
        func newBytes(_ acl: [ACL]) -> Int {
            guard !counted.isFirst(acl), !acl.isOpen, counted.add(acl).isNew else { return 0 }
            return acl.reduce(0) {
                $0 + $1.identity.scheme.utf8.count + $1.identity.id.utf8.count + 48
            }
        }
        var size = TransactionSize(total: 64)
        // A loop over the elements would copy each change.
        for index in changes.indices {
            let acl = newBytes(changes[index].znode.acl)
            let isNew = changes[index].kind == .created || changes[index].kind == .aclChanged
            size.total +=
                changes[index].path.bytes.count + (changes[index].data?.count ?? 0) + 560
                + (isNew ? acl : 0)
            size.oldACLs += isNew ? 0 : acl
            if changes[index].kind.changesParent, let parent = changes[index].parent?.acl {
                size.oldACLs += newBytes(parent)
            }
            if let replaced = changes[index].replaced.acl { size.oldACLs += newBytes(replaced) }
            size.shared += changes[index].replaced.data?.count ?? 0
        }
        size.shared += size.oldACLs
        size.total += size.shared
        return size
    }
}

extension [Change] {
    /// Removes the data that were replaced or deleted, because they may be large.
    mutating func forgetReplacedData() {
        for index in indices { self[index].replaced.data = nil }
    }
}

struct TransactionSize: Equatable, Sendable {
    var total = 0
    /// The size of the data and ACLs that the tree had before the transaction; a part of `total`.
    /// They were already in memory, so they do not increase the memory in use.
    var shared = 0
    /// The part of `shared` that is ACLs. Each transaction writes them to the disk again, however
    /// small its request was.
    var oldACLs = 0
    /// The memory that only the transaction needs.
    var new: Int { total - shared }

    static func += (size: inout TransactionSize, other: TransactionSize) {
        size.total += other.total
        size.shared += other.shared
        size.oldACLs += other.oldACLs
    }

    static func -= (size: inout TransactionSize, other: TransactionSize) {
        size.total -= other.total
        size.shared -= other.shared
        size.oldACLs -= other.oldACLs
    }
}

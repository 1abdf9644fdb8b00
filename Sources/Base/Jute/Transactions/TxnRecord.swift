/// A transaction as it is proposed and logged: header, body and, if there is one, the digest.
///
/// - Source: docs/internals/zookeeper/files.md, "Payload of a record".
package struct TxnRecord: Equatable, Sendable {
    package let header: TxnHeader
    package let txn: Txn
    /// Nil for error transactions, and for transactions of ZooKeeper before 3.6.
    package let digest: TxnDigest?
    /// The stored form of a `Attribution`. It follows the digest, where ZooKeeper stops
    /// reading.
    package let author: String?
    /// It follows the author.
    package let purpose: Purpose?
    /// The bytes of the transaction, as in a log record and in a PROPOSAL.
    package let payload: [UInt8]

    package init(
        header: TxnHeader, txn: Txn, digest: TxnDigest?, author: String? = nil,
        purpose: Purpose? = nil
    ) {
        self.author = digest == nil ? nil : author
        self.purpose = digest == nil ? nil : purpose
        self.header = header
        self.txn = txn
        self.digest = digest
        var writer = JuteWriter(
            reserving: TxnHeader.size + txn.likelyBytes + TxnDigest.size
                + (author.map { $0.utf8.count + 8 } ?? 0))
        header.write(to: &writer)
        txn.writeBody(to: &writer)
        digest?.write(to: &writer)
        if let author = self.author {
            writer.write(int: Self.authorMark)
            writer.write(string: author)
        }
        if let purpose = self.purpose {
            writer.write(int: Self.purposeMark)
            writer.write(int: purpose.rawValue)
        }
        payload = writer.bytes
    }

    package init(payload: [UInt8]) throws(JuteError) {
        self.payload = payload
        var reader = JuteReader(payload)
        header = try TxnHeader(from: &reader)
        txn = try Txn(type: header.type, from: &reader)
        digest = reader.remaining >= TxnDigest.size ? try TxnDigest(from: &reader) : nil
        var mark = digest != nil && reader.remaining >= 8 ? try reader.readInt() : 0
        author = mark == Self.authorMark ? try reader.readString() : nil
        if mark == Self.authorMark { mark = reader.remaining >= 8 ? try reader.readInt() : 0 }
        purpose = mark == Self.purposeMark ? Purpose(rawValue: try reader.readInt()) : nil
    }

    /// `AVau` in ASCII.
    private static var authorMark: Int32 { 0x4156_6175 }
    /// `AVpu` in ASCII.
    private static var purposeMark: Int32 { 0x4156_7075 }

    /// Whether this is a multi that has failed. ZooKeeper servers have two forms of such a
    /// transaction, so its bytes cannot be compared.
    package var isFailedMulti: Bool {
        guard case .multi(let txns) = txn else { return false }
        return txns.contains { $0.type == .error }
    }
}

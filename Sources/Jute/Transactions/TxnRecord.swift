/// A transaction as it is proposed and logged: header, body and, if there is one, the digest.
///
/// - Source: docs/internals/files.md, "Payload of a record".
package struct TxnRecord: Equatable, Sendable {
    package let header: TxnHeader
    package let txn: Txn
    /// Nil for error transactions, and for transactions of ZooKeeper before 3.6.
    package let digest: TxnDigest?
    /// The bytes of the transaction, as in a log record and in a PROPOSAL.
    package let payload: [UInt8]

    package init(header: TxnHeader, txn: Txn, digest: TxnDigest?) {
        self.header = header
        self.txn = txn
        self.digest = digest
        var writer = JuteWriter(reserving: TxnHeader.size + txn.likelyBytes + TxnDigest.size)
        header.write(to: &writer)
        txn.writeBody(to: &writer)
        digest?.write(to: &writer)
        payload = writer.bytes
    }

    package init(payload: [UInt8]) throws(JuteError) {
        self.payload = payload
        var reader = JuteReader(payload)
        header = try TxnHeader(from: &reader)
        txn = try Txn(type: header.type, from: &reader)
        digest = reader.remaining >= TxnDigest.size ? try TxnDigest(from: &reader) : nil
    }

    /// Whether this is a multi that has failed. ZooKeeper servers have two forms of such a
    /// transaction, so its bytes cannot be compared.
    package var isFailedMulti: Bool {
        guard case .multi(let txns) = txn else { return false }
        return txns.contains { $0.type == .error }
    }
}

/// The 32 bytes in front of every transaction, in the log and in a PROPOSAL.
package struct TxnHeader: Equatable, Sendable {
    /// The session that sent the request.
    package var session: SessionID
    /// The number that the client gave to the request.
    package var cxid: Int32
    package var zxid: Zxid
    /// The leader's wall clock when it created the transaction, in milliseconds since 1970.
    package var time: Int64
    package var type: OperationCode

    package static let size = 32

    package init(
        session: SessionID, cxid: Int32, zxid: Zxid, time: Int64, type: OperationCode
    ) {
        self.session = session
        self.cxid = cxid
        self.zxid = zxid
        self.time = time
        self.type = type
    }

    package init(from reader: inout JuteReader) throws(JuteError) {
        session = try reader.readSessionID()
        cxid = try reader.readInt()
        zxid = try reader.readZxid()
        time = try reader.readLong()
        type = OperationCode(rawValue: try reader.readInt())
    }

    package func write(to writer: inout JuteWriter) {
        writer.write(sizeBytes: Self.size) { fields in
            fields.put(bigEndian: session.rawValue)
            fields.put(bigEndian: cxid)
            fields.put(bigEndian: zxid.rawValue)
            fields.put(bigEndian: time)
            fields.put(bigEndian: type.rawValue)
        }
    }
}

/// The digest that a tree must have after a transaction was applied. In a record, it comes after
/// the body of the transaction.
package struct TxnDigest: Equatable, Sendable {
    /// The version of the algorithm; only 2 is in use.
    package var version = TxnDigest.currentVersion
    package var treeDigest: UInt64

    package static let size = 12
    package static let currentVersion: Int32 = 2

    package init(treeDigest: UInt64) {
        self.treeDigest = treeDigest
    }

    package init(from reader: inout JuteReader) throws(JuteError) {
        version = try reader.readInt()
        treeDigest = UInt64(bitPattern: try reader.readLong())
    }

    package func write(to writer: inout JuteWriter) {
        writer.write(int: version)
        writer.write(long: Int64(bitPattern: treeDigest))
    }
}

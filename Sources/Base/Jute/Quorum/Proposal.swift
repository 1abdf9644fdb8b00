/// A transaction that a leader has proposed: its zxid and its bytes. Every server stores exactly
/// these bytes in its log.
package struct Proposal: Equatable, Sendable {
    package var zxid: Zxid
    package var payload: [UInt8]

    package init(zxid: Zxid, payload: [UInt8]) {
        self.zxid = zxid
        self.payload = payload
    }

    /// Whether the transaction changes the members. Its type is the end of its `TxnHeader`.
    package var isReconfig: Bool {
        payload.count > 32 && payload[31] == OperationCode.reconfig.rawValue
            && payload[28..<31].allSatisfy { $0 == 0 }
    }
}

// Aviary leaders add a checksum to everything that becomes a part of a learner's data, because
// TCP's own checksum does not find all changed bits. ZooKeeper servers ignore the added checksum.
extension Proposal {
    /// The checksum of the zxid and the payload.
    package var checksum: UInt32 {
        var sum = CRC32()
        sum.update(bigEndian: zxid.rawValue)
        payload.withUnsafeBytes { sum.update($0) }
        return sum.value
    }
}

/// A packet between a learner and its leader. Packets follow each other without a length prefix.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "Packets".
@usableFromInline
package struct QuorumPacket: Equatable, Sendable {
    @usableFromInline
    package struct Kind: RawRepresentable, Hashable, Sendable {
        @usableFromInline package var rawValue: Int32

        @inlinable
        package init(rawValue: Int32) {
            self.rawValue = rawValue
        }

        package static var request: Kind { Kind(rawValue: 1) }
        package static var proposal: Kind { Kind(rawValue: 2) }
        package static var ack: Kind { Kind(rawValue: 3) }
        package static var commit: Kind { Kind(rawValue: 4) }
        package static var ping: Kind { Kind(rawValue: 5) }
        package static var revalidate: Kind { Kind(rawValue: 6) }
        package static var sync: Kind { Kind(rawValue: 7) }
        package static var inform: Kind { Kind(rawValue: 8) }
        package static var commitAndActivate: Kind { Kind(rawValue: 9) }
        package static var newLeader: Kind { Kind(rawValue: 10) }
        package static var followerInfo: Kind { Kind(rawValue: 11) }
        package static var upToDate: Kind { Kind(rawValue: 12) }
        package static var diff: Kind { Kind(rawValue: 13) }
        package static var trunc: Kind { Kind(rawValue: 14) }
        package static var snap: Kind { Kind(rawValue: 15) }
        package static var observerInfo: Kind { Kind(rawValue: 16) }
        package static var leaderInfo: Kind { Kind(rawValue: 17) }
        package static var ackEpoch: Kind { Kind(rawValue: 18) }
        package static var informAndActivate: Kind { Kind(rawValue: 19) }
        /// Only Aviary servers send this, and only to each other.
        package static var heartbeat: Kind { Kind(rawValue: 100) }
    }

    package var kind: Kind
    /// `Proposal.checksum`. It is sent in the place of `identities`, as one identity of the scheme
    /// `crc32`, in hex digits without leading zeros.
    package var checksum: UInt32?
    package var zxid: Zxid
    /// Null is not the same as empty data. If a learner answers a PING with null, a Java leader
    /// closes the connection.
    package var data: [UInt8]?
    package var identities: [Identity]?

    package init(
        _ kind: Kind, zxid: Zxid, data: [UInt8]? = nil, identities: [Identity]? = nil,
        checksum: UInt32? = nil
    ) {
        self.kind = kind
        self.zxid = zxid
        self.data = data
        self.identities = identities
        self.checksum = checksum
    }

    /// A list of one identity, up to the end of its scheme.
    private static let checksumHead: [UInt8] = [0, 0, 0, 1, 0, 0, 0, 5] + "crc32".utf8

    /// `write` needs at most this many bytes.
    package var maxBytes: Int {
        var size = 44 + (data?.count ?? 0)
        guard let identities else { return size }
        for identity in identities {
            size += 8 + identity.scheme.utf8.count + identity.id.utf8.count
        }
        return size
    }

    package func write(to fields: inout ByteCursor) {
        fields.put(bigEndian: kind.rawValue)
        fields.put(bigEndian: zxid.rawValue)
        fields.put(bigEndian: Int32(data?.count ?? -1))
        if let data { fields.put(bytes: data) }
        if let checksum {
            let digits = max(1, 8 - checksum.leadingZeroBitCount / 4)
            fields.put(bytes: Self.checksumHead)
            fields.put(bigEndian: Int32(digits))
            for place in (0..<digits).reversed() {
                fields.put(bigEndian: hexDigit(UInt8(checksum &>> (4 * place) & 15)))
            }
            return
        }
        fields.put(bigEndian: Int32(identities?.count ?? -1))
        guard let identities else { return }
        func put(_ text: inout String) {
            text.withUTF8 { utf8 in
                fields.put(bigEndian: Int32(utf8.count))
                fields.put(UnsafeRawBufferPointer(utf8))
            }
        }
        for var identity in identities {
            put(&identity.scheme)
            put(&identity.id)
        }
    }

    package init(from reader: inout JuteReader) throws(JuteError) {
        kind = Kind(rawValue: try reader.readInt())
        zxid = try reader.readZxid()
        data = try reader.readBuffer()
        if kind == .proposal || kind == .inform || kind == .informAndActivate,
            reader.skip(prefix: Self.checksumHead)
        {
            guard let digits = try reader.readBufferRange(), 1...8 ~= digits.count else {
                throw .badValue
            }
            var value: UInt32 = 0
            for index in digits {
                guard let digit = hexValue(reader.bytes[index]) else { throw .badValue }
                value = value << 4 | UInt32(digit)
            }
            checksum = value
            return
        }
        let count = try reader.readInt()
        identities = count < 0 ? nil : []
        for _ in 0..<max(0, count) {
            identities?.append(try Identity(from: &reader))
        }
    }
}

extension QuorumPacket.Kind: CustomStringConvertible {
    private static let names = [
        "REQUEST", "PROPOSAL", "ACK", "COMMIT", "PING", "REVALIDATE", "SYNC", "INFORM",
        "COMMITANDACTIVATE", "NEWLEADER", "FOLLOWERINFO", "UPTODATE", "DIFF", "TRUNC", "SNAP",
        "OBSERVERINFO", "LEADERINFO", "ACKEPOCH", "INFORMANDACTIVATE",
    ]

    @usableFromInline package var description: String {
        if self == .heartbeat { return "HEARTBEAT" }
        let index = Int(rawValue) - 1
        return QuorumPacket.Kind.names.indices.contains(index)
            ? QuorumPacket.Kind.names[index] : "packet \(rawValue)"
    }
}

import Jute
import Zab
import ZnodeTree

/// The first packet of a connection: ZooKeeper's ConnectRequest.
///
/// - Source: docs/internals/client-protocol.md, "Handshake".
struct Handshake {
    var lastZxid: Zxid
    var timeoutMs: Int32
    /// `.none` if the client wants a new session.
    var session: SessionID
    var password: [UInt8]
    /// Nil if the client is older than 3.4. The reply then lacks this field too.
    var acceptsReadOnly: Bool?

    init(_ packet: JuteReader) throws(JuteError) {
        var reader = packet
        try reader.skip(4)
        lastZxid = try reader.readZxid()
        timeoutMs = try reader.readInt()
        session = try reader.readSessionID()
        password = try reader.readBuffer() ?? []
        acceptsReadOnly = reader.remaining > 0 ? try reader.readBool() : nil
    }

    /// Changes the fields to those of a reply that says that the session has expired.
    mutating func markExpired() {
        (timeoutMs, session, password) = (0, .none, Array(repeating: 0, count: 16))
    }

    /// Writes a ConnectResponse with these fields.
    func writeReply(isReadOnly: Bool, to writer: inout JuteWriter) {
        writer.writePacket { packet in
            packet.write(int: 0)
            packet.write(int: timeoutMs)
            packet.write(session: session)
            packet.write(buffer: password)
            if acceptsReadOnly != nil { packet.write(bool: isReadOnly) }
        }
    }
}

extension SessionID {
    /// The password that a ZooKeeper server expects: 16 bytes of a `java.util.Random` whose seed
    /// comes from the id. Sessions can move between the two programs only with this password.
    var zookeeperPassword: [UInt8] {
        let (factor, mask): (UInt64, UInt64) = (0x5_DEEC_E66D, 1 << 48 - 1)
        var state = (UInt64(bitPattern: rawValue) ^ 0xB341_5C00 ^ factor) & mask
        return (0..<4).flatMap { _ in
            state = (state &* factor &+ 11) & mask
            return [16, 24, 32, 40].map { UInt8(truncatingIfNeeded: state >> $0) }
        }
    }

    /// - Parameters:
    ///   - password: What a client has sent.
    ///   - secrets: The ensemble's keys.
    /// - Returns: Whether the password is that of this session.
    func has(password: [UInt8], secrets: [[UInt8]]) -> Bool {
        let right = isSigned ? secrets.map(signature) : [zookeeperPassword]
        return right.contains { isEqualInConstantTime($0, password) }
    }
}

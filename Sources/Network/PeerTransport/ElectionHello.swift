package import Jute
package import NIOCore

/// The first bytes on an election connection. The dialing server sends its id and the address where
/// it accepts election connections.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "The hello".
package struct ElectionHello: Equatable, Sendable {
    package enum Refusal: Error, Equatable, Sendable {
        case unknownVersion(Int64)
        /// The other side uses TLS, and this server has neither `sslQuorum` nor `portUnification`.
        case unexpectedTLS
        case badLength(Int32)
        case badSender(PeerID)
        case badAddress(String)
    }

    /// The id in the hello of an observer that has no id of its own.
    package static let anonymousObserver: PeerID = .max

    private static let version1: Int64 = -65536
    /// A hello of this version may have several addresses. Servers with `multiAddress.enabled` send
    /// it.
    private static let version2: Int64 = -65535
    private static let maxTextBytes = 2048

    package var sender: PeerID
    /// The sender's election addresses; empty in a hello from a ZooKeeper older than 3.5.
    package var addresses: [PeerAddress]

    /// The hello of version 1. It must be sent in one write, because ZooKeeper 3.8 refuses a hello
    /// that arrives in pieces.
    package static func bytes(sender: PeerID, address: PeerAddress) -> [UInt8] {
        var writer = JuteWriter()
        writer.write(long: version1)
        writer.write(long: sender)
        writer.write(string: address.description)
        return writer.bytes
    }

    /// Takes a hello of any version out of the received bytes.
    ///
    /// - Parameter buffer: The received bytes. The hello is removed from them when it is complete.
    /// - Returns: Nil if the hello is not complete yet.
    /// - Throws: A `Refusal`; the connection must then be closed.
    package static func read(from buffer: inout ByteBuffer) throws(Refusal) -> ElectionHello? {
        var rest = buffer
        guard let first = rest.readInteger(as: Int64.self) else { return nil }
        if first >> 48 == 0x1603 { throw .unexpectedTLS }
        if first >= 0 {
            // A ZooKeeper older than 3.5 sends only its id.
            buffer = rest
            return ElectionHello(sender: first, addresses: [])
        }
        guard first == version1 || first == version2 else { throw .unknownVersion(first) }
        guard let sender = rest.readInteger(as: Int64.self) else { return nil }
        guard sender >= 0 else { throw .badSender(sender) }
        guard let length = rest.readInteger(as: Int32.self) else { return nil }
        guard length > 0, length <= maxTextBytes else { throw .badLength(length) }
        guard let text = rest.readString(length: Int(length)) else { return nil }
        var addresses: [PeerAddress] = []
        for part in text.split(separator: "|", omittingEmptySubsequences: false) {
            guard let address = PeerAddress(parsing: part) else { throw .badAddress(String(part)) }
            addresses.append(address)
        }
        buffer = rest
        return ElectionHello(sender: sender, addresses: addresses)
    }
}

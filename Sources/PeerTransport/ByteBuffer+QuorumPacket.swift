package import Jute
package import NIOCore

extension ByteBuffer {
    /// Appends a packet in its wire format.
    package mutating func write(_ packet: QuorumPacket) {
        let identities = packet.identities
        reserveCapacity(minimumWritableBytes: 20 + (packet.data?.count ?? 0))
        writeInteger(packet.kind.rawValue)
        writeInteger(packet.zxid.rawValue)
        writeInteger(Int32(packet.data?.count ?? -1))
        if let data = packet.data { writeBytes(data) }
        writeInteger(Int32(identities?.count ?? -1))
        for identity in identities ?? [] {
            write(ustring: identity.scheme)
            write(ustring: identity.id)
        }
    }

    /// Appends the length of a string in bytes, and then the string as UTF-8.
    private mutating func write(ustring: String) {
        writeInteger(Int32(ustring.utf8.count))
        writeString(ustring)
    }
}

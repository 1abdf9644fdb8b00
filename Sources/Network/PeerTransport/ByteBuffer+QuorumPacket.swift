package import Jute
package import NIOCore

extension ByteBuffer {
    /// Appends a packet in its wire format.
    package mutating func write(_ packet: QuorumPacket) {
        // Each write to a `ByteBuffer` has a high fixed cost, so there is only one.
        writeWithUnsafeMutableBytes(minimumWritableBytes: packet.maxBytes) { space in
            var fields = ByteCursor(space)
            packet.write(to: &fields)
            return fields.count
        }
    }
}

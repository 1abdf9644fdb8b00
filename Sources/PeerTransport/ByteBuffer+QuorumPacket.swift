package import Jute
package import NIOCore

extension ByteBuffer {
    /// Appends a packet in its wire format.
    package mutating func write(_ packet: QuorumPacket) {
        var size = 20 + (packet.data?.count ?? 0)
        for identity in packet.identities ?? [] {
            size += 8 + identity.scheme.utf8.count + identity.id.utf8.count
        }
        // Each write to a `ByteBuffer` has a high fixed cost, so there is only one.
        writeWithUnsafeMutableBytes(minimumWritableBytes: size) { room in
            var room = Room(rest: room)
            room.write(packet.kind.rawValue)
            room.write(packet.zxid.rawValue)
            room.write(Int32(packet.data?.count ?? -1))
            packet.data?.withUnsafeBytes { room.write(bytes: $0) }
            room.write(Int32(packet.identities?.count ?? -1))
            for identity in packet.identities ?? [] {
                room.write(string: identity.scheme)
                room.write(string: identity.id)
            }
            return size
        }
    }
}

/// Memory that is filled from its beginning.
private struct Room {
    var rest: UnsafeMutableRawBufferPointer

    mutating func write(bytes: UnsafeRawBufferPointer) {
        precondition(bytes.count <= rest.count)
        rest.copyMemory(from: bytes)
        rest = UnsafeMutableRawBufferPointer(rebasing: rest[bytes.count...])
    }

    mutating func write<Integer: FixedWidthInteger & BitwiseCopyable>(_ integer: Integer) {
        let size = MemoryLayout<Integer>.size
        precondition(size <= rest.count)
        rest.storeBytes(of: integer.bigEndian, as: Integer.self)
        rest = UnsafeMutableRawBufferPointer(rebasing: rest[size...])
    }

    /// Writes the length of a string in bytes, and then the string as UTF-8.
    mutating func write(string: String) {
        var string = string
        string.withUTF8 { utf8 in
            write(Int32(utf8.count))
            write(bytes: UnsafeRawBufferPointer(utf8))
        }
    }
}

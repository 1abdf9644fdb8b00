import Jute
import NIOCore
import PeerTransport
import Testing

/// Bytes captured from Apache ZooKeeper 3.8.0.
@Suite struct GoldenPacketTests {
    @Test func `FOLLOWERINFO of server 1 in epoch 0`() throws {
        let packet = QuorumPacket(
            .followerInfo, zxid: .zero, data: LearnerInfo(id: 1, configVersion: 0).data)
        #expect(
            packet.bytes
                == hex(
                    """
                    0000000b 0000000000000000 00000014 0000000000000001 00010000
                    0000000000000000 ffffffff
                    """))
        var reader = JuteReader(packet.bytes)
        #expect(try QuorumPacket(from: &reader) == packet)
    }

    @Test(arguments: [
        (QuorumPacket(.diff, zxid: .zero), "0000000d 0000000000000000 ffffffff ffffffff"),
        (
            QuorumPacket(.ack, zxid: Zxid(epoch: 1, counter: 0)),
            "00000003 0000000100000000 ffffffff ffffffff"
        ),
        (
            QuorumPacket(.upToDate, zxid: .untrusted),
            "0000000c ffffffffffffffff ffffffff ffffffff"
        ),
        (
            QuorumPacket(
                .leaderInfo, zxid: Zxid(epoch: 1, counter: 0), data: [0, 1, 0, 0]),
            "00000011 0000000100000000 00000004 00010000 ffffffff"
        ),
    ])
    func `packets of the synchronization`(packet: QuorumPacket, bytes: String) {
        #expect(packet.bytes == hex(bytes))
    }
}

extension QuorumPacket {
    /// The packet as it is sent.
    var bytes: [UInt8] {
        var buffer = ByteBuffer()
        buffer.write(self)
        return Array(buffer.readableBytesView)
    }
}

import Jute
import Testing

/// The messages of an election as they come from unauthenticated senders.
@Suite struct NotificationTests {
    static let whole = Notification(
        state: .following, leader: 3, zxid: Zxid(epoch: 2, counter: 7), electionEpoch: 4,
        peerEpoch: 2, config: Array("server.1=h\u{F6}st:1:2\nversion=0".utf8))

    @Test func `a message of any other length is refused, and nothing worse (ZOOKEEPER-3769)`()
        throws
    {
        let message = Self.whole.message
        for length in 0..<message.count where length != 28 && length != 40 {
            let cut = Array(message.prefix(length))
            #expect(throws: JuteError.self, "\(length) bytes") { try Notification(message: cut) }
        }
        #expect(try Notification(message: message) == Self.whole)
    }

    @Test(arguments: [(0, 4), (0, 255), (40, 255), (42, 1)])
    func `a state or a length that nobody sends is refused (ZOOKEEPER-3769)`(
        offset: Int, byte: UInt8
    ) {
        var message = Self.whole.message
        message[offset] = byte
        #expect(throws: JuteError.self) { try Notification(message: message) }
    }

    @Test func `the forms of older senders are read, without a configuration`() throws {
        let message = Self.whole.message
        var old = Self.whole
        old.config = nil
        #expect(try Notification(message: Array(message.prefix(40))) == old)
        // Before 3.4 the epoch is that of the zxid.
        #expect(try Notification(message: Array(message.prefix(28))) == old)
    }

    @Test func `the configuration is UTF-8, whatever the platform prefers (ZOOKEEPER-4787)`() {
        let text = Self.whole.message.dropFirst(44)
        #expect(Array(text.prefix(12)) == Array("server.1=h".utf8) + [0xC3, 0xB6])
    }

    @Test func `the ensemble's name goes behind all that the original reads`() throws {
        var named = Self.whole
        named.ensemble = 0xFEDC_BA98_7654_3210
        let message = named.message
        #expect(message.starts(with: Self.whole.message))
        #expect(message.count == Self.whole.message.count + 16)
        #expect(try Notification(message: message) == named)
        #expect(throws: JuteError.self) { try Notification(message: Array(message.dropLast())) }
        var other = message
        other[Self.whole.message.count] ^= 1
        #expect(try Notification(message: other) == Self.whole, "somebody else's trailer")
    }

    @Test func `the setting cluster-id follows the fields that earlier versions read`() throws {
        var earlier = Self.whole
        earlier.proposedConfig = earlier.config
        var named = earlier
        named.clusterName = Array("blue".utf8)
        #expect(named.message.starts(with: earlier.message))
        #expect(try Notification(message: named.message) == named)
    }

    @Test(arguments: [nil, 7] as [EnsembleID?])
    func `the fields about empty disks come last, with and without a name`(
        ensemble: EnsembleID?
    ) throws {
        var asking = Self.whole
        asking.ensemble = ensemble
        asking.replaced = ensemble == nil ? [] : [3, 4]
        let before = asking.message
        asking.emptiness = Notification.Emptiness(question: 1, answer: .max, acceptedEpoch: 3)
        let message = asking.message
        #expect(message.starts(with: before))
        #expect(try Notification(message: message) == asking)
        #expect(throws: JuteError.self) { try Notification(message: Array(message.dropLast())) }
        // An epoch that leaves no next one.
        asking.emptiness?.acceptedEpoch = Epoch(Int32.max)
        #expect(throws: JuteError.self) { try Notification(message: asking.message) }
    }

    @Test func `what a server says about itself comes last`() throws {
        var candidateStatus = Self.whole
        candidateStatus.emptiness = Notification.Emptiness(question: 1)
        let before = candidateStatus.message
        candidateStatus.candidateStatus = Notification.CandidateStatus(
            epoch: 7, zxid: Zxid(epoch: 7, counter: 9), canLead: true, reachable: [1, -3])
        let message = candidateStatus.message
        #expect(message.starts(with: before))
        #expect(try Notification(message: message) == candidateStatus)
        #expect(throws: JuteError.self) { try Notification(message: Array(message.dropLast())) }
    }
}

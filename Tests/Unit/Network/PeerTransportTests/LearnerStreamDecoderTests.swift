import Jute
import Testing

@Suite struct LearnerStreamDecoderTests {
    typealias Element = LearnerStreamDecoder.Element

    static let packets = [
        QuorumPacket(.leaderInfo, zxid: Zxid(epoch: 1, counter: 0), data: [0, 1, 0, 0]),
        QuorumPacket(.ping, zxid: .zero, data: []),
        QuorumPacket(
            .request, zxid: .untrusted, data: Array(0..<40),
            identities: [.anyone, Identity(scheme: "", id: ""), Identity(scheme: "ip", id: "::1")]),
        QuorumPacket(.ack, zxid: Zxid(epoch: 1, counter: 7), identities: []),
        QuorumPacket(QuorumPacket.Kind(rawValue: 99), zxid: .zero),
    ]

    /// The decoder does not look into a snapshot.
    static let snapshot: [UInt8] = Array(0..<200)

    static let stream =
        packets[0].bytes + QuorumPacket(.snap, zxid: Zxid(epoch: 1, counter: 3)).bytes
        + snapshot + signature + packets[2].bytes

    static let elements: [Element] = [
        .packet(packets[0]), .packet(QuorumPacket(.snap, zxid: Zxid(epoch: 1, counter: 3))),
        .snapshotBytes(snapshot), .snapshotEnd, .packet(packets[2]),
    ]

    @Test func `packets come out as they were written`() throws {
        let decoded = try decode([Self.packets.flatMap(\.bytes)], from: .learner)
        #expect(decoded == Self.packets.map { .packet($0) })
    }

    @Test func `a stream cut in two at any byte is the same stream`() throws {
        for cut in 0...Self.stream.count {
            let pieces = [Array(Self.stream[..<cut]), Array(Self.stream[cut...])]
            #expect(try decode(pieces, from: .leader) == Self.elements, "cut at \(cut)")
        }
    }

    @Test func `a stream cut in three at any two bytes is the same stream`() throws {
        for first in stride(from: 0, to: Self.stream.count, by: 3) {
            for second in first...Self.stream.count {
                let pieces = [
                    Array(Self.stream[..<first]), Array(Self.stream[first..<second]),
                    Array(Self.stream[second...]),
                ]
                let decoded = try decode(pieces, from: .leader)
                if decoded != Self.elements { Issue.record("cut at \(first) and \(second)") }
            }
        }
    }

    @Test func `a stream fed byte by byte is the same stream`() throws {
        #expect(try decode(Self.stream.map { [$0] }, from: .leader) == Self.elements)
    }

    @Test func `nothing comes before its last byte, and nothing is kept back after it`() throws {
        let packet = Self.packets[2]
        var decoder = LearnerStreamDecoder(from: .leader)
        decoder.feed(Array(packet.bytes.dropLast()))
        #expect(try decoder.next() == nil)
        #expect(decoder.bufferedBytes == packet.bytes.count - 1)
        decoder.feed([packet.bytes.last ?? 0])
        #expect(try decoder.next() == .packet(packet))
        #expect(decoder.bufferedBytes == 0)
    }

    @Test func `of a snapshot what has come is passed on at once`() throws {
        var decoder = LearnerStreamDecoder(from: .leader)
        decoder.feed(snap + Self.snapshot[..<50])
        _ = try decoder.next()
        #expect(try decoder.next() == .snapshotBytes(Array(Self.snapshot[..<50])))
        #expect(try decoder.next() == nil)
        #expect(decoder.bufferedBytes == 0)
    }

    @Test func `a snapshot may end after more has come`() throws {
        var decoder = LearnerStreamDecoder(from: .leader)
        decoder.feed(snap + Self.snapshot + signature[..<3])
        _ = try decoder.next()
        #expect(try decoder.next() == .snapshotBytes(Self.snapshot + signature[..<3]))
        decoder.feed(signature[3...] + Self.packets[1].bytes)
        decoder.endSnapshot(unused: 3)
        #expect(try decoder.next() == .snapshotEnd)
        #expect(try decoder.next() == .packet(Self.packets[1]))
    }

    @Test func `behind a SNAP from a learner come packets`() throws {
        let snap = QuorumPacket(.snap, zxid: .zero)
        #expect(
            try decode([snap.bytes + Self.packets[0].bytes], from: .learner)
                == [.packet(snap), .packet(Self.packets[0])])
    }

    @Test func `a packet of the largest data in small pieces is read in linear time`() throws {
        let packet = QuorumPacket(
            .proposal, zxid: .zero, data: Array(repeating: 5, count: juteMaximumLength),
            identities: Array(repeating: .anyone, count: 1000))
        let bytes = packet.bytes
        let pieces = stride(from: 0, to: bytes.count, by: 61).map {
            Array(bytes[$0..<min($0 + 61, bytes.count)])
        }
        #expect(try decode(pieces, from: .leader) == [.packet(packet)])
    }

    struct Broken: Sendable, CustomTestStringConvertible {
        let error: JuteError
        let bytes: [UInt8]

        init(_ error: JuteError, _ parts: [UInt8]...) {
            self.error = error
            bytes = parts.flatMap(\.self)
        }

        var testDescription: String { "\(error) after \(bytes.count) bytes" }
    }

    static let brokenPackets: [Broken] = [
        Broken(.badLength(Int32(juteMaxRecordBytes) + 1), ack, be(juteMaxRecordBytes + 1)),
        Broken(.badLength(-2), ack, be(-2)),
        Broken(.badLength(-2), ack, be(-1), be(-2)),
        Broken(.badLength(1 << 20), ack, be(-1), be(1 << 20)),
        Broken(.unexpectedNull, ack, be(-1), be(1), be(-1)),
        Broken(.badLength(-7), ack, be(-1), be(1), be(-7)),
        Broken(.badLength(1 << 22), ack, be(-1), be(1), be(1 << 22)),
    ]

    static let brokenSignatures: [Broken] = [
        Broken(.badLength(9), snap, snapshot, be(9)),
        Broken(.badValue, snap, snapshot, be(10), Array("BenWasGone".utf8)),
    ]

    @Test(arguments: brokenPackets + brokenSignatures)
    func `a length or a signature that nobody writes ends the stream`(broken: Broken) {
        var decoder = LearnerStreamDecoder(from: .leader)
        decoder.feed(broken.bytes + [0, 0, 0, 0])
        for _ in 0..<2 {
            #expect(throws: broken.error) {
                var elements: [Element] = []
                while let element = try decoder.next() { take(element, &decoder, &elements) }
            }
        }
    }

    @Test func `identities that are too long together end the stream`() {
        var bytes = ack + be(-1) + be(4)
        for _ in 0..<3 {
            bytes += be(juteMaximumLength / 2) + Array(repeating: 65, count: juteMaximumLength / 2)
        }
        #expect(throws: JuteError.badLength(Int32(juteMaximumLength / 2))) {
            try decode([bytes], from: .leader)
        }
    }

    @Test(arguments: 0..<40 as Range<UInt64>)
    func `damaged streams end or go on, and never hand out more than came`(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        for _ in 0..<200 {
            var bytes = Self.stream
            for _ in 0..<Int.random(in: 1...4, using: &random) {
                let index = bytes.indices.randomElement(using: &random) ?? 0
                bytes[index] = UInt8.random(in: 0...255, using: &random)
            }
            var pieces: [[UInt8]] = []
            while !bytes.isEmpty {
                let count = min(bytes.count, Int.random(in: 1...64, using: &random))
                pieces.append(Array(bytes.prefix(count)))
                bytes.removeFirst(count)
            }
            let expected = tolerantDecode([pieces.flatMap(\.self)])
            #expect(tolerantDecode(pieces) == expected, "the pieces made a difference")
            // Identities do not count: what is no UTF-8 in them grows when it is replaced.
            let handedOut = expected.reduce(0) { sum, element in
                switch element {
                case .packet(let packet): sum + 20 + (packet.data?.count ?? 0)
                case .snapshotBytes(let bytes): sum + bytes.count
                case .snapshotEnd: sum + signature.count
                }
            }
            #expect(handedOut <= Self.stream.count)
        }
    }
}

private let ack = be(3) + be(0) + be(0)
private let snap = QuorumPacket(.snap, zxid: .zero).bytes
private let signature = be(10) + LearnerStreamDecoder.snapshotSignature

private func be(_ value: Int) -> [UInt8] {
    var writer = JuteWriter()
    writer.write(int: Int32(value))
    return writer.bytes
}

/// Feeds the pieces and takes everything that comes out after each, snapshots joined.
@discardableResult
private func decode(
    _ pieces: [[UInt8]], from source: LearnerStreamDecoder.Source
) throws -> [LearnerStreamDecoder.Element] {
    var decoder = LearnerStreamDecoder(from: source)
    var elements: [LearnerStreamDecoder.Element] = []
    for piece in pieces {
        decoder.feed(piece)
        while let element = try decoder.next() { take(element, &decoder, &elements) }
    }
    return elements
}

/// What came out before the error, if there was one. A snapshot that broke off may lack what an
/// error took with it, so its bytes do not count.
private func tolerantDecode(_ pieces: [[UInt8]]) -> [LearnerStreamDecoder.Element] {
    var decoder = LearnerStreamDecoder(from: .leader)
    var elements: [LearnerStreamDecoder.Element] = []
    do {
        for piece in pieces {
            decoder.feed(piece)
            while let element = try decoder.next() { take(element, &decoder, &elements) }
        }
    } catch {
        if case .snapshotBytes = elements.last { elements.removeLast() }
    }
    return elements
}

/// Adds an element, snapshots joined, and ends each snapshot as its reader would.
private func take(
    _ element: LearnerStreamDecoder.Element, _ decoder: inout LearnerStreamDecoder,
    _ elements: inout [LearnerStreamDecoder.Element]
) {
    guard case .snapshotBytes(var bytes) = element else { return elements.append(element) }
    if case .snapshotBytes(let earlier) = elements.last {
        bytes = earlier + bytes
        elements.removeLast()
    }
    let size = LearnerStreamDecoderTests.snapshot.count
    elements.append(.snapshotBytes(Array(bytes.prefix(size))))
    if bytes.count >= size { decoder.endSnapshot(unused: bytes.count - size) }
}

extension LearnerStreamDecoder {
    fileprivate mutating func feed(_ bytes: [UInt8]) {
        bytes.withUnsafeBytes { feed($0) }
    }
}

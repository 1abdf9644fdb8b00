/// Splits the bytes of a connection between a learner and its leader into packets and snapshots.
///
/// Packets have no length in front, so the decoder must read the fields to find the end of a
/// packet. The stream may arrive in pieces of any size. The decoder keeps the beginning of a packet
/// until the rest has arrived.
///
/// After a leader's SNAP packet comes a snapshot, which has no length in front either. The decoder
/// does not look for its end. It returns the bytes as they arrive. The caller reads the fields of
/// the snapshot anyway, and calls `endSnapshot` when it finds the end.
///
/// The lengths in the stream may be wrong. So the decoder never allocates memory for bytes that
/// have not arrived.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "Packets";
///   docs/internals/zookeeper/files.md, "Snapshots".
package struct LearnerStreamDecoder: Sendable {
    /// The sender of the stream. Only a leader's SNAP is followed by a snapshot.
    package enum Source: Sendable {
        case leader
        case learner
    }

    package enum Element: Equatable, Sendable {
        case packet(QuorumPacket)
        /// The next bytes of a snapshot. A snapshot ends with the path `/`, after the last znode.
        /// The caller must find this end, and then call `endSnapshot`.
        case snapshotBytes([UInt8])
        /// The end of the signature that follows a snapshot. The next elements are packets.
        case snapshotEnd
    }

    /// The text that a leader writes after a snapshot.
    package static let snapshotSignature = Array("BenWasHere".utf8)

    private enum Phase {
        case packets(PacketExtent)
        /// `returned` is the number of bytes in the last result of `next`. These bytes are still in
        /// `buffer`, because some of them may belong to the packets after the snapshot.
        case snapshot(returned: Int)
        case signature
        case failed(JuteError)
    }

    /// If an empty buffer has more capacity than this, its memory is freed.
    private static let keptCapacity = 1 << 20

    private let source: Source
    private var phase = Phase.packets(PacketExtent())
    private var buffer: [UInt8] = []
    /// The index of the first byte in `buffer` that is still needed.
    private var start = 0

    package init(from source: Source) {
        self.source = source
    }

    /// How many bytes in `buffer` are still needed.
    package var bufferedBytes: Int { buffer.count - start }

    /// Appends the next piece of the stream.
    package mutating func feed(_ bytes: UnsafeRawBufferPointer) {
        discardConsumedBytes()
        buffer.append(contentsOf: bytes)
    }

    /// Takes the next element from the bytes that have arrived.
    ///
    /// - Returns: The element; nil if more bytes are needed.
    /// - Throws: `.badLength`, `.unexpectedNull` or `.badValue` for bytes that ZooKeeper never
    ///   writes. After such an error, the rest of the stream cannot be read, and every further call
    ///   throws the same error.
    package mutating func next() throws(JuteError) -> Element? {
        do throws(JuteError) {
            switch phase {
            case .packets(let extent): return try nextPacket(extent)
            case .snapshot(let returned): return nextSnapshotChunk(returned)
            case .signature: return try readSnapshotSignature()
            case .failed(let error): throw error
            }
        } catch {
            phase = .failed(error)
            throw error
        }
    }

    private mutating func nextPacket(_ known: PacketExtent) throws(JuteError) -> Element? {
        var extent = known
        guard try extent.scanLengths(in: buffer, from: start) else {
            phase = .packets(extent)
            return nil
        }
        var reader = JuteReader(buffer, in: start..<start + extent.length)
        let packet = try QuorumPacket(from: &reader)
        start += extent.length
        let snapshotFollows = source == .leader && packet.kind == .snap
        phase = snapshotFollows ? .snapshot(returned: 0) : .packets(PacketExtent())
        return .packet(packet)
    }

    private mutating func nextSnapshotChunk(_ returned: Int) -> Element? {
        start += returned
        phase = .snapshot(returned: bufferedBytes)
        return bufferedBytes == 0 ? nil : .snapshotBytes(Array(buffer[start...]))
    }

    /// Ends the snapshot, after `next` has returned its last bytes.
    ///
    /// - Parameter unused: How many bytes in the last result of `next` come after the snapshot.
    package mutating func endSnapshot(unused: Int) {
        guard case .snapshot(let returned) = phase, 0...returned ~= unused else {
            preconditionFailure("the snapshot cannot end here")
        }
        start += returned - unused
        phase = .signature
    }

    private mutating func readSnapshotSignature() throws(JuteError) -> Element? {
        let expected = LearnerStreamDecoder.snapshotSignature
        guard let length = buffer.int(at: start) else { return nil }
        guard length == expected.count else { throw .badLength(length) }
        guard bufferedBytes >= 4 + expected.count else { return nil }
        guard buffer[(start + 4)...].starts(with: expected) else { throw .badValue }
        start += 4 + expected.count
        phase = .packets(PacketExtent())
        return .snapshotEnd
    }

    /// Removes the bytes that are not needed any more, if they are at least half of the buffer.
    /// Each removal moves the remaining bytes. Because at least half is removed, each byte is moved
    /// at most once on average.
    private mutating func discardConsumedBytes() {
        if start == buffer.count {
            let isSmall = buffer.capacity <= LearnerStreamDecoder.keptCapacity
            buffer.removeAll(keepingCapacity: isSmall)
            start = 0
        } else if start >= buffer.count / 2 {
            buffer.removeSubrange(..<start)
            start = 0
        }
    }
}

/// Computes the length of a packet from the bytes that have arrived. Each length field is read only
/// once, even if a large packet arrives in many pieces.
private struct PacketExtent {
    /// The length field that is read next.
    private enum Field {
        /// The length of the packet's data. Only fields with a fixed size come before it.
        case head
        /// The number of identities, directly after the data.
        case identityCount
        /// The length of a string in an identity. `left` is the number of strings that are left,
        /// including this one.
        case stringLength(left: Int)
        /// All length fields have been read.
        case end
    }

    /// The number of bytes from the beginning of the packet to the end of the next length field.
    /// When `field` is `.end`, this is the length of the packet.
    private(set) var length = 16
    private var field = Field.head
    private var identityBytes = 0

    /// The size of an identity with two empty strings.
    private static let minIdentityBytes = 8

    /// Reads the length fields that have arrived.
    ///
    /// - Returns: Whether the packet is complete. If so, it has `length` bytes, beginning at
    ///   `start`.
    mutating func scanLengths(in bytes: [UInt8], from start: Int) throws(JuteError) -> Bool {
        while bytes.count - start >= length, let value = bytes.int(at: start + length - 4) {
            switch field {
            case .head:
                guard value >= -1, value <= juteMaxRecordBytes else { throw .badLength(value) }
                length += max(0, Int(value)) + 4
                field = .identityCount
            case .identityCount:
                let maxIdentities = juteMaximumLength / PacketExtent.minIdentityBytes
                guard value >= -1, value <= maxIdentities else { throw .badLength(value) }
                if value > 0 {
                    length += 4
                    field = .stringLength(left: Int(value) * 2)
                } else {
                    field = .end
                }
            case .stringLength(let left):
                guard value != -1 else { throw .unexpectedNull }
                identityBytes += Int(value)
                // Refuse the packet if its identities together are longer than the largest buffer.
                guard value >= 0, identityBytes <= juteMaximumLength else {
                    throw .badLength(value)
                }
                length += Int(value) + (left > 1 ? 4 : 0)
                field = left > 1 ? .stringLength(left: left - 1) : .end
            case .end:
                return true
            }
        }
        return false
    }
}

extension [UInt8] {
    /// The big-endian int at an index, or nil if it has not arrived completely.
    fileprivate func int(at index: Int) -> Int32? {
        guard count - index >= 4 else { return nil }
        return withUnsafeBytes { $0.loadBigEndian(Int32.self, at: index) }
    }
}

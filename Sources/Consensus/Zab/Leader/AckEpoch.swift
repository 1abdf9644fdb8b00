import Jute

/// The data of an ACKEPOCH: what a learner says about its log.
///
/// The first four bytes are the learner's currentEpoch, or -1 if the leader must not count this
/// answer for its quorum. ZooKeeper reads nothing else. An Aviary learner appends the ends of its
/// epochs, so that an Aviary leader can find the last common transaction.
struct AckEpoch: Equatable {
    var currentEpoch: Epoch
    /// Nil from ZooKeeper servers, and from a server that needs the whole state.
    var ends: EpochEnds?
    /// Whether only the leader's whole state can bring the learner up to date.
    var needsSnapshot = false

    /// Whether a ZooKeeper server sent this packet.
    var isOriginals: Bool { ends == nil && !needsSnapshot }

    private static let version: Int32 = 1
}

extension AckEpoch {
    init(data: [UInt8]) throws(JuteError) {
        var reader = JuteReader(data)
        currentEpoch = Epoch(try reader.readInt())
        guard reader.remaining > 0, try reader.readInt() == AckEpoch.version else { return }
        needsSnapshot = try reader.readBool()
        if !needsSnapshot { ends = try EpochEnds(from: &reader) }
    }

    var data: [UInt8] {
        var writer = JuteWriter(reserving: 16 + EpochEnds.entryBytes * (ends?.list.count ?? 0))
        writer.write(int: Int32(truncatingIfNeeded: currentEpoch))
        writer.write(int: AckEpoch.version)
        writer.write(bool: needsSnapshot)
        if !needsSnapshot { (ends ?? EpochEnds()).write(to: &writer) }
        return writer.bytes
    }
}

/// The data of a LEADERINFO: the protocol version, and then a number that only an Aviary leader
/// sends. ZooKeeper does not read this number.
enum LeaderInfo {
    /// Up to 0.9, it is 1.
    private static let version: Int32 = 2

    static var data: [UInt8] {
        var writer = JuteWriter(reserving: 8)
        writer.write(int: LearnerInfo.currentProtocolVersion)
        writer.write(int: version)
        return writer.bytes
    }

    static func isFromAviary(_ data: [UInt8]) -> Bool { data.count >= 8 }

    /// Whether the leader knows `ACL.inherited`.
    static func copiesACLs(_ data: [UInt8]) -> Bool {
        isFromAviary(data) && data[...].loadBigEndian(Int32.self, at: 4) >= 2
    }
}

extension EpochEnds {
    /// Reads the data of a SNAP packet. A ZooKeeper leader sends no data in this packet.
    init?(snapshotData: [UInt8]?) {
        guard let snapshotData else { return nil }
        var reader = JuteReader(snapshotData)
        do throws(JuteError) {
            try self.init(from: &reader)
        } catch {
            return nil
        }
    }

    var snapshotData: [UInt8] {
        var writer = JuteWriter(reserving: 4 + EpochEnds.entryBytes * list.count)
        write(to: &writer)
        return writer.bytes
    }

    fileprivate static let entryBytes = 12

    fileprivate init(from reader: inout JuteReader) throws(JuteError) {
        self.init()
        let count = try reader.readInt()
        guard count >= 0, Int(count) <= reader.remaining / Self.entryBytes else {
            throw .badLength(count)
        }
        var zxids: [Zxid] = []
        for _ in 0..<count {
            let zxid = try reader.readZxid()
            guard zxid > zxids.last ?? .zero else { throw .badValue }
            zxids.append(zxid)
        }
        for zxid in zxids {
            let beginning = UInt32(bitPattern: try reader.readInt())
            append(EpochEnd(last: zxid, beginning: beginning))
        }
    }

    fileprivate func write(to writer: inout JuteWriter) {
        writer.write(int: Int32(list.count))
        for end in list { writer.write(zxid: end.last) }
        for end in list { writer.write(int: Int32(bitPattern: end.beginning)) }
    }
}

import Basics
package import Jute

/// The file `aviary.log.<zxid>` beside the log file `log.<zxid>`. It has the position and checksum
/// of each record. Its watermark tells how far the log was synced.
///
/// The sidecar consists of slots of 32 bytes. The first slot is the header. Each slot has its own
/// checksum, which includes the log's name and the slot's number. So if a slot is damaged or
/// missing, the slots after it can still be read.
///
/// The sidecar is written after each sync of the log. The sidecar itself is synced only when the
/// log is idle, or after several batches. So the watermark is never too high, but after a power
/// failure it may be too low.
///
/// - Source: docs/internals/storage.md, "Torn or rotten";
///   docs/internals/zookeeper/files.md, "Sidecars".
package enum Sidecar {
    static let slotSize = 32
    static let headerSlots = 1
    static let magic: UInt32 = 0x4156_5343  // "AVSC"
    static let version: UInt32 = 1

    enum Slot: Equatable {
        case record(ExpectedRecord)
        case watermark(Watermark)

        static let recordKind: UInt32 = 0x5245_4331  // "REC1"
        static let watermarkKind: UInt32 = 0x574D_4B31  // "WMK1"
    }

    /// How far a log file was synced when this watermark was written. Only the last watermark in
    /// the sidecar is valid, because a truncation of the log writes a lower watermark.
    package struct Watermark: Equatable, Sendable {
        /// The zxid of the last synced record. If the file has no record yet: the last zxid before
        /// this file.
        package var zxid: Zxid
        /// Where the next record begins, in bytes from the start of the log file.
        package var offset: Int
        /// The highest zxid that is known to be committed.
        package var committed: Zxid
    }

    static func append(_ slot: Slot, number: Int, log: Zxid, to bytes: inout [UInt8]) {
        let start = bytes.count
        switch slot {
        case .record(let record):
            bytes.append(bigEndian: Slot.recordKind)
            bytes.append(bigEndian: record.zxid.rawValue)
            bytes.append(bigEndian: Int64(record.offset))
            bytes.append(bigEndian: Int32(record.length))
            bytes.append(bigEndian: record.chain)
        case .watermark(let watermark):
            bytes.append(bigEndian: Slot.watermarkKind)
            bytes.append(bigEndian: watermark.zxid.rawValue)
            bytes.append(bigEndian: Int64(watermark.offset))
            bytes.append(bigEndian: watermark.committed.rawValue)
        }
        bytes.append(bigEndian: checksum(of: bytes[start...], number: number, log: log))
    }

    /// - Parameters:
    ///   - log: The zxid in the log's name.
    ///   - previous: The last transaction before this log file.
    /// - Returns: The header slot.
    static func header(log: Zxid, previous: Zxid) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(bigEndian: magic)
        bytes.append(bigEndian: version)
        bytes.append(bigEndian: log.rawValue)
        bytes.append(bigEndian: previous.rawValue)
        bytes.append(bigEndian: UInt32(0))
        bytes.append(bigEndian: checksum(of: bytes[...], number: 0, log: log))
        return bytes
    }

    static func checksum(of bytes: ArraySlice<UInt8>, number: Int, log: Zxid) -> UInt32 {
        var checksum = CRC32C()
        checksum.update(bigEndian: log.rawValue)
        checksum.update(bigEndian: UInt32(number))
        checksum.update(bytes)
        return checksum.value
    }

    /// The initial value for the checksum of a log's first record. For each further record, the
    /// initial value is the checksum of the record before it.
    static func chainStart(log: Zxid) -> UInt32 {
        var checksum = CRC32C()
        checksum.update(bigEndian: log.rawValue)
        checksum.update(LogFormat.header)
        return checksum.value
    }
}

/// The content of a sidecar file, without damaged slots.
package struct SidecarContent: Sendable {
    /// The last transaction before the log file; nil if the header is damaged.
    private(set) var previous: Zxid?
    /// The last watermark; nil if the log was never synced, or all watermarks are damaged.
    package private(set) var watermark: Sidecar.Watermark?
    /// The records, in the order of their offsets.
    private(set) var records: [ExpectedRecord] = []

    /// - Parameters:
    ///   - bytes: The whole file.
    ///   - log: The zxid in the log's name.
    init(bytes: [UInt8], log: Zxid) {
        let count = bytes.count / Sidecar.slotSize
        for number in 0..<count {
            let start = number * Sidecar.slotSize
            let slot = bytes[start..<start + Sidecar.slotSize]
            if number == 0 {
                previous = SidecarContent.previous(inHeader: slot, log: log)
                continue
            }
            switch SidecarContent.slot(slot, number: number, log: log) {
            case nil: break
            case .record(let record): records.append(record)
            case .watermark(let newer):
                watermark = newer
                // A lower watermark means that the records after it were truncated.
                while let last = records.last, last.offset >= newer.offset { records.removeLast() }
            }
        }
    }

    /// The record that was written at this offset of the log.
    func record(at offset: Int) -> ExpectedRecord? {
        let index = records.partitionIndex(where: { $0.offset >= offset })
        return records[index...].first.flatMap { $0.offset == offset ? $0 : nil }
    }

    private static func previous(inHeader slot: ArraySlice<UInt8>, log: Zxid) -> Zxid? {
        guard isIntact(slot, number: 0, log: log),
            slot.loadBigEndian(UInt32.self, at: 0) == Sidecar.magic,
            slot.loadBigEndian(UInt32.self, at: 4) == Sidecar.version
        else { return nil }
        return Zxid(rawValue: slot.loadBigEndian(Int64.self, at: 16))
    }

    /// - Returns: The content of the slot; nil if the slot is damaged.
    static func slot(
        _ slot: ArraySlice<UInt8>, number: Int, log: Zxid
    ) -> Sidecar.Slot? {
        guard isIntact(slot, number: number, log: log) else { return nil }
        let zxid = Zxid(rawValue: slot.loadBigEndian(Int64.self, at: 4))
        let offset = Int(slot.loadBigEndian(Int64.self, at: 12))
        switch slot.loadBigEndian(UInt32.self, at: 0) {
        case Sidecar.Slot.recordKind:
            return .record(
                ExpectedRecord(
                    zxid: zxid, offset: offset,
                    length: Int(slot.loadBigEndian(UInt32.self, at: 20)),
                    chain: slot.loadBigEndian(UInt32.self, at: 24)))
        case Sidecar.Slot.watermarkKind:
            let committed = Zxid(rawValue: slot.loadBigEndian(Int64.self, at: 20))
            return .watermark(
                Sidecar.Watermark(zxid: zxid, offset: offset, committed: committed))
        default:
            return nil
        }
    }

    private static func isIntact(_ slot: ArraySlice<UInt8>, number: Int, log: Zxid) -> Bool {
        slot.count == Sidecar.slotSize
            && slot.loadBigEndian(UInt32.self, at: Sidecar.slotSize - 4)
                == Sidecar.checksum(of: slot.dropLast(4), number: number, log: log)
    }
}

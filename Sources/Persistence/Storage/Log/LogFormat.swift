package import Jute

/// A transaction read from the log.
package struct LoggedRecord: Equatable, Sendable {
    package var zxid: Zxid
    package var payload: [UInt8]
    package var position: LogPosition
}

package struct LogPosition: Hashable, Sendable {
    /// The zxid in the file's name, `log.<zxid>`.
    package var file: Zxid
    /// Bytes from the start of the file.
    package var offset: Int
}

/// The format of ZooKeeper's transaction log.
///
/// - Source: docs/internals/zookeeper/files.md, "Transaction log".
package enum LogFormat {
    /// "ZKLG", version 2, database id 0.
    package static let header: [UInt8] = [
        0x5A, 0x4B, 0x4C, 0x47, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 0,
    ]
    package static let endMark: UInt8 = 0x42
    /// The checksum and the length in front of a payload take this many bytes.
    package static let recordHeaderSize = 12
    /// The size of a record without its payload.
    package static let recordOverhead = recordHeaderSize + 1
    /// The most disk space that a record needs besides its payload. In the sidecar, it has one slot
    /// of its own, and one for its batch.
    package static let diskOverhead = recordOverhead + 2 * Sidecar.slotSize
    package static let payloadSizes = TxnHeader.size...juteMaxRecordBytes

    /// A file is extended if a write would leave at most this many bytes free at its end.
    static let preallocationMargin = 4096

    package static func append(_ payload: [UInt8], to bytes: inout [UInt8]) {
        bytes.append(bigEndian: UInt64(Adler32.checksum(of: payload)))
        bytes.append(bigEndian: UInt32(payload.count))
        bytes.append(contentsOf: payload)
        bytes.append(endMark)
    }

    /// The size to which a file is extended before a batch is written.
    ///
    /// - Parameters:
    ///   - start: Where the batch begins.
    ///   - end: Where the batch ends.
    ///   - size: The file's size now.
    ///   - block: `preAllocSize` in bytes; 0 for no preallocation.
    /// - Returns: The new size; `size` if there is enough space.
    /// - Source: docs/internals/zookeeper/files.md, "Padding".
    static func preallocatedSize(from start: Int, to end: Int, size: Int, block: Int) -> Int {
        guard block > 0 else { return size }
        // The result is the size that ZooKeeper would choose. ZooKeeper writes the header of a new
        // file first, and then extends the file.
        var extended = max(size, header.count)
        for position in [max(start, header.count), end]
        where position + preallocationMargin >= extended {
            extended =
                position > extended ? (position + block) / block * block : extended + block
        }
        return extended
    }
}

extension LoggedRecord {
    /// Decodes the payload.
    ///
    /// - Throws: `.layout` if the payload is not a valid transaction, although its checksums are
    ///   right.
    package func transaction() throws(StorageError) -> TxnRecord {
        do throws(JuteError) {
            return try TxnRecord(payload: payload)
        } catch {
            throw .layout("transaction \(zxid) in \(FileNames.log(position.file)): \(error)")
        }
    }
}

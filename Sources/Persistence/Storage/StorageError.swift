package import Jute

/// An error that occurs when data are read from the disk or written to it.
package enum StorageError: Error, Equatable, Sendable {
    /// A file operation failed. If a write has failed, the content of the file is unknown.
    case disk(DiskError)
    /// Another process has this data directory open.
    case locked(path: String)
    /// Files are in the wrong place or missing.
    case layout(String)
    /// Files were deleted or replaced while the node had them open.
    case lostFiles(String)
    /// Records that were on the disk cannot be read any more.
    case damagedLog(LogDamage)
    case damagedSnapshot(path: String, problem: String)
    /// One of the small files (`myid`, an epoch, the identity …) is damaged.
    case damagedFile(path: String, problem: String)
    /// The epochs are lost, or contradict each other or the log.
    case epochs(String)
    /// This transaction would leave a gap in the log. Nothing was written.
    case doesNotFollow(Zxid, last: Zxid)
    /// This transaction is larger than 32 MiB, or smaller than 32 bytes. Nothing was
    /// written.
    case badRecordSize(Zxid, bytes: Int)
    /// The log accepts no further writes, because it has failed or was stopped.
    case dead
    /// A tool cannot do what was requested with these data.
    case refused(String)
}

extension StorageError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .disk(let error): error.description
        case .locked(let path): "another process has \(path) open"
        case .layout(let problem), .epochs(let problem), .refused(let problem): problem
        case .lostFiles(let problem): "\(problem) while this node was running"
        case .damagedLog(let damage): damage.description
        case .damagedSnapshot(let path, let problem): "the snapshot \(path) is damaged: \(problem)"
        case .damagedFile(let path, let problem): "\(path): \(problem)"
        case .doesNotFollow(let zxid, let last):
            "transaction \(zxid) does not follow \(last), the last in the log"
        case .badRecordSize(let zxid, let bytes):
            "transaction \(zxid) has \(bytes) bytes, but must have 32 to \(juteMaxRecordBytes)"
        case .dead: "the log has failed before and is closed"
        }
    }
}

/// The place where a log is damaged, and the record that should be there.
package struct LogDamage: Error, Equatable, Sendable {
    package enum Problem: Equatable, Sendable {
        case badMagic
        case shortHeader
        case missingFile
        /// The file ends within a record, or is shorter than the part that was synced.
        case endOfFile
        /// There are zeros instead of a record.
        case hole
        case badLength(Int32)
        case badEndMark(UInt8)
        /// The Adler-32 of the payload is wrong.
        case badChecksum
        /// The sidecar has a different CRC-32C for this record and all records before it.
        case badChain
        /// The payload is too short to be a transaction.
        case badPayload
        /// Transactions are missing between `after` and `found`.
        case gap(after: Zxid, found: Zxid)
    }

    package var path: String
    /// Bytes from the start of the file.
    package var offset: Int
    package var problem: Problem
    /// The record that the sidecar lists at this offset; nil if it lists none.
    package var expected: ExpectedRecord?
}

extension LogDamage: CustomStringConvertible {
    package var description: String {
        let which = expected.map { " (transaction \($0.zxid) was there)" } ?? ""
        return "the log \(path) \(whatIsWrong) at offset \(offset)\(which)"
    }

    /// The problem, as the end of a sentence that begins with "the log".
    package var whatIsWrong: String {
        switch problem {
        case .badMagic: "is not a transaction log"
        case .shortHeader: "is too short for a header"
        case .missingFile: "is missing"
        case .endOfFile: "ends too early"
        case .hole: "holds zeros instead of a record"
        case .badLength(let length): "has a record of \(length) bytes"
        case .badEndMark(let mark): "has a record that ends with \(mark)"
        case .badChecksum: "has a record with a wrong Adler-32"
        case .badChain: "has a record with a wrong CRC-32C"
        case .badPayload: "has a record that is no transaction"
        case .gap(let after, let found): "has a gap between \(after) and \(found)"
        }
    }

    /// The first transaction after the gap; nil if the problem is not a gap.
    package var gapEnd: Zxid? {
        if case .gap(_, let found) = problem { found } else { nil }
    }
}

/// The sidecar's data about a record.
package struct ExpectedRecord: Equatable, Sendable {
    package var zxid: Zxid
    /// Bytes from the start of the log file.
    package var offset: Int
    /// The length of the payload.
    package var length: Int
    /// The CRC-32C of this record and all records before it in the file, with their headers and end
    /// marks.
    package var chain: UInt32
}

extension StorageError {
    /// The reason of a failed file operation; nil for other errors.
    package var reason: DiskError.Reason? {
        if case .disk(let error) = self { error.reason } else { nil }
    }

    /// Whether the disk is full. With more space, the same operation may succeed.
    package var isLackOfSpace: Bool { reason == .noSpace }
}

import Jute
import ZnodeTree

// The packets that a server sends (docs/internals/client-protocol.md).
extension JuteWriter {
    /// The xid of a notification, and of the reply to a ping.
    static let notificationXid: Int32 = -1
    static let pingXid: Int32 = -2

    /// Writes a packet with its length in front.
    mutating func writePacket(_ content: (inout JuteWriter) -> Void) {
        let start = bytes.count
        write(int: 0)
        content(&self)
        replace(intAt: start, with: Int32(clamping: bytes.count - start - 4))
    }

    /// Writes a reply. If `body` throws, the reply has this error and no body.
    mutating func writeReply(
        _ xid: Int32, zxid: Zxid, _ body: (inout JuteWriter) throws(ErrorCode) -> Void
    ) {
        // Capacity for a small value and a stat, so that the buffer need not grow several times.
        write(sizeBytes: 224) { fields in
            fields.put(bigEndian: Int32(0))
            fields.put(bigEndian: xid)
            fields.put(bigEndian: zxid.rawValue)
            fields.put(bigEndian: ErrorCode.ok.rawValue)
        }
        let start = bytes.count
        do throws(ErrorCode) {
            try body(&self)
        } catch {
            truncate(to: start)
            replace(intAt: start - 4, with: error.rawValue)
        }
        replace(intAt: start - 20, with: Int32(clamping: bytes.count - start + 16))
    }

    mutating func writeReply(_ xid: Int32, zxid: Zxid, error: ErrorCode) {
        writeReply(xid, zxid: zxid) { _ throws(ErrorCode) in throw error }
    }

    /// - Parameters:
    ///   - event: What has happened to the znode.
    ///   - path: The znode.
    ///   - zxid: The transaction; nil if it is not known.
    mutating func writeNotification(_ event: WatchEvent, _ path: ZnodePath, zxid: Zxid?) {
        let connected: Int32 = 3
        writeReply(Self.notificationXid, zxid: zxid ?? Zxid(rawValue: -1)) { body in
            body.write(int: event.rawValue)
            body.write(int: connected)
            body.write(path: path)
        }
    }

    // MARK: Results of a multi

    mutating func beginResult(_ code: OperationCode) {
        writeMultiHeader(type: code.rawValue, done: false, error: 0)
    }

    mutating func write(failedResult error: ErrorCode) {
        writeMultiHeader(type: OperationCode.error.rawValue, done: false, error: error.rawValue)
        write(int: error.rawValue)
    }

    mutating func endResults() { writeMultiHeader(type: -1, done: true) }

    // MARK: Results of writes

    /// Writes the body of the reply to a write.
    ///
    /// - Parameters:
    ///   - result: The applied transaction.
    ///   - code: The code of the request.
    ///   - parts: For a multi, the codes of its operations.
    /// - Throws: The error of the transaction. A multi that has failed has its errors in the body.
    mutating func write(
        _ result: TxnResult, of code: OperationCode, parts: [OperationCode]
    ) throws(ErrorCode) {
        guard result.header.type == .multi else {
            guard let only = result.results.first else { throw .runtimeInconsistency }
            guard only.code == .ok else { throw only.code }
            if code == .reconfig { write(buffer: result.changes.last?.data) }
            return write(only, of: code)
        }
        for (part, result) in zip(parts, result.results) {
            guard result.type != .error, result.code == .ok else {
                write(failedResult: result.code)
                continue
            }
            beginResult(part == .createContainer || part == .createTTL ? .create2 : part)
            write(result, of: part)
        }
        endResults()
    }

    private mutating func write(_ result: OperationResult, of code: OperationCode) {
        if let path = result.path { write(path: path) }
        if code != .create { result.stat?.write(to: &self) }
    }
}

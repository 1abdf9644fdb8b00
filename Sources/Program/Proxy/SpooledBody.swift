import Dispatch
import Foundation
import HTTPServer
import Synchronization

/// Keeps the body of an import in a file without a name, until a node takes it.
final class SpooledBody: HTTPBodyReceiver {
    let descriptor: Int32
    private let queue: DispatchQueue = DispatchQueue(label: "aviary.spool")
    private let written: Mutex<Result<Int, POSIXError>> = Mutex(.success(0))

    /// /tmp can be in memory.
    static let folder: String = ProcessInfo.processInfo.environment["TMPDIR"] ?? "/var/tmp"

    init() throws(POSIXError) {
        var path = Array((Self.folder + "/aviary-import-XXXXXX").utf8CString)
        descriptor = mkstemp(&path)
        guard descriptor >= 0 else { throw Self.lastError }
        unlink(path)
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    private static var lastError: POSIXError { POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }

    func receive(_ piece: [UInt8], resume: @escaping @Sendable () -> Void) -> Bool {
        queue.async { [self] in
            written.withLock { $0 = $0.flatMap { append(piece[...], at: $0) } }
            resume()
        }
        return false
    }

    /// Leaves the file's position at its beginning, for the reader.
    private func append(_ piece: ArraySlice<UInt8>, at offset: Int) -> Result<Int, POSIXError> {
        if piece.isEmpty { return .success(offset) }
        let count = piece.withUnsafeBytes { pwrite(descriptor, $0.baseAddress, $0.count, offset) }
        guard count > 0 else { return .failure(Self.lastError) }
        return append(piece.dropFirst(count), at: offset + count)
    }

    /// Waits for the last piece, and returns the size of the body.
    func finish() async -> Result<Int, POSIXError> {
        await withCheckedContinuation { caller in
            queue.async { caller.resume(returning: self.written.withLock { $0 }) }
        }
    }

    /// The file goes with its descriptor.
    func abandon() {}
}

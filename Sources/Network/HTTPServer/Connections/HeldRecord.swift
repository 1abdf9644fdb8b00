internal import Glibc

/// Keeps the TLS record with an answer's head, and sends it together with the next record.
///
/// The next record counts as sent only when the socket has taken the held one. So if the socket is
/// full, libmicrohttpd waits and tries again, as it does for any other body.
struct HeldRecord {
    /// Whether the next record is held. May be set only if another record is sure to follow it.
    var holdsNext = false
    /// What the socket has not taken yet. Has no memory while it is empty.
    private(set) var bytes: [UInt8] = []

    /// A next record of this size needs no second allocation.
    private static let usualBodyBytes: Int = 1 << 10

    /// Sends or holds `record`.
    ///
    /// - Parameters:
    ///   - record: Encrypted bytes.
    ///   - write: Writes to the socket, like `send`.
    /// - Returns: How many bytes of `record` were taken, or -1 with `errno`.
    mutating func send(
        _ record: UnsafeRawBufferPointer, write: (UnsafeRawBufferPointer) -> Int
    ) -> Int {
        if exchange(&holdsNext, with: false) {
            bytes.reserveCapacity(record.count + Self.usualBodyBytes)
            bytes += record
            return record.count
        }
        if bytes.isEmpty { return write(record) }
        let heldCount = bytes.count
        bytes += record
        let count = bytes.withUnsafeBytes(write)
        if count > heldCount {
            bytes = []
            return count - heldCount
        }
        let code = count < 0 ? errno : EAGAIN
        bytes = Array(bytes[max(0, count)..<heldCount])
        errno = code
        return -1
    }
}

internal import Glibc

/// Bytes that our code sends to a client without libmicrohttpd; see `Connection+Outside.swift`.
struct Outbox {
    private(set) var head: [UInt8] = []
    private(set) var body: [UInt8] = []
    /// How many bytes of `head` and `body` together have been sent.
    private(set) var sent = 0
    /// Whether these are the last bytes of the answer.
    private(set) var isLast = false
    /// When the system last accepted some of the bytes, in nanoseconds of the loop's clock.
    private(set) var movedAt: UInt64 = 0

    enum Outcome {
        case sent
        /// The socket has no buffer space until the client has read more.
        case full
        case broken
    }

    /// Sends as much as the system takes.
    mutating func send(on socket: Int32, now: UInt64) -> Outcome {
        while sent < head.count + body.count {
            let skipped = max(0, sent - head.count)
            let count = head.withUnsafeBytes { head in
                body.withUnsafeBytes { body in
                    sendBytes(
                        UnsafeRawBufferPointer(rebasing: head[min(sent, head.count)...]),
                        UnsafeRawBufferPointer(rebasing: body[skipped...]), on: socket)
                }
            }
            guard count >= 0 else {
                if errno == EINTR { continue }
                return errno == EAGAIN || errno == EWOULDBLOCK ? .full : .broken
            }
            sent += count
            movedAt = now
        }
        head = []
        body = []
        sent = 0
        return .sent
    }
}

/// Sends both buffers with one system call.
///
/// - Returns: How many bytes the system accepted; negative on failure, with `errno`.
private func sendBytes(
    _ first: UnsafeRawBufferPointer, _ second: UnsafeRawBufferPointer, on socket: Int32
) -> Int {
    // The system does not change the two buffers, although their type would allow it.
    var parts = (
        iovec(
            iov_base: UnsafeMutableRawPointer(mutating: first.baseAddress), iov_len: first.count),
        iovec(
            iov_base: UnsafeMutableRawPointer(mutating: second.baseAddress), iov_len: second.count)
    )
    return withUnsafeMutablePointer(to: &parts) { pointer in
        pointer.withMemoryRebound(to: iovec.self, capacity: 2) { both in
            var message = msghdr()
            message.msg_iov = both
            message.msg_iovlen = 2
            return sendmsg(socket, &message, Int32(MSG_DONTWAIT | MSG_NOSIGNAL))
        }
    }
}

internal import Glibc
internal import NIOCore

extension ChannelOption where Self == ChannelOptions.Types.SocketOption {
    /// How many milliseconds the kernel keeps a connection whose other side does not answer.
    static var kernelTimeout: Self { .tcpOption(.init(rawValue: TCP_USER_TIMEOUT)) }
}

/// One hour in milliseconds. It is so long that this program always closes a silent connection
/// before the kernel does.
///
/// The kernel must not close such a connection. If it does, and the route to the other side is a
/// blackhole route, `read` fails with EINVAL. swift-nio ends the process when `read` returns this
/// error.
let longKernelTimeout: SocketOptionValue = 3_600_000

internal import Glibc
internal import NIOCore
internal import NIOPosix

/// Why a connection has failed, in a few plain words.
package func describe(connectionError error: any Error) -> String {
    switch error {
    case let error as NIOConnectionError:
        error.connectionErrors.first.map { describe(connectionError: $0.error) } ?? "unknown host"
    case let error as IOError: String(cString: strerror(error.errnoCode)).lowercased()
    case ChannelError.connectTimeout: "no connection in time"
    default: "\(error)"
    }
}

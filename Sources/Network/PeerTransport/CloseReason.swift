package import Jute

/// Why a quorum connection ended although its owner did not close it.
package enum CloseReason: Error, Equatable, Sendable, CustomStringConvertible {
    /// The other side closed the connection.
    case endOfStream
    /// The other side sent bytes that no ZooKeeper server sends.
    case malformed(JuteError)
    /// The other side does not read: this many bytes wait to be sent to it.
    case outboundOverflow(bytes: Int)
    /// The leader could not be reached.
    case connectFailed(String)
    /// An error of the socket.
    case failed(String)

    package var description: String {
        switch self {
        case .endOfStream: "closed by the other side"
        case .malformed(let error): "malformed bytes: \(error)"
        case .outboundOverflow(let bytes): "\(bytes) bytes wait for a peer that does not read"
        case .connectFailed(let problem): "cannot connect: \(problem)"
        case .failed(let problem): problem
        }
    }
}

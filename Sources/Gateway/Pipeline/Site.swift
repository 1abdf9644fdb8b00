import HTTPServer
import Jute
import Node
import NodeCore
import Synchronization
import Zab

/// The node and the server at which requests arrive.
final class Site: Sendable {
    let node: any NodeInterface
    let options: GatewayOptions
    let startedAt = ContinuousClock.now
    /// The value of the header `Aviary-Node`: the id of this node.
    let nodeName: [UInt8]
    private let server = Mutex<WeakServer>(WeakServer())

    private struct WeakServer {
        weak var server: HTTPServer?
    }

    init(_ node: any NodeInterface, _ options: GatewayOptions) {
        (self.node, self.options, nodeName) = (node, options, Array(String(node.id).utf8))
    }

    func attach(_ server: HTTPServer) { self.server.withLock { $0.server = server } }

    var serverStatistics: HTTPServerStatistics? {
        server.withLock { $0.server }?.statistics
    }

    /// Sends the queued answers.
    func flush() { server.withLock { $0.server }?.flush() }

    /// The header fields that every answer carries.
    ///
    /// - Parameters:
    ///   - request: The value of `Request-Id`.
    ///   - zxid: The last transaction of the state that was read, or the transaction of a write.
    ///   - isHeld: Whether the request can wait for a change. If so, caches must not store the
    ///     answer.
    /// - Returns: The header fields, to which the resource adds its own.
    func headers(
        _ request: ArraySlice<UInt8>, zxid: Zxid, isHeld: Bool
    ) -> HTTPResponseHeaders {
        var headers = HTTPResponseHeaders(reservingBytes: 512)
        var digits: [UInt8] = []
        digits.append(hexadecimal: UInt64(bitPattern: zxid.rawValue))
        headers.add("Aviary-Zxid", bytes: digits)
        headers.add("Aviary-Node", bytes: nodeName)
        headers.add("Aviary-Role", node.standing.role.rawValue)
        headers.add("Request-Id", bytes: request)
        headers.add("Cache-Control", isHeld ? "no-store" : "private, no-cache")
        headers.add("Vary", "Accept, Accept-Encoding")
        return headers
    }
}

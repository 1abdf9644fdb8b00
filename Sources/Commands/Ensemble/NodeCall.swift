package import AviaryKit
import JSON
package import TLS

/// Single requests to one node, for a node or its health check. No request is repeated.
package struct NodeCall: Sendable {
    private let transport: SocketTransport

    package init(tls: TLSContext?, checksServer: Bool = true) {
        transport = SocketTransport(tls: tls, checksServer: checksServer)
    }

    /// - Returns: The body of an answer with the status 200.
    package func get(_ target: String, at url: String) async throws(AviaryError) -> [UInt8] {
        guard let node = try Endpoint.list(url, prefersTLS: false).first else {
            throw AviaryError(.usage, "there is no address")
        }
        switch await transport.send(Request(.GET, target), to: node, patience: .seconds(2)) {
        case .success(let answer) where answer.status == 200:
            return answer.body
        case .success(let answer):
            // A body that is no problem document leaves only the status to report.
            let detail = (try? answer.json())?["detail"]?.string
            throw AviaryError(.unavailable, detail ?? "\(node) answers with \(answer.status)")
        case .failure(let failure):
            throw AviaryError(
                failure.stage == .refusedCertificate ? .denied : .unavailable,
                "\(node): \(failure.reason)")
        }
    }
}

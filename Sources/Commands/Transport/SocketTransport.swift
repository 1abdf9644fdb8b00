import AviaryKit
import Foundation
import TLS

/// The transport of the commands. It uses the node's own libraries, and can send and receive files.
struct SocketTransport: AviaryTransport {
    let tls: TLSContext?
    /// False only for a request without secrets, whose answer is checked in another way.
    var checksServer: Bool = true
    private let pool: ConnectionPool = ConnectionPool(capacity: 8)
    private let renewalPool: ConnectionPool = ConnectionPool(capacity: 4)

    func send(_ request: Request, to endpoint: Endpoint, patience: Duration) async
        -> Exchange.Outcome
    {
        let profile = tls.map {
            TLSProfile($0, checksServer ? .server(hosts: [endpoint.host]) : .none)
        }
        // A node compresses a document once for all its readers.
        let acceptsGzip =
            request.method == .GET && request.sink == nil
            && request.target.hasPrefix("/v1/documents")
        let request = request.with(header: "Accept-Encoding", acceptsGzip ? "gzip" : nil)
        let pool = request.isAboutSession ? renewalPool : pool
        switch await pool.send(request, to: endpoint, tls: profile, patience: patience) {
        case .success(let answer) where acceptsGzip:
            return answer.decompressed()
        case .failure(let failure) where failure.stage == .refusedCertificate:
            let reason = failure.reason.trimmingCharacters(in: [" ", "."])
            return .failure(
                TransportFailure(stage: failure.stage, reason: reason + "; see --cacert and --cert")
            )
        case let outcome:
            return outcome
        }
    }
}

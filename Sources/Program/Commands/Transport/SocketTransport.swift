import AviaryKit
import Foundation
import TLS

/// The transport of the commands. It uses the node's own libraries, and can send and receive files.
struct SocketTransport: AviaryTransport {
    let tls: TLSContext?
    /// The options with which the user can mend a refused certificate.
    var certificateOptions: String = "--cacert and --cert"
    private let checksServer: Bool
    private let pool: ConnectionPool
    private let renewalPool: ConnectionPool

    /// - Parameters:
    ///   - tls: Nil for plain HTTP.
    ///   - checksServer: False only for a request without secrets, whose answer is checked in
    ///     another way.
    ///   - serverName: The name to ask for in the handshake; nil for the endpoint's host.
    init(tls: TLSContext?, checksServer: Bool = true, serverName: String? = nil) {
        self.tls = tls
        self.checksServer = checksServer
        pool = ConnectionPool(capacity: 6, serverName: serverName)
        renewalPool = ConnectionPool(capacity: 3, serverName: serverName)
    }

    func send(_ request: Request, to endpoint: Endpoint, patience: Duration) async
        -> HTTPExchangeHandler.Outcome
    {
        let profile = tls.map {
            TLSProfile($0, checksServer ? .server(hosts: [endpoint.host]) : .none)
        }
        // A node compresses a document once for all its readers.
        let acceptsGzip =
            request.method == .GET && request.sink == nil && !request.streamsAnswer
            && request.readingMethod == nil
            && request.target.hasPrefix("/v1/documents")
        let request = request.with(header: "Accept-Encoding", acceptsGzip ? "gzip" : nil)
            .givingUp(before: patience)
        let pool = request.isAboutSession ? renewalPool : pool
        switch await pool.send(request, to: endpoint, tls: profile, attemptTimeout: patience) {
        case .success(let answer) where acceptsGzip:
            return answer.decompressed()
        case .failure(let failure) where failure.stage == .refusedCertificate:
            let reason = failure.reason.trimmingCharacters(in: [" ", "."])
            return .failure(
                TransportFailure(
                    stage: failure.stage, reason: "\(reason); see \(certificateOptions)")
            )
        case let outcome:
            return outcome
        }
    }
}

extension Request {
    /// Lets a node refuse a repeatable request before its attempt is over. A node without a leader
    /// would otherwise hold the request for longer, and so would seem to be silent. A read with GET
    /// and a write with a key already have such a timeout.
    fileprivate func givingUp(before attemptTimeout: Duration) -> Request {
        guard isRepeatable, method != .GET, patience == nil, headers["Request-Timeout"] == nil
        else { return self }
        let timeout = max(attemptTimeout / 2, attemptTimeout - .seconds(1))
        return with(header: "Request-Timeout", "\(Int64(timeout / .milliseconds(1)))ms")
    }
}

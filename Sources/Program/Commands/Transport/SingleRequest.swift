package import AviaryKit
import JSON
package import TLS

/// Reads a small document from one server, without repetitions or redirects.
package struct SingleRequest: Sendable {
    private let transport: SocketTransport

    /// The error for a refused certificate names `certificateOptions`, or those of the commands.
    package init(tls: TLSContext?, checksServer: Bool = true, certificateOptions: String? = nil) {
        var transport = SocketTransport(tls: tls, checksServer: checksServer)
        if let certificateOptions { transport.certificateOptions = certificateOptions }
        self.transport = transport
    }

    /// - Returns: The body of an answer with the status 200.
    package func get(
        _ target: String, at url: String, headers: [String: String] = [:],
        within limit: Duration = .seconds(2)
    ) async throws(AviaryError) -> [UInt8] {
        guard let node = try Endpoint.parseList(url, prefersTLS: false).first else {
            throw AviaryError(.usage, "there is no address")
        }
        var request = headers.reduce(Request(.GET, target)) { $0.with(header: $1.key, $1.value) }
            .with(header: "Connection", "close")
        request.maxAnswerBytes = 64 << 10
        let outcome = await withTaskGroup(of: HTTPExchangeHandler.Outcome?.self) {
            [request] group in
            group.addTask { await transport.send(request, to: node, patience: limit) }
            // The transport's timeout does not end an answer that trickles in.
            group.addTask {
                _ = await pause(limit)
                return nil
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
        switch outcome {
        case nil:
            throw AviaryError(.unavailable, "\(node): no answer in time")
        case .success(let answer) where answer.status == 200:
            return answer.body
        case .success(let answer):
            // A body that is no problem document leaves only the status to report.
            let problem = try? answer.json()
            let detail = problem?["detail"]?.string
            throw AviaryError(
                .unavailable, code: problem?["code"]?.string,
                detail ?? "\(node)\(target) answers with \(answer.status)")
        case .failure(let failure):
            throw AviaryError(
                failure.stage == .refusedCertificate ? .denied : .unavailable,
                "\(node): \(failure.reason)")
        }
    }
}

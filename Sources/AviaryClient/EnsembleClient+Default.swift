@_exported public import AviaryKit
import Foundation

extension EnsembleClient {
    /// A client that uses libcurl.
    ///
    /// - Parameters:
    ///   - nodes: By default those in AVIARY_ENDPOINTS.
    ///   - token: By default AVIARY_TOKEN.
    ///   - cacert: The file of the nodes' authority; by default AVIARY_CACERT.
    ///   - certificate: A file with the client's certificate and key.
    ///   - timeout: For how long a request looks for a node.
    ///   - onTrouble: Hears of outages that are waited out. By default, they go to standard error.
    /// - Throws: If an address or the token is malformed.
    public convenience init(
        nodes: [String]? = nil, token: String? = nil, cacert: String? = nil,
        certificate: String? = nil,
        timeout: Duration = .seconds(10), onTrouble: (@Sendable (String) -> Void)? = nil
    ) throws(AviaryError) {
        let environment = ProcessInfo.processInfo.environment.filter { !$0.value.isEmpty }
        let cacert = cacert ?? environment["AVIARY_CACERT"]
        let list = nodes?.joined(separator: ",") ?? environment["AVIARY_ENDPOINTS"] ?? "127.0.0.1"
        try self.init(
            Endpoint.list(list, prefersTLS: cacert != nil || certificate != nil),
            token: token ?? environment["AVIARY_TOKEN"],
            transport: CurlTransport(cacert: cacert, certificate: certificate), timeout: timeout,
            onTrouble: onTrouble ?? { FileHandle.standardError.write(Data("Aviary: \($0)\n".utf8)) }
        )
    }
}

@_exported public import AviaryKit
import Foundation

extension EnsembleClient {
    /// A client that uses libcurl.
    ///
    /// - Parameters:
    ///   - nodes: By default those in AVIARY_ENDPOINTS.
    ///   - token: By default AVIARY_TOKEN. `@FILE` names a token file.
    ///   - tokenFile: Replaces `token`, and is read again when it changes.
    ///   - cacert: The file of the nodes' CA certificate; by default AVIARY_CACERT.
    ///   - certificate: A file with the client's certificate and key.
    ///   - timeout: The limit of a call. A write may take 3 s more.
    ///   - keepsOrder: Subscriptions and registrations try the nodes in the given order, and not in a
    ///     random one. By default, whether AVIARY_KEEP_ORDER is 1.
    ///   - values: The default of `values` for documents; by default AVIARY_VALUES, or else `exact`.
    ///   - onTrouble: Hears of outages that are waited out. By default, they go to standard error.
    /// - Throws: `usage` if an address is malformed, or the token file cannot be read.
    public convenience init(
        nodes: [String]? = nil, token: String? = nil, tokenFile: String? = nil,
        cacert: String? = nil,
        certificate: String? = nil,
        timeout: Duration = .seconds(10), keepsOrder: Bool? = nil,
        values: DocumentValue.Form? = nil,
        onTrouble: (@Sendable (String) -> Void)? = nil
    ) throws(AviaryError) {
        let environment = ProcessInfo.processInfo.environment.filter { !$0.value.isEmpty }
        let cacert = cacert ?? environment["AVIARY_CACERT"]
        let list = nodes?.joined(separator: ",") ?? environment["AVIARY_ENDPOINTS"] ?? "127.0.0.1"
        let exported = environment["AVIARY_VALUES"]?.lowercased().trimmingCharacters(
            in: .whitespacesAndNewlines)
        let form = values ?? exported.flatMap(DocumentValue.Form.init)
        if form == nil, exported != nil {
            throw AviaryError(.usage, "AVIARY_VALUES must be exact or text")
        }
        try self.init(
            Endpoint.parseList(list, prefersTLS: cacert != nil || certificate != nil),
            token: tokenFile.map { "@" + $0 } ?? token ?? environment["AVIARY_TOKEN"],
            transport: CurlTransport(cacert: cacert, certificate: certificate), timeout: timeout,
            keepsOrder: keepsOrder ?? (environment["AVIARY_KEEP_ORDER"] == "1"), values: form,
            onTrouble: onTrouble ?? { FileHandle.standardError.write(Data("Aviary: \($0)\n".utf8)) }
        )
    }
}

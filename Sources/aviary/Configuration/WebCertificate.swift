import Gateway
import Jute
import TLS
import Zab

/// A second certificate of the HTTP port, for the names that browsers use.
///
/// - Source: docs/guides/web-pages.md, "A certificate that browsers trust".
struct WebCertificate: Sendable {
    var hosts: [String] = []
    var certificate: String?
    var key: String?

    /// Why browsers would refuse a certificate for one of the hosts.
    func objection(to certificate: Certificate?) -> String? {
        let names = (certificate?.hosts ?? []).map { $0.lowercased() }
        let missing = hosts.first {
            !names.contains($0) && !names.contains("*" + $0.drop { $0 != "." })
        }
        return missing.map {
            "http.web.certificate is not valid for \($0), only for: \(names.joined(separator: ", "))"
        }
    }

    /// Nil if there is no such certificate.
    func profile(beside http: Configuration.HTTP) throws -> TLSProfile? {
        guard let certificate else { return nil }
        let settings = TLSContext.Settings(
            certificate: KeyFile(certificate), key: key.map { KeyFile($0) },
            authorities: http.clientAuthorities.map { KeyFile($0) })
        let context = try TLSContext(settings)
        if let reason = objection(to: context.certificate) {
            throw Security.Failure(description: reason)
        }
        // A request for a client certificate can open a dialog in each visitor's browser.
        return TLSProfile(context, (http.clientAuth ?? Configuration.ClientAuth.none).check)
    }
}

extension Draft {
    func checkWebCertificate() throws(ConfigurationError) {
        let web = configuration.http.web
        if hasRefused(["http.web."])
            || web.hosts.isEmpty && web.certificate == nil && web.key == nil
        {
            return
        }
        if web.certificate == nil {
            throw error(
                web.hosts.isEmpty ? "http.web.key" : "http.web.hosts", "needs http.web.certificate")
        }
        if web.hosts.isEmpty {
            throw error("http.web.certificate", "list its names in http.web.hosts")
        }
        if configuration.http.certificate == nil {
            throw error(
                "http.web.certificate",
                "this node has no HTTPS yet; use http.tls.certificate instead")
        }
        let taken =
            configuration.certifiedHosts
            + configuration.members.servers.map { $0.host.lowercased() }
        for host in web.hosts {
            if host.contains(":") || host.allSatisfy({ $0.isNumber || $0 == "." }) {
                throw error(
                    "http.web.hosts",
                    "\(host) is an address, and a browser chooses a certificate only by a name")
            }
            if taken.contains(host) {
                throw error(
                    "http.web.hosts",
                    "\(host) is a member's address or in http.hosts, where logins expect the ensemble's CA; give browsers another name"
                )
            }
        }
    }
}

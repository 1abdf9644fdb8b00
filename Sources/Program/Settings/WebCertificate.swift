import Jute
import Storage
package import TLS
import Zab

/// A second certificate of the HTTP port, for the names that browsers use.
///
/// - Source: docs/guides/web-pages.md, "A certificate that browsers trust".
package struct WebCertificate: Sendable {
    private struct WrongName: Error, CustomStringConvertible {
        let description: String
    }

    package var hosts: [String] = []
    package var certificate: String?
    package var key: String?

    /// Why browsers would refuse a certificate for one of the hosts.
    package func objection(to certificate: Certificate?) -> String? {
        let names = (certificate?.hosts ?? []).map { $0.lowercased() }
        let missing = hosts.first {
            !names.contains($0) && !names.contains("*" + $0.drop { $0 != "." })
        }
        return missing.map {
            "http.web.certificate is not valid for \($0), only for: \(names.joined(separator: ", "))"
        }
    }

    /// Nil if there is no such certificate. If its files cannot be used, the web names get the
    /// certificate of `fallback` until they can.
    package func profile(beside http: Configuration.HTTP, fallback: TLSContext) -> TLSProfile? {
        guard var settings else { return nil }
        settings.authorities = http.clientAuthorities.map { KeyFile($0) }
        // `problem`, the first reload and a notice report the error.
        let context = (try? load(settings)) ?? TLSContext(settings, borrowingFrom: fallback)
        // A request for a client certificate can open a dialog in each visitor's browser.
        return TLSProfile(context, (http.clientAuth ?? Configuration.ClientAuth.none).check)
    }

    /// Why the files cannot be used.
    package var problem: String? {
        do {
            _ = try settings.map(load)
            return nil
        } catch {
            return "\(error)"
        }
    }

    /// Why browsers may refuse files that the node can use. `now` is in seconds since 1970.
    package func warnings(now: Int) -> [String] {
        // `problem` reports a file that cannot be read.
        guard let certificate, let pem = try? PosixDisk().content(of: certificate),
            let own = Certificate(pem: pem)
        else { return [] }
        var warnings: [String] = []
        if own.expiry <= now {
            warnings.append("http.web.certificate has expired, so browsers refuse it")
        }
        if pem.ranges(of: Array("BEGIN CERTIFICATE".utf8)).count == 1 {
            warnings.append(
                "http.web.certificate has no chain, so it works only for clients that trust its issuer directly. With certbot, name fullchain.pem, not cert.pem"
            )
        }
        return warnings
    }

    /// The origins at which browsers reach a node with this port.
    func urls(port: Int) -> [String] {
        hosts.map { "https://\($0)" + (port == 443 ? "" : ":\(port)") }
    }

    private var settings: TLSContext.Settings? {
        certificate.map {
            TLSContext.Settings(certificate: KeyFile($0), key: key.map { KeyFile($0) })
        }
    }

    private func load(_ settings: TLSContext.Settings) throws -> TLSContext {
        let context = try TLSContext(settings)
        if let reason = objection(to: context.certificate) {
            throw WrongName(description: reason)
        }
        return context
    }
}

extension ConfigurationDraft {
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

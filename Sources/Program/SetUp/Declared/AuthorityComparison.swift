package import Logging
import Settings
import Storage
package import TLS

/// How the CA in `cluster.ca` relates to the one in a member's data directory.
///
/// - Source: docs/internals/trust.md, "Declared members".
enum AuthorityComparison: Equatable {
    case same
    /// A new certificate, under which the certificates of the members and clients stay valid.
    case renewal
    /// With it, a node that loses its data could not come back.
    case other

    init(_ given: CertificateAuthority.Pair, own: CertificateAuthority.Pair) {
        // The secret for joining is a hash of the key's text, so its encoding must be the same too.
        let hasSameKey = given.key.filter { $0 > 0x20 } == own.key.filter { $0 > 0x20 }
        if hasSameKey, let new = Certificate(pem: given.certificate),
            let old = Certificate(pem: own.certificate), new.subject == old.subject
        {
            // A rollback of the secret must not bring back a certificate that ends sooner.
            self =
                given.certificate != own.certificate && new.expiry >= old.expiry ? .renewal : .same
        } else {
            self = .other
        }
    }
}

extension DeclaredSettings {
    /// Copies a renewed CA certificate into the data directory, if that has a CA.
    ///
    /// - Returns: What is wrong with `cluster.ca`; nil if nothing is.
    @discardableResult
    package func adoptRenewedAuthority(
        logger: Logger, onRenewal: (CertificateAuthority.Pair) -> Void = { _ in }
    ) -> String? {
        do {
            let own = files.authority
            // Comparing the bytes spares a running member the parsing of two keys.
            let differs = try ["ca.pem", "ca.key"].contains {
                try files.disk.content(of: own.path($0)) != files.disk.content(of: given.path($0))
            }
            guard differs, try own.has("ca.key") else { return nil }
            let new = try given.pair()
            switch try AuthorityComparison(new, own: own.pair()) {
            case .same: return nil
            case .other:
                return "cluster.ca is not the ensemble's CA. This node keeps \(own.directory)"
            case .renewal:
                try new.testHandshake(for: configuration.certifiedHosts)
                try files.disk.write(new.certificate, as: "ca.pem", in: own.directory)
                onRenewal(new)
                logger.notice("this node has taken the renewed CA certificate")
                return nil
            }
        } catch {
            return "\(error)"
        }
    }
}

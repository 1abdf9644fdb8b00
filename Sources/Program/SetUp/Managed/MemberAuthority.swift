import Synchronization
package import TLS

/// The CA of a running member. Only a renewal changes it.
package final class MemberAuthority: Sendable {
    private let present: Mutex<(pair: CertificateAuthority.Pair, end: Int?)>

    package init(_ pair: CertificateAuthority.Pair) {
        present = Mutex((pair, Certificate(pem: pair.certificate)?.expiry))
    }

    package var pair: CertificateAuthority.Pair { present.withLock { $0.pair } }
    /// When its certificate ends, in seconds since 1970.
    package var end: Int? { present.withLock { $0.end } }

    package func renew(_ new: CertificateAuthority.Pair) {
        present.withLock { $0 = (new, Certificate(pem: new.certificate)?.expiry) }
    }
}

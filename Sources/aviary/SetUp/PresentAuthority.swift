import Synchronization
import TLS

/// The CA of a running member. Only a renewal changes it.
final class PresentAuthority: Sendable {
    private let present: Mutex<(pair: CertificateAuthority.Pair, end: Int?)>

    init(_ pair: CertificateAuthority.Pair) {
        present = Mutex((pair, Certificate(pem: pair.certificate)?.expiry))
    }

    var pair: CertificateAuthority.Pair { present.withLock { $0.pair } }
    /// When its certificate ends, in seconds since 1970.
    var end: Int? { present.withLock { $0.end } }

    func renew(_ new: CertificateAuthority.Pair) {
        present.withLock { $0 = (new, Certificate(pem: new.certificate)?.expiry) }
    }
}

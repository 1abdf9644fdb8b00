internal import CGnuTLS
internal import Glibc

/// A private authority that signs certificates for members and clients. The keys that it makes are
/// ECDSA keys on the curve P-256.
package final class CertificateAuthority {
    /// A certificate and its private key, in the format PEM.
    package struct Pair: Sendable {
        package var certificate: [UInt8]
        package var key: [UInt8]

        package init(certificate: [UInt8], key: [UInt8]) {
            self.certificate = certificate
            self.key = key
        }
    }

    package enum Owner: Equatable, Sendable {
        /// A member, with its host names and IP addresses. It is a server and a client.
        case member(hosts: [String])
        /// A client. Its certificate is never accepted as that of a member.
        case client
    }

    /// The beginning of 2026, in seconds since 1970. This program is younger.
    private static let earliestSigning: Int = 1_767_225_600

    private var certificate: gnutls_x509_crt_t?
    private var key: gnutls_x509_privkey_t?

    /// Opens an authority that `create` or another tool has made.
    package init(_ pair: Pair) throws(TLSError) {
        let subject = "the authority's certificate or key"
        try check(gnutls_x509_crt_init(&certificate), subject)
        try check(gnutls_x509_privkey_init(&key), subject)
        try check(
            pair.certificate.withDatum {
                gnutls_x509_crt_import(certificate, $0, GNUTLS_X509_FMT_PEM)
            }, subject)
        if String(decoding: pair.key, as: UTF8.self).contains("ENCRYPTED") {
            throw TLSError("ca.key has a password: `openssl pkey` writes a copy without one")
        }
        try check(
            pair.key.withDatum { gnutls_x509_privkey_import(key, $0, GNUTLS_X509_FMT_PEM) }, subject
        )
        try checkKey()
    }

    private func checkKey() throws(TLSError) {
        var ids = [[UInt8]](repeating: [UInt8](repeating: 0, count: 64), count: 2)
        var sizes = [64, 64]
        try check(gnutls_x509_crt_get_key_id(certificate, 0, &ids[0], &sizes[0]), "the authority")
        try check(gnutls_x509_privkey_get_key_id(key, 0, &ids[1], &sizes[1]), "the authority")
        guard ids[0] == ids[1] else {
            throw TLSError(
                "ca.key does not belong to ca.pem: use the folder of the current authority")
        }
    }

    deinit {
        gnutls_x509_crt_deinit(certificate)
        gnutls_x509_privkey_deinit(key)
    }

    /// Makes the certificate and the key of a new authority.
    package static func create(days: Int) throws(TLSError) -> Pair {
        // Each authority has its own name, so that two of them can be trusted at the same time.
        let name = "Aviary authority \(String(UInt32.random(in: .min ... .max), radix: 16))"
        return try make(name, days: days, signer: nil) { certificate in
            [
                gnutls_x509_crt_set_basic_constraints(certificate, 1, 0),
                gnutls_x509_crt_set_key_usage(
                    certificate, UInt32(GNUTLS_KEY_KEY_CERT_SIGN | GNUTLS_KEY_CRL_SIGN)),
            ]
        }
    }

    /// A new key, with a self-signed certificate that no node trusts.
    package static func newKey() throws(TLSError) -> Pair {
        try make("Aviary applicant", days: 1, signer: nil) { _ in [] }
    }

    /// Whether the first certificate of a PEM file names this authority as its issuer.
    package func hasIssued(_ pem: [UInt8]) -> Bool {
        var other: gnutls_x509_crt_t?
        guard gnutls_x509_crt_init(&other) == 0 else { return false }
        defer { gnutls_x509_crt_deinit(other) }
        return pem.withDatum { gnutls_x509_crt_import(other, $0, GNUTLS_X509_FMT_PEM) } == 0
            && gnutls_x509_crt_check_issuer(other, certificate) != 0
    }

    /// Makes a key, and a certificate with the subject `CN=name`. `earlier` is a PEM file whose key
    /// is used instead of a new one. `uris` are further alternative names.
    package func issue(
        _ name: String, for owner: Owner, days: Int, keyOf earlier: [UInt8]? = nil,
        uris: [String] = []
    )
        throws(TLSError) -> Pair
    {
        try CertificateAuthority.make(name, days: days, signer: self, keyOf: earlier) {
            certificate in
            var codes = [
                gnutls_x509_crt_set_basic_constraints(certificate, 0, -1),
                gnutls_x509_crt_set_key_usage(certificate, UInt32(GNUTLS_KEY_DIGITAL_SIGNATURE)),
                gnutls_x509_crt_set_key_purpose_oid(certificate, GNUTLS_KP_TLS_WWW_CLIENT, 0),
            ]
            for uri in uris {
                codes.append(
                    gnutls_x509_crt_set_subject_alt_name(
                        certificate, GNUTLS_SAN_URI, uri, UInt32(uri.utf8.count),
                        UInt32(GNUTLS_FSAN_APPEND)))
            }
            guard case .member(let hosts) = owner else { return codes }
            codes.append(
                gnutls_x509_crt_set_key_purpose_oid(certificate, GNUTLS_KP_TLS_WWW_SERVER, 0))
            return codes
                + hosts.map { host in
                    let address = addressBytes(host)
                    let bytes = address ?? Array(host.utf8)
                    return gnutls_x509_crt_set_subject_alt_name(
                        certificate, address == nil ? GNUTLS_SAN_DNSNAME : GNUTLS_SAN_IPADDRESS,
                        bytes, UInt32(bytes.count), UInt32(GNUTLS_FSAN_APPEND))
                }
        }
    }

    /// Makes a key and its certificate.
    ///
    /// - Parameters:
    ///   - name: The common name of the owner.
    ///   - days: How long the certificate is valid.
    ///   - signer: The authority; nil for a certificate that is signed with its own key.
    ///   - earlier: A PEM file with the key; nil for a new key.
    ///   - extend: Adds the extensions, and returns the result of each call of GnuTLS.
    /// - Returns: The certificate and the key.
    /// - Throws: If GnuTLS refuses a step.
    private static func make(
        _ name: String, days: Int, signer: CertificateAuthority?, keyOf earlier: [UInt8]? = nil,
        extend: (gnutls_x509_crt_t?) -> [Int32]
    ) throws(TLSError) -> Pair {
        let subject = "the certificate of \(name)"
        var (certificate, key) = (gnutls_x509_crt_t?.none, gnutls_x509_privkey_t?.none)
        defer {
            gnutls_x509_crt_deinit(certificate)
            gnutls_x509_privkey_deinit(key)
        }
        try check(gnutls_x509_crt_init(&certificate), subject)
        if let earlier {
            try check(gnutls_x509_privkey_init(&key), subject)
            try check(
                earlier.withDatum {
                    gnutls_x509_privkey_import2(key, $0, GNUTLS_X509_FMT_PEM, nil, 0)
                }, subject)
        } else {
            try generate(&key, for: subject)
        }
        // The first byte makes the serial number positive.
        let serial = [0x40] + (0..<15).map { _ in UInt8.random(in: .min ... .max) }
        let now = time(nil)
        guard now >= earliestSigning else {
            throw TLSError(
                "this machine's clock shows a date before 2026. Set the clock, and try again")
        }
        // The clocks of machines differ. A CA must also survive the correction of a fast one, because
        // nothing renews it.
        let backdating = signer == nil ? 10 * 365 * 86_400 : 3_600
        let codes = [
            gnutls_x509_crt_set_version(certificate, 3),
            gnutls_x509_crt_set_serial(certificate, serial, serial.count),
            gnutls_x509_crt_set_dn_by_oid(
                certificate, GNUTLS_OID_X520_COMMON_NAME, 0, name, UInt32(name.utf8.count)),
            gnutls_x509_crt_set_key(certificate, key),
            gnutls_x509_crt_set_activation_time(certificate, now - backdating),
            gnutls_x509_crt_set_expiration_time(certificate, now + days * 86_400),
            setKeyID(of: key, in: certificate),
            copyKeyID(ofIssuer: signer?.certificate ?? certificate, to: certificate),
        ]
        for code in codes + extend(certificate) { try check(code, subject) }
        try check(
            gnutls_x509_crt_sign2(
                certificate, signer?.certificate ?? certificate, signer?.key ?? key,
                GNUTLS_DIG_SHA256, 0), subject)
        var (text, keyText) = (gnutls_datum_t(), gnutls_datum_t())
        try check(gnutls_x509_crt_export2(certificate, GNUTLS_X509_FMT_PEM, &text), subject)
        // ZooKeeper reads keys only in the format PKCS #8.
        try check(
            gnutls_x509_privkey_export2_pkcs8(
                key, GNUTLS_X509_FMT_PEM, nil, GNUTLS_PKCS_PLAIN.rawValue, &keyText), subject)
        return Pair(certificate: [UInt8](taking: text), key: [UInt8](taking: keyText))
    }

    /// Makes a key whose secret number is written with exactly 32 bytes, as RFC 5915 demands. GnuTLS
    /// writes 33 bytes for half of all keys, and strict parsers refuse these.
    private static func generate(
        _ key: inout gnutls_x509_privkey_t?, for subject: String
    ) throws(TLSError) {
        var secret = gnutls_datum_t()
        repeat {
            gnutls_x509_privkey_deinit(key.take())
            try check(gnutls_x509_privkey_init(&key), subject)
            try check(
                gnutls_x509_privkey_generate(key, GNUTLS_PK_ECDSA, CGnuTLSCurveP256(), 0), subject)
            try check(gnutls_x509_privkey_export_ecc_raw(key, nil, nil, nil, &secret), subject)
        } while [UInt8](taking: secret).count != 32
    }

    private static func setKeyID(of key: gnutls_x509_privkey_t?, in certificate: gnutls_x509_crt_t?)
        -> Int32
    {
        var id = [UInt8](repeating: 0, count: 64)
        var size = id.count
        let code = gnutls_x509_privkey_get_key_id(key, 0, &id, &size)
        return code < 0 ? code : gnutls_x509_crt_set_subject_key_id(certificate, id, size)
    }

    /// Tools compute the identifier of a key in different ways, so only a copy finds the issuer.
    private static func copyKeyID(
        ofIssuer issuer: gnutls_x509_crt_t?, to certificate: gnutls_x509_crt_t?
    ) -> Int32 {
        var id = [UInt8](repeating: 0, count: 256)
        var size = id.count
        let code = gnutls_x509_crt_get_subject_key_id(issuer, &id, &size, nil)
        if code == GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE { return 0 }
        return code < 0 ? code : gnutls_x509_crt_set_authority_key_id(certificate, id, size)
    }
}

extension CertificateAuthority.Pair {
    /// Signs a certificate for these hosts, and makes a handshake with it.
    ///
    /// - Throws: Why a member with this CA would be refused.
    package func testHandshake(for hosts: [String]) throws(TLSError) {
        let trial = try CertificateAuthority(self).issue(
            "trial", for: .member(hosts: hosts), days: 1)
        guard let own = Certificate(pem: certificate), own.isAuthority else {
            throw TLSError("ca.pem is no CA certificate: it lacks basicConstraints=CA:TRUE")
        }
        guard own.expiry > time(nil) else { throw TLSError("the CA certificate has expired") }
        let settings = TLSContext.Settings(
            certificate: KeyFile("a new certificate", content: trial.certificate + trial.key),
            authorities: KeyFile("ca.pem", content: certificate))
        do throws(TLSError) {
            try TLSProfile(TLSContext(settings), .server(hosts: nil)).checkOwnCertificate()
        } catch {
            let names = hosts.isEmpty ? "" : " for " + hosts.joined(separator: ", ")
            throw TLSError("a certificate of this CA\(names) is refused: \(error)")
        }
    }
}

internal import CGnuTLS
internal import Glibc

/// What a certificate says about its owner.
package struct Certificate: Equatable, Sendable {
    /// The owner's name as in RFC 4514, such as `CN=alice,O=example`. Empty if the certificate has
    /// only alternative names.
    package let subject: String
    /// The subject in the format DER.
    let rawSubject: [UInt8]
    private let rawIssuer: [UInt8]
    /// The host names and IP addresses for which the certificate is valid.
    package let hosts: [String]
    /// The alternative names that can stand for a client, as OpenSSL prints them: `URI:…`, `DNS:…`
    /// and `email:…`.
    package let otherNames: [[UInt8]]
    /// The end of its validity, in seconds since 1970.
    package let expiry: Int
    /// The beginning of its validity.
    package let start: Int
    /// The SHA-256 of its public key, as hex digits.
    package let key: String
    /// Whether its key is an RSA key with fewer than 2,048 bits.
    let isWeak: Bool
    /// Whether it may sign certificates. Version 1 of the format cannot forbid that.
    let isAuthority: Bool

    /// The first certificate of a PEM file; nil if it has none that can be read.
    package init?(pem: [UInt8]) {
        var found: Certificate?
        _ = pem.withDatum { data in
            // The result nil reports the failure.
            found = try? Certificate(data.pointee, format: GNUTLS_X509_FMT_PEM)
            return 0
        }
        guard let found else { return nil }
        self = found
    }

    init(_ data: gnutls_datum_t, format: gnutls_x509_crt_fmt_t = GNUTLS_X509_FMT_DER)
        throws(TLSError)
    {
        var (data, certificate) = (data, gnutls_x509_crt_t?.none)
        try check(gnutls_x509_crt_init(&certificate), "a certificate")
        defer { gnutls_x509_crt_deinit(certificate) }
        try check(gnutls_x509_crt_import(certificate, &data, format), "a certificate")
        var name = gnutls_datum_t()
        let hasSubject = gnutls_x509_crt_get_dn3(certificate, &name, 0) == 0
        subject = hasSubject ? String(decoding: [UInt8](taking: name), as: UTF8.self) : ""
        rawSubject =
            gnutls_x509_crt_get_raw_dn(certificate, &name) == 0 ? [UInt8](taking: name) : []
        rawIssuer =
            gnutls_x509_crt_get_raw_issuer_dn(certificate, &name) == 0 ? [UInt8](taking: name) : []
        expiry = gnutls_x509_crt_get_expiration_time(certificate)
        start = gnutls_x509_crt_get_activation_time(certificate)
        var (id, size) = ([UInt8](repeating: 0, count: 32), 32)
        let hasID =
            gnutls_x509_crt_get_key_id(certificate, GNUTLS_KEYID_USE_SHA256.rawValue, &id, &size)
            == 0
        key = hasID ? id.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() : ""
        (hosts, otherNames) = Certificate.names(of: certificate)
        var bits: UInt32 = 0
        let algorithm = gnutls_x509_crt_get_pk_algorithm(certificate, &bits)
        isWeak = algorithm == GNUTLS_PK_RSA.rawValue && bits < 2_048
        isAuthority =
            gnutls_x509_crt_get_ca_status(certificate, nil) > 0
            || gnutls_x509_crt_get_version(certificate) == 1
    }

    /// Compares only the names, and checks no signature.
    package func namesAsIssuer(_ authority: Certificate) -> Bool {
        rawIssuer == authority.rawSubject
    }

    /// Whether `hosts` has exactly these names and addresses, however an address is written.
    package func isFor(hosts wanted: [String]) -> Bool {
        let sets = [hosts, wanted].map { Set($0.map { addressBytes($0) ?? Array($0.utf8) }) }
        return sets[0] == sets[1]
    }

    private static let prefixes: [UInt32: String] = [
        GNUTLS_SAN_URI.rawValue: "URI:", GNUTLS_SAN_DNSNAME.rawValue: "DNS:",
        GNUTLS_SAN_RFC822NAME.rawValue: "email:",
    ]

    private static func names(of certificate: gnutls_x509_crt_t?) -> (
        hosts: [String], others: [[UInt8]]
    ) {
        var (hosts, others) = ([String](), [[UInt8]]())
        var name = [UInt8](repeating: 0, count: 256)
        for index in UInt32(0)..<1_000 {
            var size = name.count
            let kind = gnutls_x509_crt_get_subject_alt_name(certificate, index, &name, &size, nil)
            if kind == GNUTLS_E_SHORT_MEMORY_BUFFER { continue }
            if kind < 0 { break }
            if let prefix = prefixes[UInt32(kind)] {
                others.append(Array(prefix.utf8) + name[..<size])
            }
            if kind == GNUTLS_SAN_DNSNAME.rawValue {
                hosts.append(String(decoding: name[..<size], as: UTF8.self))
            } else if kind == GNUTLS_SAN_IPADDRESS.rawValue, size == 4 || size == 16 {
                var text = [CChar](repeating: 0, count: Int(INET6_ADDRSTRLEN))
                inet_ntop(size == 4 ? AF_INET : AF_INET6, name, &text, socklen_t(text.count))
                hosts.append(String(validating: text.prefix { $0 != 0 }, as: UTF8.self) ?? "")
            }
        }
        return (hosts, others)
    }
}

/// The bytes of an IPv4 or IPv6 address; nil if the text is not such an address.
func addressBytes(_ text: String) -> [UInt8]? {
    var bytes = [UInt8](repeating: 0, count: 16)
    if inet_pton(AF_INET, text, &bytes) == 1 { return Array(bytes[..<4]) }
    return inet_pton(AF_INET6, text, &bytes) == 1 ? bytes : nil
}

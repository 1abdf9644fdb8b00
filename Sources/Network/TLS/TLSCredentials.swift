internal import CGnuTLS

/// The content of a context's files at one moment, in the form that GnuTLS needs.
///
/// `@unchecked Sendable` is correct: nothing changes after `init`, and GnuTLS allows many threads
/// to share credentials and priorities.
final class TLSCredentials: @unchecked Sendable {
    private var keys: gnutls_certificate_credentials_t?
    private var priorities: gnutls_priority_t?
    private(set) var certificate: Certificate?

    /// Only key exchanges with forward secrecy, and only ciphers that also authenticate.
    private static let algorithms = """
        -CIPHER-ALL:+AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305:-MAC-ALL:+AEAD:\
        -KX-ALL:+ECDHE-ECDSA:+ECDHE-RSA:\
        -GROUP-ALL:+GROUP-X25519:+GROUP-SECP256R1:+GROUP-SECP384R1:+GROUP-SECP521R1:\
        -SIGN-RSA-SHA1:-SIGN-ECDSA-SHA1:%SERVER_PRECEDENCE:%PROFILE_MEDIUM
        """

    init(_ settings: TLSContext.Settings, _ contents: TLSContext.Contents) throws(TLSError) {
        let versions = settings.versions.map { "+VERS-\($0.rawValue)" }.sorted(by: >)
        let text =
            "NORMAL:-VERS-ALL:\(versions.joined(separator: ":")):\(TLSCredentials.algorithms)"
        try check(gnutls_priority_init(&priorities, text, nil), "the list of TLS algorithms")
        try check(gnutls_certificate_allocate_credentials(&keys), "TLS")
        // GnuTLS checks a stapled OCSP response with a key from the peer's chain, even if the chain
        // is not trusted. An untrusted peer's key can then end the process, or use seconds of CPU time.
        // This flag turns the check off. Aviary does not support revocation anyway.
        gnutls_certificate_set_verify_flags(keys, GNUTLS_VERIFY_DISABLE_CRL_CHECKS.rawValue)
        if let file = settings.certificate {
            try loadKey(file, keyFile: settings.key ?? file, contents: contents)
        }
        if let file = settings.authorities { try trust(file, contents[file.path] ?? []) }
    }

    deinit {
        if let keys { gnutls_certificate_free_credentials(keys) }
        if let priorities { gnutls_priority_deinit(priorities) }
    }

    /// Lets a session use these credentials. They must exist as long as the session is used.
    func apply(to session: gnutls_session_t) -> Bool {
        gnutls_priority_set(session, priorities) == 0 && replaceKeys(of: session)
    }

    /// Like `apply`, for a session whose handshake has already begun.
    func replaceKeys(of session: gnutls_session_t) -> Bool {
        gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, UnsafeMutableRawPointer(keys)) == 0
    }

    /// Each trusted certificate, as PEM.
    func authorities() throws(TLSError) -> [[UInt8]] {
        var list: gnutls_x509_trust_list_t?
        gnutls_certificate_get_trust_list(keys, &list)
        var position: gnutls_x509_trust_list_iter_t?
        defer { gnutls_x509_trust_list_iter_deinit(position) }
        var found: [[UInt8]] = []
        while true {
            var certificate: gnutls_x509_crt_t?
            let code = gnutls_x509_trust_list_iter_get_ca(list, &position, &certificate)
            if code == GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE { return found }
            try check(code, "a CA certificate")
            defer { gnutls_x509_crt_deinit(certificate) }
            var text = gnutls_datum_t()
            try check(
                gnutls_x509_crt_export2(certificate, GNUTLS_X509_FMT_PEM, &text), "a CA certificate"
            )
            found.append([UInt8](taking: text))
        }
    }

    private func loadKey(
        _ file: KeyFile, keyFile: KeyFile, contents: TLSContext.Contents
    ) throws(TLSError) {
        let (chain, key) = (contents[file.path] ?? [], contents[keyFile.path] ?? [])
        let isPEM = try file.isPEM(chain)
        let code = chain.withDatum { chain in
            guard isPEM else {
                return gnutls_certificate_set_x509_simple_pkcs12_mem(
                    keys, chain, GNUTLS_X509_FMT_DER, file.password ?? "")
            }
            return key.withDatum { key in
                gnutls_certificate_set_x509_key_mem2(
                    keys, chain, key, GNUTLS_X509_FMT_PEM, keyFile.password, 0)
            }
        }
        let paths = file.path == keyFile.path ? file.path : "\(file.path) and \(keyFile.path)"
        try check(code, decrypting: "\(paths) must contain a certificate and its private key")
        var first = gnutls_datum_t()
        try check(gnutls_certificate_get_crt_raw(keys, 0, 0, &first), file.path)
        certificate = try Certificate(first)
        if certificate?.isWeak == true {
            throw TLSError("\(file.path): an RSA key must have at least 2048 bits")
        }
    }

    private func trust(_ file: KeyFile, _ content: [UInt8]) throws(TLSError) {
        let count =
            try file.isPEM(content)
            ? content.withDatum {
                gnutls_certificate_set_x509_trust_mem(keys, $0, GNUTLS_X509_FMT_PEM)
            } : try trust(pkcs12: content, of: file)
        try check(count, file.path)
        guard count > 0 else { throw TLSError("\(file.path) contains no certificate") }
    }

    /// Trusts all certificates of a PKCS #12 file.
    ///
    /// - Returns: Their number.
    private func trust(pkcs12 content: [UInt8], of file: KeyFile) throws(TLSError) -> Int32 {
        var store: gnutls_pkcs12_t?
        try check(gnutls_pkcs12_init(&store), file.path)
        defer { gnutls_pkcs12_deinit(store) }
        try check(
            content.withDatum { gnutls_pkcs12_import(store, $0, GNUTLS_X509_FMT_DER, 0) }, file.path
        )
        var count: Int32 = 0
        for index in Int32(0)... {
            var bag: gnutls_pkcs12_bag_t?
            try check(gnutls_pkcs12_bag_init(&bag), file.path)
            defer { gnutls_pkcs12_bag_deinit(bag) }
            let code = gnutls_pkcs12_get_bag(store, index, bag)
            if code == GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE { break }
            try check(code, file.path)
            if gnutls_pkcs12_bag_get_type(bag, 0) == GNUTLS_BAG_ENCRYPTED.rawValue {
                try check(
                    gnutls_pkcs12_bag_decrypt(bag, file.password ?? ""), decrypting: file.path)
            }
            for element in 0..<UInt32(max(0, gnutls_pkcs12_bag_get_count(bag)))
            where gnutls_pkcs12_bag_get_type(bag, element) == GNUTLS_BAG_CERTIFICATE.rawValue {
                var data = gnutls_datum_t()
                try check(gnutls_pkcs12_bag_get_data(bag, element, &data), file.path)
                try check(
                    gnutls_certificate_set_x509_trust_mem(keys, &data, GNUTLS_X509_FMT_DER),
                    file.path)
                count += 1
            }
        }
        return count
    }
}

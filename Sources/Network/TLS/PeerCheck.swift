internal import CGnuTLS

/// What one side of a connection demands of the other side's certificate.
package enum PeerCheck: Equatable, Sendable {
    /// Nothing. A server does not ask for a certificate, and a client accepts every server.
    case none
    /// A client certificate that a trusted authority has signed. If it is not required, a client
    /// may also have no certificate.
    case client(isRequired: Bool)
    /// A server certificate that a trusted authority has signed for one of these hosts; nil for any
    /// host. Members have such certificates, and use them on both sides of a connection. Names are
    /// never looked up in the DNS, because an attacker may control its answers.
    case server(hosts: [String]?)

    /// How a server asks for the client's certificate.
    var request: gnutls_certificate_request_t {
        switch self {
        case .none: GNUTLS_CERT_IGNORE
        // With `REQUIRE`, GnuTLS would end the handshake before `verify` can say why.
        case .client: GNUTLS_CERT_REQUEST
        case .server: GNUTLS_CERT_REQUIRE
        }
    }

    /// Checks the certificate that the other side has sent.
    ///
    /// - Returns: The certificate; nil if none is needed, and none was checked.
    func verify(_ session: gnutls_session_t) throws(TLSError) -> Certificate? {
        if self == .none { return nil }
        var count: UInt32 = 0
        guard let chain = gnutls_certificate_get_peers(session, &count), count > 0 else {
            if self == .client(isRequired: false) { return nil }
            throw TLSError("the other side has no certificate")
        }
        let certificate = try Certificate(chain.pointee)
        var isServer = false
        if case .server = self { isServer = true }
        try verifyChain(
            of: certificate, session,
            purpose: isServer ? GNUTLS_KP_TLS_WWW_SERVER : GNUTLS_KP_TLS_WWW_CLIENT)
        if case .server(let hosts?) = self, !isValid(chain.pointee, forOneOf: hosts) {
            let names = hosts.joined(separator: " or ")
            throw TLSError("the certificate of \(certificate.subject) is not valid for \(names)")
        }
        return certificate
    }

    private func verifyChain(
        of certificate: Certificate, _ session: gnutls_session_t, purpose: String
    ) throws(TLSError) {
        var status: UInt32 = 0
        var purpose = Array(purpose.utf8) + [0]
        let code = purpose.withUnsafeMutableBufferPointer { purpose in
            var wanted = gnutls_typed_vdata_st(
                type: GNUTLS_DT_KEY_PURPOSE_OID, data: purpose.baseAddress, size: 0)
            return gnutls_certificate_verify_peers(session, &wanted, 1, &status)
        }
        try check(code, "the certificate of \(certificate.subject)")
        if status == 0 { return }
        var text = gnutls_datum_t()
        try check(
            gnutls_certificate_verification_status_print(status, GNUTLS_CRT_X509, &text, 0),
            "the certificate of \(certificate.subject) is not trusted")
        let reason = String(decoding: [UInt8](taking: text), as: UTF8.self)
        let isUntimely =
            status & (GNUTLS_CERT_NOT_ACTIVATED.rawValue | GNUTLS_CERT_EXPIRED.rawValue) != 0
        let hint = isUntimely ? "Check the clocks of both machines." : ""
        throw TLSError("\(certificate.subject): \(reason)\(hint)")
    }

    private func isValid(_ data: gnutls_datum_t, forOneOf hosts: [String]) -> Bool {
        var (data, certificate) = (data, gnutls_x509_crt_t?.none)
        guard gnutls_x509_crt_init(&certificate) == 0 else { return false }
        defer { gnutls_x509_crt_deinit(certificate) }
        return gnutls_x509_crt_import(certificate, &data, GNUTLS_X509_FMT_DER) == 0
            && hosts.contains { gnutls_x509_crt_check_hostname(certificate, $0) != 0 }
    }
}

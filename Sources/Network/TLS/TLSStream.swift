internal import CGnuTLS
internal import Glibc

extension TLSProfile {
    /// Makes a handshake between two sides that both have this profile.
    ///
    /// - Throws: The reason why they refuse each other.
    package func checkOwnCertificate() throws(TLSError) {
        let sides = [
            try TLSStream(.client(serverName: "localhost"), self), try TLSStream(.server, self),
        ]
        // The client checks the server's certificate in its second turn.
        for turn in 0..<3 {
            _ = try sides[turn % 2].handshake()
            sides[turn % 2].takeOutput().withUnsafeBytes(sides[1 - turn % 2].receive)
        }
    }
}

/// One side of a TLS connection, without a socket. The owner passes in the bytes that it has
/// received, and takes out the bytes that it must send.
///
/// May be used by only one thread.
package final class TLSStream {
    package enum Side: Equatable, Sendable {
        case server
        /// `serverName` is sent to the server (SNI), unless it is an IP address.
        case client(serverName: String)
    }

    let session: TLSSession
    private var isEstablished: Bool = false
    private var input: [UInt8] = []
    /// How many bytes of `input` GnuTLS has read.
    private var consumed = 0
    private var output: [UInt8] = []
    private var plain = [UInt8](repeating: 0, count: 16 << 10)

    /// Checks that the other side's certificate is a server's, for one of these hosts.
    package func checkPeer(isOneOf hosts: [String]) throws(TLSError) {
        _ = try PeerCheck.server(hosts: hosts).verify(session.session)
    }

    package init(_ side: Side, _ profile: TLSProfile) throws(TLSError) {
        var created: gnutls_session_t?
        let role: Int32 = side == .server ? GNUTLS_SERVER : GNUTLS_CLIENT
        // Without the last flag, a client sends no certificate if the server names other
        // authorities. The server's message would then not say what is wrong.
        let flags = role | GNUTLS_NONBLOCK | GNUTLS_NO_TICKETS | GNUTLS_FORCE_CLIENT_CERT
        try check(gnutls_init(&created, UInt32(flags)), "TLS")
        guard let created, let session = TLSSession(created, profile) else {
            gnutls_deinit(created)
            throw TLSError(GNUTLS_E_MEMORY_ERROR, "TLS")
        }
        self.session = session
        gnutls_transport_set_ptr(created, Unmanaged.passUnretained(self).toOpaque())
        gnutls_transport_set_push_function(created) { stream, bytes, count in
            TLSStream.of(stream)?.output += UnsafeRawBufferPointer(start: bytes, count: count)
            return count
        }
        session.read { [unowned self] in pull($0) }
        if case .client(let name) = side, addressBytes(name) == nil {
            try check(gnutls_server_name_set(created, GNUTLS_NAME_DNS, name, name.utf8.count), name)
        }
    }

    deinit {
        gnutls_deinit(session.session)
    }

    private static func of(_ pointer: UnsafeMutableRawPointer?) -> TLSStream? {
        pointer.map { Unmanaged.fromOpaque($0).takeUnretainedValue() }
    }

    private func pull(_ buffer: UnsafeMutableRawBufferPointer) -> Int {
        let count = min(buffer.count, input.count - consumed)
        guard count > 0 else {
            errno = EAGAIN
            return -1
        }
        input.withUnsafeBytes {
            buffer.copyMemory(
                from: UnsafeRawBufferPointer(rebasing: $0[consumed..<consumed + count]))
        }
        consumed += count
        if consumed == input.count {
            input.removeAll(keepingCapacity: true)
            consumed = 0
        }
        return count
    }

    /// The other side's certificate, after the handshake has checked it.
    package var peer: Certificate? { session.peer }
    /// What the other side has sent, even if nothing has checked it.
    package var shownCertificate: Certificate? { session.shownCertificate }

    /// Adds bytes that were received.
    package func receive(_ bytes: UnsafeRawBufferPointer) {
        input += bytes
    }

    /// Returns the bytes that must be sent now. Each byte is returned once.
    package func takeOutput() -> [UInt8] { exchange(&output, with: []) }

    /// Continues the handshake with the received bytes.
    ///
    /// - Returns: Whether the handshake is complete.
    package func handshake() throws(TLSError) -> Bool {
        while true {
            let code = gnutls_handshake(session.session)
            if code == 0, !session.isAcceptable {
                throw TLSError("the other side has no certificate")
            }
            isEstablished = code == 0
            if isEstablished { return true }
            try throwUnlessWaiting(code)
            if input.isEmpty { return false }
        }
    }

    /// Decrypts all complete records that were received.
    ///
    /// - Parameter body: Gets the content of each record. It must not use this stream.
    /// - Returns: False if the other side has said that no more bytes follow.
    /// - Throws: If a record is damaged, or if the other side has ended TLS with an error.
    package func read(_ body: (UnsafeRawBufferPointer) -> Void) throws(TLSError) -> Bool {
        while true {
            let count = gnutls_record_recv(session.session, &plain, plain.count)
            if count == 0 { return false }
            if count > 0 {
                session.contentArrived()
                plain.withUnsafeBytes { body(UnsafeRawBufferPointer(rebasing: $0[..<count])) }
                continue
            }
            try throwUnlessWaiting(Int32(count))
            if input.isEmpty { return true }
        }
    }

    /// Encrypts bytes, for `takeOutput`.
    package func write(_ bytes: UnsafeRawBufferPointer) throws(TLSError) {
        output.reserveCapacity(output.count + bytes.count + 32 * (bytes.count / plain.count + 1))
        guard session.send(bytes) else { throw TLSError("the TLS connection has ended") }
    }

    /// Throws unless the code only says that GnuTLS needs more bytes. Warnings and requests for a
    /// new handshake are errors too, because no member sends them.
    private func throwUnlessWaiting(_ code: Int32) throws(TLSError) {
        if code == GNUTLS_E_AGAIN { return }
        if let refusal = session.refusal { throw refusal }
        if code == GNUTLS_E_FATAL_ALERT_RECEIVED {
            let alert = gnutls_alert_get(session.session)
            let name = gnutls_alert_get_name(alert).map(String.init(cString:)) ?? "?"
            var error = TLSError("\(TLSError.refusalByPeer): \(name)")
            // An alert during the handshake can be forged. With TLS 1.3, a client has finished its
            // handshake before the server judges its certificate.
            error.isOwnKeyRevoked =
                alert == GNUTLS_A_CERTIFICATE_REVOKED && isEstablished && peer != nil
            throw error
        }
        gnutls_alert_send_appropriate(session.session, code)
        throw TLSError(code, "TLS")
    }
}

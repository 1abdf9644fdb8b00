internal import CGnuTLS
internal import Glibc

/// A context, and what it demands of the other side.
package struct TLSProfile: Sendable {
    package var context: TLSContext
    package var check: PeerCheck
    /// What a server uses instead for clients that ask for one of these names (SNI), in lower case.
    package var byName: [String: TLSProfile] = [:]

    package init(_ context: TLSContext, _ check: PeerCheck) {
        self.context = context
        self.check = check
    }
}

/// Gives a session of GnuTLS its certificate, and checks the certificate of the other side. The
/// session belongs to libmicrohttpd or to a `TLSStream`.
///
/// May be used only by the thread that runs the session.
package final class TLSSession {
    /// A member asks for this server name (SNI) at the HTTP port of another member. Both then use
    /// their certificates for members, and not the certificate for clients.
    package static let memberName = "member.aviary.invalid"

    /// The largest chain of certificates that the other side may send. The time that GnuTLS needs
    /// to parse a certificate grows with the square of its size: 126 KB take 19 s.
    private static let maxChainBytes = 8 << 10
    /// How many bytes the other side may send in the handshake, and afterwards without any content.
    /// GnuTLS itself would collect 16 MiB for one message.
    private static let maxHandshakeBytes = 32 << 10
    /// Enough for the head of an HTTP request and two records. No budget counts this memory.
    private static let maxBytesWithoutContent = 52 << 10

    let session: gnutls_session_t
    /// Reads received bytes. Returns their number, or -1 with `errno`.
    private var source: (UnsafeMutableRawBufferPointer) -> Int = { _ in 0 }
    /// Sends encrypted bytes. Returns how many it has taken, or -1 with `errno`.
    private var sink: (UnsafeRawBufferPointer) -> Int = { _ in 0 }
    private var bytesWithoutContent = 0
    /// Whether the other side has sent its last message of the handshake.
    package private(set) var hasShakenHands = false
    private var check: PeerCheck
    private let members: TLSProfile?
    private let byName: [String: TLSProfile]
    /// GnuTLS keeps pointers to these, so they must exist as long as the session.
    private var credentials: [TLSCredentials]
    private let rules: PeerRules?
    /// The version of the rules that has last accepted the peer.
    private var acceptedAt: Int?

    /// The other side's certificate, after it was checked.
    package private(set) var peer: Certificate?
    /// Whether the client has asked for `memberName`. If so, `peer` is a member's certificate.
    package private(set) var isOfMember = false
    /// Why the other side was refused, usually because of its certificate.
    package private(set) var refusal: TLSError?

    /// Prepares a session whose handshake has not begun. Nil if there is no memory for it.
    ///
    /// - Parameters:
    ///   - session: A `gnutls_session_t`. It must not be used after this object is released.
    ///   - profile: The certificate of this side, and the check of the other side.
    ///   - members: Replaces `profile` for clients that ask for `memberName`.
    package init?(_ session: OpaquePointer, _ profile: TLSProfile, members: TLSProfile? = nil) {
        self.session = session
        self.members = members
        byName = profile.byName
        check = profile.check
        rules = profile.context.rules
        credentials = [profile.context.credentials]
        guard credentials[0].apply(to: session) else { return nil }
        gnutls_certificate_server_set_request(session, check.request)
        gnutls_session_set_ptr(session, Unmanaged.passUnretained(self).toOpaque())
        gnutls_session_set_verify_function(session) { TLSSession.of($0)?.verify() ?? -1 }
        gnutls_handshake_set_hook_function(session, UInt32.max, GNUTLS_HOOK_PRE) {
            session, kind, _, isIncoming, message in
            guard isIncoming != 0 else { return 0 }
            return TLSSession.of(session)?.willParse(kind, Int(message?.pointee.size ?? 0)) ?? -1
        }
        guard members != nil || !byName.isEmpty else { return }
        gnutls_handshake_set_post_client_hello_function(session) {
            TLSSession.of($0)?.helloReceived() ?? -1
        }
    }

    /// Whether the other side has a checked certificate, or needs none.
    package var isAcceptable: Bool {
        peer != nil || check == .none || check == .client(isRequired: false)
    }

    /// What the other side has sent, checked or not.
    var shownCertificate: Certificate? {
        var count: UInt32 = 0
        guard let chain = gnutls_certificate_get_peers(session, &count), count > 0 else {
            return nil
        }
        // One that cannot be read counts as none.
        return try? Certificate(chain.pointee)
    }

    private static func of(_ session: gnutls_session_t?) -> TLSSession? {
        gnutls_session_get_ptr(session).map { Unmanaged.fromOpaque($0).takeUnretainedValue() }
    }

    /// Makes GnuTLS get the received bytes from `source`, which returns their number, or -1 with
    /// `errno`.
    package func read(from source: @escaping (UnsafeMutableRawBufferPointer) -> Int) {
        self.source = source
        var (receiver, sender) = (gnutls_transport_ptr_t?.none, gnutls_transport_ptr_t?.none)
        gnutls_transport_get_ptr2(session, &receiver, &sender)
        gnutls_transport_set_ptr2(session, Unmanaged.passUnretained(self).toOpaque(), sender)
        gnutls_transport_set_pull_function(session) { pointer, buffer, count in
            guard let pointer else { return -1 }
            return Unmanaged<TLSSession>.fromOpaque(pointer).takeUnretainedValue()
                .pull(UnsafeMutableRawBufferPointer(start: buffer, count: count))
        }
    }

    /// Makes GnuTLS give the encrypted bytes to `sink`, which returns how many it has taken, or -1
    /// with `errno`.
    package func write(to sink: @escaping (UnsafeRawBufferPointer) -> Int) {
        self.sink = sink
        // With the simpler push function, each record of a handshake would be sent alone.
        gnutls_transport_set_vec_push_function(session) { pointer, pieces, count in
            guard let pointer else { return -1 }
            return Unmanaged<TLSSession>.fromOpaque(pointer).takeUnretainedValue()
                .push(UnsafeBufferPointer(start: pieces, count: Int(count)))
        }
        var (receiver, sender) = (gnutls_transport_ptr_t?.none, gnutls_transport_ptr_t?.none)
        gnutls_transport_get_ptr2(session, &receiver, &sender)
        gnutls_transport_set_ptr2(session, receiver, Unmanaged.passUnretained(self).toOpaque())
    }

    private func push(_ pieces: UnsafeBufferPointer<giovec_t>) -> Int {
        func bytes(of piece: giovec_t) -> UnsafeRawBufferPointer {
            UnsafeRawBufferPointer(start: piece.iov_base, count: piece.iov_len)
        }
        func pass(_ bytes: UnsafeRawBufferPointer) -> Int {
            let count = sink(bytes)
            if count < 0 { gnutls_transport_set_errno(session, errno) }
            return count
        }
        if pieces.count == 1 { return pass(bytes(of: pieces[0])) }
        let joined: [UInt8] = pieces.flatMap { bytes(of: $0) }
        return joined.withUnsafeBytes(pass)
    }

    /// The owner must call this whenever it gets decrypted bytes.
    package func contentArrived() { bytesWithoutContent = 0 }

    private func pull(_ buffer: UnsafeMutableRawBufferPointer) -> Int {
        let limit =
            hasShakenHands ? TLSSession.maxBytesWithoutContent : TLSSession.maxHandshakeBytes
        guard bytesWithoutContent <= limit else {
            refusal = TLSError("the other side's TLS messages are too long")
            gnutls_transport_set_errno(session, ECONNRESET)
            return -1
        }
        guard isStillAccepted() else {
            gnutls_transport_set_errno(session, ECONNRESET)
            return -1
        }
        let count = source(buffer)
        if count < 0 { gnutls_transport_set_errno(session, errno) }
        bytesWithoutContent += max(0, count)
        return count
    }

    private var expectsMember: Bool { if case .server = check { true } else { false } }

    /// False if the peer is not, or no longer, allowed by the rules.
    private func isStillAccepted() -> Bool {
        guard let rules, hasShakenHands, case let version = rules.version, version != acceptedAt
        else { return true }
        do throws(TLSError) {
            if let peer { try rules.check(proven: peer, asMember: expectsMember) }
            acceptedAt = version
            return true
        } catch {
            refusal = error
            return false
        }
    }

    /// Called before GnuTLS parses a message of the handshake.
    private func willParse(_ kind: UInt32, _ size: Int) -> Int32 {
        if kind == GNUTLS_HANDSHAKE_FINISHED.rawValue {
            hasShakenHands = true
            if !isStillAccepted(), let refusal { return refuse(refusal) }
        }
        // With TLS 1.3, GnuTLS would use the other side's key before it knows whether the key is
        // trusted. An attacker can make a key with which one signature takes ten seconds.
        if kind == GNUTLS_HANDSHAKE_CERTIFICATE_VERIFY.rawValue { return verify() }
        guard kind == GNUTLS_HANDSHAKE_CERTIFICATE_PKT.rawValue, size > TLSSession.maxChainBytes
        else { return 0 }
        return refuse(TLSError("the other side's certificates have more than 8 KiB"))
    }

    private func helloReceived() -> Int32 {
        var name = [UInt8](repeating: 0, count: 256)
        var (size, kind) = (name.count, UInt32(0))
        // A second hello of the client cannot choose again.
        guard credentials.count == 1, gnutls_server_name_get(session, &name, &size, &kind, 0) == 0
        else { return 0 }
        let wanted = String(decoding: name.prefix(size), as: UTF8.self)
        let asksAsMember = wanted == TLSSession.memberName
        guard let profile = asksAsMember ? members : byName[wanted.lowercased()] else { return 0 }
        isOfMember = asksAsMember
        check = profile.check
        gnutls_certificate_server_set_request(session, check.request)
        let own = profile.context.credentials
        credentials.append(own)
        return own.replaceKeys(of: session) ? 0 : GNUTLS_E_MEMORY_ERROR
    }

    private func verify() -> Int32 {
        if peer != nil { return 0 }
        do throws(TLSError) {
            let shown = try check.verify(session)
            if let shown { try rules?.check(shown, asMember: expectsMember) }
            peer = shown
            return 0
        } catch {
            return refuse(error)
        }
    }

    private func refuse(_ reason: TLSError) -> Int32 {
        refusal = reason
        let alert = reason.isPeerRevoked ? GNUTLS_A_CERTIFICATE_REVOKED : GNUTLS_A_BAD_CERTIFICATE
        gnutls_alert_send(session, GNUTLS_AL_FATAL, alert)
        return GNUTLS_E_CERTIFICATE_ERROR
    }

    /// Encrypts and sends as many bytes as the connection takes without waiting.
    ///
    /// - Returns: Whether all bytes were sent.
    @discardableResult
    package func send(_ bytes: UnsafeRawBufferPointer) -> Bool {
        guard isStillAccepted() else { return false }
        var rest = bytes[...]
        while let start = UnsafeRawBufferPointer(rebasing: rest).baseAddress, !rest.isEmpty {
            let count = gnutls_record_send(session, start, rest.count)
            guard count > 0 else { return false }
            rest = rest.dropFirst(count)
        }
        return true
    }

    /// Tells the other side that no more bytes follow.
    package func sendCloseNotify() {
        gnutls_bye(session, GNUTLS_SHUT_WR)
    }
}

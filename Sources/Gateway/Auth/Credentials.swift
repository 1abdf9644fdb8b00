package import HTTPServer
import JSON
package import Jute

/// The identities of a client: its address, and the identities in the header `Authorization`.
package struct Credentials: Equatable, Sendable {
    /// An identity `ip`, and for Basic credentials also an identity `digest`. ACLs give permissions
    /// to identities.
    package var identities: [Identity]
    /// Whether the client is an administrator: it has sent `http.token`, or it is ZooKeeper's super
    /// user.
    package var isAdmin: Bool

    /// No identities. For OPTIONS requests, which browsers send without credentials.
    static let none = Credentials(identities: [], isAdmin: false)

    /// Whether the client has sent credentials. If not, a refusal may have status 401 instead of
    /// 403. Status 401 asks the client for credentials.
    package var areGiven: Bool { isAdmin || identities.contains { $0.scheme == "digest" } }
}

extension Credentials {
    /// Reads the credentials in the head of a request.
    ///
    /// - Parameters:
    ///   - head: The head of the request.
    ///   - token: `http.token`; nil if it is not configured.
    /// - Throws: `unauthenticated` if the credentials are malformed or have an unknown scheme, or
    ///   if a bearer token is not `http.token`.
    package init(_ head: HTTPRequestHead, token: AdminToken?) throws(Problem) {
        identities = [Identity(scheme: "ip", id: head.peerAddress)]
        isAdmin = false
        let values = head.headers.values("Authorization")
        guard let value = values.first else { return }
        guard values.count == 1, let space = value.firstIndex(of: UInt8(ascii: " ")) else {
            throw Credentials.refused
        }
        let scheme = value[..<space]
        let rest = trimmed(value[space...])
        if isSame(scheme, as: "basic") {
            identities.append(try Credentials.digestIdentity(rest))
        } else if isSame(scheme, as: "bearer") {
            guard let token, token.isEqual(to: rest) else { throw Credentials.refused }
            isAdmin = true
        } else {
            throw Credentials.refused
        }
    }

    private static let refused = Problem(
        .unauthenticated, "The credentials are malformed or not accepted.")

    /// ZooKeeper's `digest` identity of a user and password.
    private static func digestIdentity(_ encoded: ArraySlice<UInt8>) throws(Problem) -> Identity {
        guard let pair = Base64.decode(encoded), let text = String(validating: pair, as: UTF8.self),
            let colon = text.utf8.firstIndex(of: UInt8(ascii: ":")), colon > text.startIndex
        else { throw refused }
        // `user:base64(sha1("user:password"))`, as in ZooKeeper's DigestAuthenticationProvider.
        let hash = Base64.encode(Digest.sha1(pair).bytes)
        return Identity(scheme: "digest", id: "\(text[..<colon]):\(hash)")
    }
}

/// `http.token`. A client that sends it is an administrator.
package struct AdminToken: Sendable {
    /// The SHA-256 of the token. The token itself is not stored.
    private let digest: Digest

    package init(_ text: String) {
        digest = Digest.sha256(Array(text.utf8))
    }

    /// Whether the client has sent the right token. The comparison takes the same time for every
    /// wrong token, so the time does not help to guess the token.
    package func isEqual(to candidate: some Collection<UInt8>) -> Bool {
        Digest.sha256(Array(candidate)) == digest
    }
}

/// Decides which clients are allowed to use the resources for administrators.
struct AdminPolicy: Sendable {
    /// `http.token`; nil if it is not configured.
    let token: AdminToken?
    /// Whether the server is bound to a loopback address.
    let isLoopback: Bool

    func allows(_ credentials: Credentials) -> Bool {
        credentials.isAdmin || (token == nil && isLoopback)
    }

    /// Refuses clients that are not administrators.
    ///
    /// - Throws: `unauthenticated` if the client has sent no credentials, and `http.token` is
    ///   configured. `forbidden` for all other clients that are not administrators.
    func check(_ credentials: Credentials) throws(Problem) {
        if allows(credentials) { return }
        if token == nil {
            throw Problem(
                .forbidden, "This needs an administrator, and http.token is not configured here.")
        }
        throw Problem(credentials.areGiven ? .forbidden : .unauthenticated)
    }
}

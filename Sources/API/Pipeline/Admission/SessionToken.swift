package import APITypes
import Basics
import HTTPServer
package import Jute
import Node
import Replica
import ZnodeTree

/// Proves that a client owns a session. A token contains the session's id, and a code that only
/// members of the ensemble can make. The token's text is `<id>.<code>`. The id has 16 hex digits,
/// and the code has 32.
package struct SessionToken: Equatable, Sendable {
    package let id: SessionID
    /// The code, as hex digits.
    private let code: [UInt8]

    /// The number of bytes in the code. 128 bits cannot be guessed.
    private static let codeLength = 16

    /// The token of a session.
    ///
    /// - Parameters:
    ///   - id: The session.
    ///   - key: The ensemble's key, see `sessionKey`.
    package init(_ id: SessionID, key: [UInt8]) {
        self.id = id
        code = SessionToken.signature(for: id, key: key)
    }

    /// Reads a token that a client has sent. Does not check the code: `isGenuine` does this.
    ///
    /// - Parameter text: The value of `Aviary-Session`.
    /// - Throws: `bad-session` if the text does not have the form of a token.
    package init(parsing text: some Collection<UInt8>) throws(Problem) {
        let parts = text.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.count == 2, parts[0].count == 16,
            let id = SessionID(parsing: String(decoding: parts[0], as: UTF8.self)),
            parts[1].count == 2 * SessionToken.codeLength,
            parts[1].allSatisfy({ hexValue($0) != nil })
        else { throw Problem(.badSession) }
        self.id = id
        code = parts[1].map(lowercased)
    }

    /// Whether a member of the ensemble has made this token.
    package func isGenuine(key: [UInt8]) -> Bool {
        isEqualInConstantTime(SessionToken.signature(for: id, key: key), code)
    }

    package var text: String { "\(id).\(String(decoding: code, as: UTF8.self))" }

    private static func signature(for id: SessionID, key: [UInt8]) -> [UInt8] {
        var code: [UInt8] = []
        id.signature(key: key).withUnsafeBytes { signature in
            code.append(hexadecimal: signature.loadBigEndian(UInt64.self, at: 0))
            code.append(hexadecimal: signature.loadBigEndian(UInt64.self, at: 8))
        }
        return code
    }
}

extension NodeInterface {
    /// The problem `session-expired` (410), with the reason: `expired`, `closed` or `unknown`.
    package func sessionExpiredProblem(_ session: SessionID?) -> Problem {
        let end = session.flatMap { self.end(of: $0) }
        let detail: String? =
            switch end {
            case .expired: "The session expired: it was not used for the length of its timeout."
            case .closed: "The session was closed."
            case nil: nil
            }
        return Problem(.sessionExpired, detail, members: ["reason": end?.rawValue ?? "unknown"])
    }

    /// The key that signs session tokens. It is the same on every member.
    ///
    /// - Throws: `electing` until the first Aviary node of the ensemble has created the key.
    package func sessionKey() throws(Problem) -> [UInt8] {
        guard let key = served.secrets.first else {
            throw Problem(
                .electing, "No Aviary node has created the key for sessions' secrets yet.")
        }
        return key
    }

    /// The session whose token is in the header `Aviary-Session`.
    ///
    /// This method does not check that the session exists. Perhaps another node has just opened the
    /// session, and this node does not know it yet.
    ///
    /// - Returns: Nil if the header is missing.
    /// - Throws: `bad-session` for a malformed token, `session-expired` for a token that was made
    ///   with another key, `electing` if the ensemble has no key yet.
    func session(_ headers: HTTPHeaders) throws(Problem) -> SessionID? {
        let values = headers.values("Aviary-Session")
        guard let value = values.first else { return nil }
        guard values.count == 1 else { throw Problem(.badSession) }
        let token = try SessionToken(parsing: value)
        if served.secrets.contains(where: token.isGenuine) { return token.id }
        _ = try sessionKey()
        throw sessionExpiredProblem(nil)
    }

    /// Runs `body` if a session exists. Otherwise answers that the session is over.
    ///
    /// - Parameters:
    ///   - session: The session.
    ///   - body: Gets the session's timeout in milliseconds. Answers the request, immediately or
    ///     later.
    /// - Returns: The reply of `body`, or the step before it.
    /// - Throws: The problem of `body`.
    package func withLiveSession(
        _ session: SessionID, _ body: @escaping @Sendable (Int32) throws(Problem) -> Reply
    ) throws(Problem) -> Reply {
        if let timeout = served.read({ $0.timeout(of: session) }) { return try body(timeout) }
        // Perhaps another node has opened the session, and this node is behind.
        return .current { () throws(Problem) in
            guard let timeout = self.served.read({ $0.timeout(of: session) }) else {
                throw self.sessionExpiredProblem(session)
            }
            return try body(timeout)
        }
    }
}

import HTTPServer
import JSON
package import Jute
import Node
import Replica
import ZnodeTree

extension Gateway {
    /// `POST /v1/sessions`.
    func openSession(_ call: Call) throws(Problem) -> HTTPResponse? {
        // The parameter would be a deadline, but a client that sends it probably means the session.
        guard !call.query.contains("timeout") else {
            throw Problem(.badParameter, "The timeout of a session belongs in the body.")
        }
        let timeoutMs = Int32(clamping: try sessionTimeout(call.request.body).milliseconds)
        if !node.served.secrets.isEmpty { return try openSession(timeoutMs, call) }
        // Wait for the key that signs session tokens. The first Aviary node of the ensemble creates
        // it, shortly after an election.
        when(call, { !self.node.served.secrets.isEmpty }) { () throws(Problem) in
            try self.openSession(timeoutMs, call)
        }
        return nil
    }

    private func openSession(_ timeoutMs: Int32, _ call: Call) throws(Problem) -> HTTPResponse? {
        let key = try sessionKey()
        call.asksEnsemble()
        node.openSession(timeoutMs: timeoutMs, timeout: call.timeLeft) { id, outcome in
            self.complete(call) { () throws(Problem) in
                guard case .committed(let committed) = outcome else {
                    throw self.problem(outcome, nil, call)
                }
                var response = self.json(call, status: 201, zxid: committed.zxid) { json in
                    json.member("id", id)
                    json.member("token", SessionToken(id, key: key).text)
                    json.member("timeoutMs", timeoutMs)
                }
                response.headers.add("Location", "/v1/sessions/\(id)")
                return response
            }
        }
        return nil
    }

    /// The timeout that the client wants, limited to the configured bounds. The default is
    /// `maxSessionTimeout`.
    private func sessionTimeout(_ body: [UInt8]) throws(Problem) -> Duration {
        let usual = min(options.sessionTimeout.upperBound, options.longestSession)
        let form = #"The body must be {"timeout":"30s"}."#
        let wanted =
            body.isEmpty ? nil : try JSONObject(body, ["timeout"], else: form).duration("timeout")
        let isCrowded = node.served.read { $0.sessionCount } >= Self.mostLongSessions
        let granted = min(wanted ?? usual, isCrowded ? usual : options.longestSession)
        return max(granted, options.sessionTimeout.lowerBound)
    }

    /// While the ensemble has this many sessions, new ones get at most `maxSessionTimeout`.
    /// Otherwise a client could fill the memory with sessions that last for an hour.
    private static let mostLongSessions = 100_000

    // MARK: Existing sessions

    /// `POST /v1/sessions/{id}/keepalive`. The answer comes when the leader has confirmed that the
    /// session is alive.
    func keepSessionAlive(_ call: Call) throws(Problem) -> HTTPResponse? {
        let id = call.sessionID
        try checkOwner(id, call)
        whenKnown(id, call) { timeoutMs in
            call.asksEnsemble()
            self.node.keepAlive(id, timeout: call.timeLeft) { lives in
                self.complete(call) { () throws(Problem) in
                    switch lives {
                    case nil: throw self.unconfirmed(.unavailable)
                    case false: throw self.sessionOver(id)
                    case true:
                        return self.json(call, zxid: self.servedZxid) { json in
                            json.member("id", id)
                            json.member("timeoutMs", timeoutMs)
                        }
                    }
                }
            }
        }
        return nil
    }

    /// `GET /v1/sessions/{id}`.
    func readSession(_ call: Call) throws(Problem) -> HTTPResponse? {
        let id = call.sessionID
        try checkOwner(id, call)
        whenKnown(id, call) { _ in
            // The answer lists the paths of all ephemerals. The answer is long if there are many
            // paths, or a few very long ones.
            let isLong =
                self.node.served.read { $0.ephemeralPathBytes(of: id) } > Self.shortWorkBytes
            self.complete(call, aside: isLong) { () throws(Problem) in
                let tree = self.node.served.view()
                guard let timeout = tree.timeout(of: id) else { throw self.sessionOver(id) }
                return self.json(call, zxid: tree.lastApplied) { json in
                    json.session(id, timeout, tree.ephemerals(of: id))
                }
            }
        }
        return nil
    }

    /// `GET /v1/sessions`, for administrators.
    func listSessions(_ call: Call) throws(Problem) -> HTTPResponse? {
        try answer(call, aside: true) { () throws(Problem) in
            let tree = self.node.served.view()
            var listing = EphemeralListing(of: tree)
            return self.json(call, zxid: tree.lastApplied, reserving: 4_096) { json in
                json.objects("sessions", tree.sessions) { json, session in
                    json.session(session.id, session.timeoutMs, listing.paths(of: session.id))
                }
            }
        }
    }

    /// `DELETE /v1/sessions/{id}`.
    func closeSession(_ call: Call) throws(Problem) -> HTTPResponse? {
        let id = call.sessionID
        try checkOwner(id, call)
        whenKnown(id, call) { _ in
            let write = Write.closeSession(id)
            let caller = Caller(identities: call.identities)
            call.asksEnsemble()
            self.node.submit(write, caller, timeout: call.timeLeft) { outcome in
                self.complete(call) { () throws(Problem) in
                    guard case .committed(let committed) = outcome else {
                        throw self.problem(outcome, nil, call)
                    }
                    return self.done(call, zxid: committed.zxid)
                }
            }
        }
        return nil
    }

    /// Checks that `Aviary-Session` is the token of the session `id`. Without this header, the
    /// client must be an administrator.
    private func checkOwner(_ id: SessionID, _ call: Call) throws(Problem) {
        guard let session = call.session else { return try call.requireAdministrator() }
        guard session == id else {
            throw Problem(.forbidden, "Aviary-Session is the token of another session.")
        }
    }
}

extension JSONWriter {
    /// Writes the JSON members of a session, including its ephemerals.
    fileprivate mutating func session(
        _ id: SessionID, _ timeoutMs: Int32, _ ephemerals: [ZnodePath]?
    ) {
        member("id", id)
        member("timeoutMs", timeoutMs)
        member("ephemerals", ephemerals ?? [])
        if ephemerals == nil { member("ephemeralsOmitted", true) }
    }
}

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
        code = SessionToken.code(for: id, key: key)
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
        isEqualInConstantTime(SessionToken.code(for: id, key: key), code)
    }

    package var text: String { "\(id).\(String(decoding: code, as: UTF8.self))" }

    private static func code(for id: SessionID, key: [UInt8]) -> [UInt8] {
        var code: [UInt8] = []
        id.signature(key: key).withUnsafeBytes { signature in
            code.append(hexadecimal: signature.loadBigEndian(UInt64.self, at: 0))
            code.append(hexadecimal: signature.loadBigEndian(UInt64.self, at: 8))
        }
        return code
    }
}

extension Gateway {
    /// The problem `session-expired` (410), with the reason: `expired`, `closed` or `unknown`.
    func sessionOver(_ session: SessionID?) -> Problem {
        let end = session.flatMap { node.end(of: $0) }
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
    func sessionKey() throws(Problem) -> [UInt8] {
        guard let key = node.served.secrets.first else {
            throw Problem(
                .electing, "No Aviary node has created the key for session tokens yet.")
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
        if node.served.secrets.contains(where: token.isGenuine) { return token.id }
        _ = try sessionKey()
        throw sessionOver(nil)
    }

    /// Runs `body` if a session exists. Otherwise answers that the session is over.
    ///
    /// - Parameters:
    ///   - session: The session.
    ///   - call: The request.
    ///   - body: Gets the session's timeout in milliseconds. Answers the request, immediately or
    ///     later.
    func whenKnown(
        _ session: SessionID, _ call: Call, _ body: @escaping @Sendable (Int32) -> Void
    ) {
        if let timeout = node.served.read({ $0.timeout(of: session) }) { return body(timeout) }
        // Perhaps another node has opened the session, and this node is behind.
        whenCurrent(call) {
            guard let timeout = self.node.served.read({ $0.timeout(of: session) }) else {
                return self.fail(call, self.sessionOver(session))
            }
            body(timeout)
        }
    }
}

import HTTPServer
import JSON
import Jute
import Node
import Replica
import ZnodeTree

extension Gateway {
    /// `POST /v1/sessions`.
    func openSession(_ call: Call) throws(Problem) -> HTTPResponse? {
        try ZnodeBody.checkEncoding(call.headers)
        let timeoutMs = Int32(clamping: try sessionTimeout(call.request.body).milliseconds)
        if node.served.secret != nil { return try openSession(timeoutMs, call) }
        // Wait for the key that signs session tokens. The first Aviary node of the ensemble creates
        // it, shortly after an election.
        when(call, { self.node.served.secret != nil }) { () throws(Problem) in
            try self.openSession(timeoutMs, call)
        }
        return nil
    }

    private func openSession(_ timeoutMs: Int32, _ call: Call) throws(Problem) -> HTTPResponse? {
        let key = try sessionKey()
        node.openSession(timeoutMs: timeoutMs, timeout: options.requestTimeout) { id, outcome in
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

    /// The timeout that the client wants, limited to the configured bounds. The default is the
    /// upper bound.
    private func sessionTimeout(_ body: [UInt8]) throws(Problem) -> Duration {
        let bounds = options.sessionTimeout
        if body.isEmpty { return bounds.upperBound }
        let object = try JSONObject(
            body, ["timeout"], else: #"The body must be {"timeout":"30s"}."#)
        let wanted = try object.duration("timeout") ?? bounds.upperBound
        return min(max(wanted, bounds.lowerBound), bounds.upperBound)
    }

    // MARK: Existing sessions

    /// `POST /v1/sessions/{id}/keepalive`. The answer comes when the leader has confirmed that the
    /// session is alive.
    func keepSessionAlive(_ call: Call) throws(Problem) -> HTTPResponse? {
        let id = call.sessionID
        try checkOwner(id, call)
        whenKnown(id, call) { timeoutMs in
            self.node.keepAlive(id, timeout: self.options.requestTimeout) { lives in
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
            // The answer lists the paths of all ephemerals. It is long if there are many paths, or
            // a few very long ones.
            let isLong =
                self.node.served.read { $0.ephemeralPathBytes(of: id) } > Self.shortWorkBytes
            self.complete(call, aside: isLong) { () throws(Problem) in
                let tree = self.node.served.view()
                guard let timeout = tree.timeout(of: id) else { throw self.sessionOver(id) }
                return self.json(call, zxid: tree.lastApplied) { json in
                    json.session(id, timeout, in: tree)
                }
            }
        }
        return nil
    }

    /// `GET /v1/sessions`, for administrators.
    func listSessions(_ call: Call) throws(Problem) -> HTTPResponse? {
        try answer(call, aside: true) { () throws(Problem) in
            let tree = self.node.served.view()
            return self.json(call, zxid: tree.lastApplied, reserving: 4_096) { json in
                json.objects("sessions", tree.sessions) { json, session in
                    json.session(session.id, session.timeoutMs, in: tree)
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
            self.node.submit(write, caller, timeout: self.options.requestTimeout) { outcome in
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
        guard let session = call.session else { return try admin.check(call.credentials) }
        guard session == id else {
            throw Problem(.forbidden, "Aviary-Session is the token of another session.")
        }
    }
}

extension JSONWriter {
    /// Writes the members of a session, with its ephemerals.
    fileprivate mutating func session(_ id: SessionID, _ timeoutMs: Int32, in tree: DataTree) {
        member("id", id)
        member("timeoutMs", timeoutMs)
        member("ephemerals", tree.ephemerals(of: id))
    }
}

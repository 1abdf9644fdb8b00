package import APITypes
import Basics
import Edits
import HTTPServer
import JSON
import Jute
import Node
package import Pipeline
import Replica
import Routes
import ZnodeTree

/// `/v1/sessions`, and the secret that signs their tokens.
package struct SessionsResource: Sendable {
    let node: any NodeInterface
    let context: GatewayContext
    let freshness: Freshness
    let runner: ChangeRunner

    /// `POST /v1/sessions`.
    package func openSession(_ call: Call) throws(Problem) -> Reply {
        // The parameter would be a deadline, but a client that sends it probably means the session.
        guard !call.query.contains("timeout") else {
            throw Problem(.badParameter, "The timeout of a session belongs in the body.")
        }
        let timeout = try sessionTimeout(call.request.body)
        let timeoutMs = Int32(clamping: timeout.milliseconds)
        if !node.served.secrets.isEmpty {
            return try openSession(timeoutMs, call)
        }
        // Wait for the key that signs session tokens. The first Aviary node of the ensemble creates
        // it, shortly after an election.
        return .when({ !node.served.secrets.isEmpty }) { () throws(Problem) in
            try self.openSession(timeoutMs, call)
        }
    }

    private func openSession(_ timeoutMs: Int32, _ call: Call) throws(Problem)
        -> Reply
    {
        let key = try node.sessionKey()
        call.markQuorumWaitStart()
        return .after({ done in
            node.openSession(timeoutMs: timeoutMs, timeout: call.timeLeft) { done(($0, $1)) }
        }) { (id: SessionID, outcome: WriteOutcome) throws(Problem) in
            guard case .committed(let committed) = outcome else {
                throw call.problem(outcome, nil)
            }
            var response = call.json(status: 201, zxid: committed.zxid) { json in
                json.member("id", id)
                json.member("token", SessionToken(id, key: key).text)
                json.member("timeoutMs", timeoutMs)
            }
            response.headers.add("Location", "/v1/sessions/\(id)")
            return .now(response)
        }
    }

    /// The timeout that the client wants, limited to the configured bounds. The default is
    /// `maxSessionTimeout`.
    private func sessionTimeout(_ body: [UInt8]) throws(Problem) -> Duration {
        let usual = min(
            context.options.sessionTimeout.upperBound, context.options.maxSessionTimeout)
        let form = #"The body must be {"timeout":"30s"}."#
        let options = try JSONObject(options: body, ["timeout"], else: form)
        let wanted = try options.lifetime("timeout")
        let isCrowded = node.served.read { $0.sessionCount } >= Self.maxLongSessions
        let limited = min(wanted ?? usual, isCrowded ? usual : context.options.maxSessionTimeout)
        return max(limited, context.options.sessionTimeout.lowerBound)
    }

    /// While the ensemble has this many sessions, new ones get at most `maxSessionTimeout`.
    /// Otherwise a client could fill the memory with sessions that last for an hour.
    private static let maxLongSessions = 100_000

    // MARK: Existing sessions

    /// `POST /v1/sessions/{id}/keepalive`. The answer comes when the leader has confirmed that the
    /// session is alive.
    package func keepSessionAlive(_ call: Call) throws(Problem) -> Reply {
        let id = call.sessionID
        try checkOwner(id, call)
        return try node.withLiveSession(id) { timeoutMs throws(Problem) in
            call.markQuorumWaitStart()
            return .after({ node.keepAlive(id, timeout: call.timeLeft, complete: $0) }) {
                lives throws(Problem) in
                switch lives {
                case nil: throw node.readFailureProblem(.unavailable)
                case false: throw node.sessionExpiredProblem(id)
                case true:
                    var response = call.json(zxid: node.servedZxid) { json in
                        json.member("id", id)
                        json.member("timeoutMs", timeoutMs)
                    }
                    response.sparedSeconds = UInt8(clamping: timeoutMs / 1_000 + 1)
                    return .now(response)
                }
            }
        }
    }

    /// `GET /v1/sessions/{id}`.
    package func readSession(_ call: Call) throws(Problem) -> Reply {
        let id = call.sessionID
        try checkOwner(id, call)
        // The answer lists the paths of all ephemerals. It is long if there are many paths, or a few
        // very long ones.
        let isShort: @Sendable () -> Bool = {
            node.served.read { $0.ephemeralPathBytes(of: id) } <= InlineWork.bytes
        }
        return try freshness.whenFresh(call, isShort: isShort) { () throws(Problem) in
            try node.withLiveSession(id) { _ throws(Problem) in
                try .run(aside: !isShort()) { () throws(Problem) in
                    let tree = node.served.view()
                    guard let timeout = tree.timeout(of: id) else {
                        throw node.sessionExpiredProblem(id)
                    }
                    return .now(
                        call.json(zxid: tree.lastApplied) { json in
                            json.session(
                                id, timeoutMs: timeout, ephemerals: tree.ephemerals(of: id))
                        })
                }
            }
        }
    }

    /// `GET /v1/sessions`, for administrators.
    package func listSessions(_ call: Call) throws(Problem) -> Reply {
        try freshness.whenFresh(call) { () throws(Problem) in
            let tree = node.served.view()
            var listing = EphemeralListing(of: tree)
            return .now(
                call.json(zxid: tree.lastApplied, reserving: 4_096) { json in
                    json.objects("sessions", elements: tree.sessions) { json, session in
                        json.session(
                            session.id, timeoutMs: session.timeoutMs,
                            ephemerals: listing.paths(of: session.id))
                    }
                })
        }
    }

    /// `DELETE /v1/sessions/{id}`.
    package func closeSession(_ call: Call) throws(Problem) -> Reply {
        let id = call.sessionID
        try checkOwner(id, call)
        return try node.withLiveSession(id) { _ throws(Problem) in
            let write = Write.closeSession(id)
            let caller = Caller(identities: call.identities)
            call.markQuorumWaitStart()
            return .submit(write, caller, timeout: call.timeLeft) { outcome throws(Problem) in
                guard case .committed(let committed) = outcome else {
                    throw call.problem(outcome, nil)
                }
                return .now(call.noContent(zxid: committed.zxid))
            }
        }
    }

    /// Checks that `Aviary-Session` is the token of the session `id`. Without this header, the
    /// client must be an administrator.
    private func checkOwner(_ id: SessionID, _ call: Call) throws(Problem) {
        guard let session = call.session else { return try call.requireAdministrator() }
        guard session == id else {
            throw Problem(.forbidden, "Aviary-Session is the secret of another session.")
        }
    }

    /// `POST /v1/cluster/secret`: replaces the ensemble's secret. The earlier one stays valid until
    /// the next call, so that sessions continue. With `revoke`, it is invalid immediately.
    package func replaceSecret(_ call: Call) throws(Problem) -> Reply {
        let isRevoked = try call.query.flag("revoke")
        return .task { () throws(Problem) in
            // A second attempt would replace another administrator's new secret, and so end all sessions.
            let done = try await runner.run(
                call, as: call.administrator, on: .reading, retryPolicy: .attempts(1)
            ) {
                basis throws(Problem) in
                // The version is older than the key. So the write fails if the key changes in between.
                let version = basis.tree.stat(of: SystemPath.secret)?.version ?? 0
                let earlier = try node.sessionKey()
                let new = (0..<ServedTree.secretBytes).map { _ in UInt8.random(in: .min ... .max) }
                let data = isRevoked ? new : new + earlier
                return PlannedWrite([
                    .setData(path: SystemPath.secret, data: data, version: version)
                ])
            }
            return call.noContent(zxid: done.last.zxid)
        }
    }
}

extension JSONWriter {
    /// Writes the JSON members of a session, including its ephemerals.
    fileprivate mutating func session(
        _ id: SessionID, timeoutMs: Int32, ephemerals: [ZnodePath]?
    ) {
        member("id", id)
        // As in ZooKeeper, an id begins with the number of the member that has made it.
        member("node", Int(UInt64(bitPattern: id.rawValue) >> 56))
        member("timeoutMs", timeoutMs)
        member("ephemerals", ephemerals ?? [])
        if ephemerals == nil { member("ephemeralsOmitted", true) }
    }
}

import HTTPServer
import JSON
import Jute
import Node
import PeerTransport
import Replica
import ZnodeTree

extension Gateway {
    /// Decides whether a client may send a request. This is the only check of roles, except for the
    /// requests that an administrator may send in the place of a session's owner.
    ///
    /// - Parameters:
    ///   - head: The head of the request.
    ///   - credentials: Set once the client is identified, so that later refusals are logged with
    ///     its name.
    /// - Returns: What the request asks for.
    /// - Throws: The problems of `OriginCheck`, `Authenticator`, `MatchedRequest` and
    ///   `Credentials`.
    func admit(
        _ head: HTTPRequestHead, _ credentials: inout Credentials
    ) throws(Problem) -> MatchedRequest {
        try gate.check(head)
        // Before the request of a web page, a browser sends a *preflight request* with OPTIONS. A
        // preflight request has no credentials.
        if head.method != .options { credentials = try authenticator.identify(head) }
        checkProof(head, &credentials)
        let match = try MatchedRequest(head)
        let isMember = credentials.isMember || credentials.hasMemberCertificate
        if isMember, match.traits.contains(.forMembers) { return match }
        try credentials.require(match.operation?.role ?? .none)
        // Even a read could otherwise push the earlier lines out of the audit log.
        if match.operation?.traits.contains(.audited) == true { try gate.checkOrigin(head) }
        if case .path(let path) = match.target { try credentials.requireWithinSubtree(path) }
        return match
    }

    /// Checks whether the request is signed by another member.
    private func checkProof(_ head: HTTPRequestHead, _ credentials: inout Credentials) {
        guard let header = head.headers[PeerProof.header],
            let proof = PeerProof(
                request: header, for: head.rawTarget, at: node.id, keys: node.served.secrets)
        else { return }
        credentials.proof = proof
        let needsCertificate = options.hasTLS && options.cluster.tls?.acceptsPlain == false
        credentials.isMember =
            (credentials.hasMemberCertificate || !needsCertificate)
            && nonces.accept(proof, now: Node.wallClock)
    }

    /// `GET /v1/whoami`.
    func whoAmI(_ call: Call) -> HTTPResponse {
        let credentials = call.credentials
        return json(call, zxid: servedZxid) { json in
            json.member("name", credentials.principal?.name)
            json.member("role", credentials.role.rawValue)
            json.member("subtree", credentials.principal?.subtree)
            json.objects("identities", credentials.publicIdentities) { json, identity in
                json.member("scheme", identity.scheme)
                json.member("id", identity.id)
            }
        }
    }

    /// `POST /v1/cluster/secret`: replaces the ensemble's secret. The earlier one stays valid until
    /// the next call, so that sessions continue. With `revoke`, it is invalid immediately.
    func replaceSecret(_ call: Call) throws(Problem) -> HTTPResponse? {
        let isRevoked = try call.query.flag("revoke")
        whenCurrent(call) {
            self.complete(call) { () throws(Problem) in
                // The version is read first. So the write fails if the key changes in between.
                let version = self.node.served.read { $0.stat(of: SystemPath.secret)?.version }
                let earlier = try self.sessionKey()
                let new = (0..<ServedTree.secretBytes).map { _ in UInt8.random(in: .min ... .max) }
                let set = Operation.setData(
                    path: SystemPath.secret, data: isRevoked ? new : new + earlier,
                    version: version ?? 0)
                self.submitAsAdministrator([TransactionStep(set)], call) {
                    self.done(call, zxid: $0)
                }
                return nil
            }
        }
        return nil
    }

    /// Sends a transaction that was made from the served tree, and ignores ACLs. If the znodes have
    /// changed since then, the answer is `contended`.
    func submitAsAdministrator(
        _ steps: [TransactionStep], _ call: Call,
        answer: @escaping @Sendable (Zxid) throws(Problem) -> HTTPResponse
    ) {
        let changed: [ErrorCode] = [.noNode, .nodeExists, .notEmpty]
        let reasons = changed.map(WriteOutcome.Reason.code) + [.conditionFailed, .missingParent]
        node.submit(.transaction(steps), call.administrator, timeout: call.timeLeft) { outcome in
            self.complete(call) { () throws(Problem) in
                switch outcome {
                case .committed(let committed): return try answer(committed.zxid)
                case .refused(let refusal) where reasons.contains(refusal.reason):
                    throw Problem(.contended)
                default: throw self.problem(outcome, nil, call)
                }
            }
        }
    }
}

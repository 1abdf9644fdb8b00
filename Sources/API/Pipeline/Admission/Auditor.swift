import APITypes
import Access
import HTTPServer
import JSON
import Jute
import Routes
package import Synchronization

/// Decides what the audit log gets.
package final class Auditor: Sendable {
    package let audit: AuditLog
    /// How often a changed file with certificates or tokens could not be used completely.
    package let failedReloads = Atomic(0)
    let authenticator: Authenticator
    private let includesWrites: Bool

    init(_ audit: AuditLog, _ authenticator: Authenticator, includesWrites: Bool) {
        self.audit = audit
        self.authenticator = authenticator
        self.includesWrites = includesWrites
    }

    /// A longer text of a client is cut, so that a line has a limited size.
    private static let maxAuditTextLength = 1_024
    /// The statuses of the refusals that get a line: they are about who the client is.
    private static let refusalStatuses = [401, 403, 421, 429]

    /// Signs an answer to a member, counts a refused password, and writes the audit line.
    ///
    /// - Parameters:
    ///   - response: The answer.
    ///   - problem: The answer's problem; nil if the request has succeeded.
    ///   - head: The head of the request.
    ///   - credentials: The client.
    ///   - call: The request, if it was admitted.
    func signAndAudit(
        for response: inout HTTPResponse, problem: Problem?, head: HTTPRequestHead,
        credentials: Credentials, of call: Call? = nil
    ) {
        if let proof = credentials.proof {
            let code = proof.answerHeader(
                time: audit.clock(), status: response.status, body: response.body)
            response.headers.add(PeerProof.header, code)
            response.isEssential = credentials.isMember
            if credentials.isMember { response.sparedSeconds = 30 }
        }
        let isRefusal = problem.map { Self.refusalStatuses.contains($0.status) } ?? false
        if problem?.code == .forbidden, credentials.hasPassword {
            authenticator.guesses.failures.add(1, ordering: .relaxed)
        }
        // A change that is refused halfway belongs with the other changes.
        let (usual, isPartial) = (call.flatMap(auditKind), problem?.outcome == .applied)
        guard let kind = isRefusal && !(isPartial && usual != nil) ? .refusals : usual else {
            return
        }
        // A client may have sent its token in the place of a user's name.
        let identities = credentials.publicIdentities.filter {
            $0.scheme != "ip" && ($0.scheme != "digest" || !isRefusal && $0.id.utf8.count < 32)
        }
        audit.add(kind) { json in
            json.member("who", credentials.principal?.name ?? problem?.expiredName)
            if let issued = credentials.principal?.issued {
                json.member("sub", Self.auditText(issued.subject.utf8))
                json.member("rules", issued.rules)
            }
            json.member("role", credentials.role.rawValue)
            json.member(
                "identities",
                identities.map {
                    Self.auditText("\($0.scheme):\($0.id)".utf8)
                })
            // A client with a wrong token has no identities, but it may have a certificate.
            if identities.isEmpty, let subject = head.certificate?.subject {
                json.member("certificate", Self.auditText(subject.utf8))
            }
            json.member("from", head.peerAddress)
            json.member("method", head.method.rawValue)
            json.member("path", Self.auditText(head.rawPath))
            // Other clients might have put a secret into their queries.
            if kind == .administration, let query = head.rawQuery {
                // Empty parameters must not push the others out of the line.
                let parameters = query.split(separator: UInt8(ascii: "&"))
                json.member("query", Self.auditText(Array(parameters.joined(separator: "&".utf8))))
            }
            if let subject = call?.notes.subject.withLock({ $0 }) {
                json.member("subtree", Self.auditText(subject.subtree.bytes))
                if let source = subject.movedFrom {
                    json.member("movedFrom", Self.auditText(source.bytes))
                }
                json.member("dryRun", subject.isDryRun)
            }
            if isPartial { json.member("applied", true) }
            json.member("status", response.status)
            json.member("outcome", problem?.code.name ?? "ok")
            json.member(
                "check", ifPresent: problem?.members.first { $0.name == "check" }?.value as? String)
            json.member("zxid", response.headers.value(of: "Aviary-Zxid"))
            json.member("request", response.headers.value(of: "Request-Id"))
        }
    }

    /// The audit log for a request; nil if the request gets no line.
    private func auditKind(of call: Call) -> AuditLog.Kind? {
        guard let operation = call.match.operation else { return nil }
        let isChange = operation.method != .get && !operation.traits.contains(.onlyReads)
        if operation.traits.contains(.audited)
            || isChange && operation.traits.contains(.administrative)
            || call.notes.actsForOwner.load(ordering: .relaxed) && isChange
        {
            // Other clients may change ACLs too, but must not be able to fill this log.
            if call.credentials.role == .admin { return .administration }
            if operation.traits.contains(.forOwners) { return .writes }
        }
        return isChange && includesWrites ? .writes : nil
    }

    package func certificateRefused(from address: String, reason: String) {
        authenticator.guesses.failures.add(1, ordering: .relaxed)
        audit.add(.refusals) { json in
            json.member("from", address)
            json.member("outcome", "bad-certificate")
            json.member("detail", Self.auditText(reason.utf8))
        }
    }

    /// Writes a line about a change that was not made over HTTP, such as a new certificate.
    package func audit(change: String, hasFailed: Bool = false) {
        if hasFailed { failedReloads.add(1, ordering: .relaxed) }
        audit.add(.administration) { json in
            json.member("outcome", hasFailed ? "failed" : "ok")
            json.member("detail", change)
        }
    }

    private static func auditText(_ bytes: some Collection<UInt8>) -> String {
        String(decoding: bytes.prefix(maxAuditTextLength), as: UTF8.self)
    }
}

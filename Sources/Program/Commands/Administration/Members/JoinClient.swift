package import AviaryKit
package import Basics
import Foundation
import JSON
package import Jute
package import TLS

/// A new node's side of a join by invitation.
///
/// - Source: docs/internals/trust.md, "Joining".
package struct JoinClient: Sendable {
    /// The ensemble's answer.
    package struct Grant: Sendable {
        package let id: PeerID
        /// The lines `server.N` and `version`.
        package let members: [UInt8]
        /// The name of the ensemble, and of those that it has replaced.
        package let ensembles: [String]
        /// The value of `/aviary/lineage`.
        package let lineage: [UInt8]
        package let generation: Int
        package let settings: [String: String]
        /// After a dry run, its key is empty.
        package let authority: CertificateAuthority.Pair
    }

    private let secret: String
    private let certificate: [UInt8]
    /// It trusts only the CA that the invitation names.
    private let client: EnsembleClient

    /// Fetches the CA certificate, and checks its fingerprint. Nothing secret is sent.
    package init(_ invitation: InvitationCode) async throws(AviaryError) {
        let nodes = try Endpoint.parseList(invitation.nodes, prefersTLS: true)
        guard nodes.allSatisfy(\.hasTLS) else {
            throw AviaryError(.usage, "the invitation has an address without TLS")
        }
        var reasons: [String] = []
        var kind = AviaryError.Kind.unavailable
        for (index, node) in nodes.enumerated() {
            let unchecked = SocketTransport(
                tls: try Self.tlsContext(trusting: nil), checksServer: false)
            switch await unchecked.send(
                Request(.GET, "/v1/cluster/ca"), to: node, patience: .seconds(5))
            {
            case .failure(let failure): reasons.append("\(node): \(failure.reason)")
            case .success(let answer):
                guard
                    let found = PEM.certificates(in: answer.body).first(where: {
                        Digest.sha256($0).bytes == invitation.fingerprint
                    })
                else {
                    reasons.append(
                        "\(node): its CA certificate does not have the invitation's fingerprint")
                    kind = .denied
                    continue
                }
                secret = invitation.secret
                certificate = PEM.text(found)
                client = EnsembleClient(
                    ClientSettings(
                        Array(nodes[index...]), credentials: [:],
                        transport: SocketTransport(tls: try Self.tlsContext(trusting: certificate)),
                        timeout: .seconds(15), wording: nil, report: printNotice))
                return
            }
        }
        throw AviaryError(
            kind,
            "no member of the inviting ensemble was found, so the invitation was not sent:"
                + reasons.map { "\n  " + $0 }.joined())
    }

    /// A declared node, which has the CA already, and applies at the member with this URL.
    package init(at url: String, trusting certificate: [UInt8], secret: String) throws(AviaryError)
    {
        self.secret = secret
        self.certificate = certificate
        client = EnsembleClient(
            ClientSettings(
                try Endpoint.parseList(url, prefersTLS: true), credentials: [:],
                transport: SocketTransport(tls: try Self.tlsContext(trusting: certificate)),
                timeout: .seconds(5), wording: nil, report: { _ in }))
    }

    private static func tlsContext(trusting certificate: [UInt8]?) throws(AviaryError) -> TLSContext
    {
        do {
            return try TLSContext(
                .init(authorities: certificate.map { KeyFile("the CA certificate", content: $0) }))
        } catch {
            throw AviaryError(.other, "\(error)")
        }
    }

    /// Asks to join. `key` is a PEM file with the node's private key, and any certificate for it.
    package func requestJoin(
        at address: MemberAddress, key: [UInt8], replacing: PeerID?, asObserver: Bool,
        isDryRun: Bool, declaredAs: PeerID? = nil
    )
        async throws(AviaryError) -> Grant
    {
        var request = Request(.POST, "/v1/cluster/join", query: ["dryRun": isDryRun ? "true" : nil])
            .with { json in
                json.member("secret", secret)
                json.member("key", Certificate(pem: key)?.key)
                json.member("proof", Digest.sha256(key).hexadecimal)
                json.member("host", address.host)
                json.member("quorumPort", address.quorumPort)
                json.member("electionPort", address.electionPort)
                json.member("role", asObserver ? "observer" : "participant")
                json.member("replaces", ifPresent: replacing)
                json.member("declaredAs", ifPresent: declaredAs)
            }.with(header: "Request-Timeout", "5s")
        request.patience = .seconds(12)
        let answer = try await client.send(request.repeatable()).json()
        guard let id = answer["id"]?.integer, let generation = answer["generation"]?.integer else {
            throw AviaryError(.other, "the ensemble's answer is incomplete")
        }
        return Grant(
            id: id, members: Array((answer["members"]?.string ?? "").utf8),
            ensembles: answer[all: "ensembles"].compactMap(\.string),
            lineage: Array((answer["lineage"]?.string ?? "").utf8),
            generation: Int(generation), settings: answer["settings"]?.strings ?? [:],
            authority: .init(
                certificate: certificate, key: Array((answer["caKey"]?.string ?? "").utf8)))
    }
}

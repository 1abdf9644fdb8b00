import Jute
import Logging
import Node
import NodeCore
import PeerTransport
import Pipeline
import Replica
import SetUp
import Settings
import Storage
import Synchronization
import TLS
import Zab
import ZnodeTree

/// The identity of a running managed member. It renews the certificate, and notices when the ensemble no
/// longer wants this node.
final class ManagedMember: Sendable {
    let peers: PeerRules
    let management: ManagedMemberInfo
    let authority: MemberAuthority
    private let files: MemberFiles
    private let hosts: [String]
    /// A PEM file with the member's key.
    private let key: [UInt8]
    private let first: Certificate
    private let startedAt = ContinuousClock.now
    private let renewals: Mutex<RenewalThrottle> = Mutex(RenewalThrottle())
    private let removedAt = Mutex<ContinuousClock.Instant?>(nil)

    init(_ configuration: Configuration, onSuccessor: @escaping @Sendable () -> Void = {}) throws {
        files = MemberFiles(in: configuration.dataDirectory)
        key = try PosixDisk().content(of: files.certificate) ?? []
        guard let own = Certificate(pem: key), let generation = PeerRules.generation(of: own) else {
            throw SetUpError(
                "\(files.certificate) is damaged: join again with a new invitation and --replace \(configuration.myID)"
            )
        }
        first = own
        hosts = configuration.certifiedHosts
        peers = PeerRules(
            generation: generation, isDeclared: !configuration.ensemble.declared.isEmpty,
            onSuccessor: onSuccessor)
        peers.family = PeerRules.family(of: own)
        // A removed member has deleted the CA's key, and only tells the others of its removal.
        let isRemoved = try files.removalReason() == .removed
        let pair =
            isRemoved
            ? CertificateAuthority.Pair(
                certificate: try PosixDisk().content(of: files.authority.path("ca.pem")) ?? [],
                key: [])
            : try files.authority.pair()
        authority = MemberAuthority(pair)
        management = ManagedMemberInfo(
            authority: { [authority] in authority.pair }, key: own.key,
            url: configuration.memberURL,
            settings: configuration.ensembleSettings, peers: peers,
            declared: isRemoved
                ? nil : try DeclaredSettings.bootstrapInfo(of: configuration, authority: pair)
        )
    }

    /// `aviary status` warns at 30 days, so it warns only if renewals fail.
    static func isRenewalDue(_ certificate: Certificate, hosts: [String], now: Int) -> Bool {
        certificate.expiry < now + 60 * 86_400 || certificate.start > now
            || !certificate.isFor(hosts: hosts)
    }

    /// Replaces the file if the certificate in use is due. After a failure, the next try is a minute later.
    func renewCertificate(_ used: Certificate? = nil, logger: Logger) {
        let certificate = used ?? first
        // Only a restored ensemble can be a successor. Version 0.4 has left its family out.
        let lacksFamily =
            peers.generation > 1 && PeerRules.family(of: certificate).isEmpty
            && !peers.family.isEmpty
        guard
            lacksFamily
                || Self.isRenewalDue(certificate, hosts: hosts, now: Int(Node.wallClock / 1_000)),
            renewals.withLock({
                $0.allowsAttempt(toReplace: certificate.start, now: .now - startedAt)
            })
        else { return }
        do {
            try files.signCertificate(
                for: hosts, generation: peers.generation, family: peers.family, keyOf: key)
            logger.notice("this node has renewed its certificate")
        } catch {
            logger.error("this node cannot renew its certificate: \(error)")
        }
    }

    func updateLineage(from node: Node) {
        if let lineage = node.served.lineage { peers.family = Set(lineage.family) }
    }

    /// Shakes hands with the other members once. A successor among them shows in `removalReason`.
    ///
    /// - Returns: Whether all of them know that this node was removed.
    @discardableResult
    func handshakeWithOthers(of node: Node, with tls: MemberTLS) async -> Bool {
        updateLineage(from: node)
        let others = node.status.membership.servers.filter { $0.id != node.id }
        let results = await PortProbe.run(others.map { PeerAddress($0.electionAddress) }, with: tls)
        if results.values.contains(.revoked) { recordRemoval() }
        return results.values.allSatisfy { $0 == .revoked }
    }

    func recordRemoval() { removedAt.withLock { $0 = $0 ?? .now } }

    /// Why this node must stop serving; nil if it may go on. A removal counts only after `grace`.
    func removalReason(grace: Duration = .zero) -> RemovalReason? {
        if let successor = peers.successor {
            return successor == .proven ? .replaced : .perhapsReplaced
        }
        if peers.refuses(key: first.key) { recordRemoval() }
        return removedAt.withLock { $0 }.flatMap { .now - $0 >= grace ? .removed : nil }
    }

    /// Saves the reason for the removal, if it is certain.
    func saveRemovalReason(logger: Logger) {
        guard let removal = removalReason(), removal != .perhapsReplaced else { return }
        do {
            try files.save(removal, ofKey: first.key)
        } catch {
            logger.error(
                "this node cannot save that it is no member, so do not start it again: \(error)")
        }
    }
}

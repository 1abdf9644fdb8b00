import Gateway
import Jute
import Logging
import Node
import NodeCore
import Storage
import Synchronization
import TLS
import Zab

/// The identity of a running managed member. It renews the certificate, and notices when the ensemble no
/// longer wants this node.
final class ManagedMember: Sendable {
    let peers: PeerRules
    let management: Management
    /// When the CA certificate ends, in seconds since 1970.
    let authorityEnd: Int?
    private let files: MemberFiles
    private let hosts: [String]
    /// A PEM file with the member's key.
    private let key: [UInt8]
    private let first: Certificate
    private let startedAt = ContinuousClock.now
    private let renewals = Mutex(Throttle())
    private let removedAt = Mutex<ContinuousClock.Instant?>(nil)

    init(_ configuration: Configuration) throws {
        files = MemberFiles(in: configuration.dataDirectory)
        key = try PosixDisk().content(of: files.certificate) ?? []
        guard let own = Certificate(pem: key), let generation = PeerRules.generation(of: own) else {
            throw SetUpError(
                "\(files.certificate) is damaged: join again with a new invitation and --replace \(configuration.myID)"
            )
        }
        (first, hosts, peers) = (
            own, configuration.certifiedHosts, PeerRules(generation: generation)
        )
        let authority = try files.authority.pair()
        authorityEnd = Certificate(pem: authority.certificate)?.expiry
        management = Management(
            authority: authority, key: own.key, url: configuration.memberURL,
            settings: configuration.texts.filter { ConfigurationKey.isShared($0.key) }, peers: peers
        )
    }

    /// `aviary status` warns at 30 days, so it warns only if renewals fail.
    static func isDue(_ certificate: Certificate, hosts: [String], now: Int) -> Bool {
        certificate.expiry < now + 60 * 86_400 || certificate.start > now
            || !certificate.isFor(hosts: hosts)
    }

    /// Replaces the file if the certificate in use is due. After a failure, the next try is a minute later.
    func renew(_ used: Certificate? = nil, logger: Logger) {
        guard Self.isDue(used ?? first, hosts: hosts, now: Int(Node.wallClock / 1_000)),
            renewals.withLock({
                $0.isDue(after: 60_000, now: (ContinuousClock.now - startedAt).milliseconds)
            })
        else { return }
        do {
            try files.sign(for: hosts, generation: peers.generation, keyOf: key)
            logger.notice("this node has renewed its certificate")
        } catch {
            logger.error("this node cannot renew its certificate: \(error)")
        }
    }

    /// Why this node must stop serving; nil if it may go on.
    func dismissal() -> String? {
        let advice = "To use this machine again, run `aviary invite` on a member, and its line here"
        if peers.hasMetSuccessor {
            return "a restored ensemble has replaced that of this node. \(advice)"
        }
        guard peers.refuses(key: first.key) else { return nil }
        let since = removedAt.withLock { time in
            time = time ?? .now
            return time ?? .now
        }
        // It may be the only member that knows that its removal is committed, and must tell the others.
        return .now - since > .seconds(5)
            ? "this node was removed from the ensemble. \(advice)" : nil
    }
}

extension Configuration {
    /// The names in a managed member's certificate.
    var certifiedHosts: [String] {
        let all =
            [me?.host, http.address.host].compactMap(\.self) + gateway.hosts + [
                "localhost", "127.0.0.1", "::1",
            ]
        return all.map { $0.lowercased() }.reduce(into: []) {
            if !($0 + ["0.0.0.0", "::"]).contains($1) { $0.append($1) }
        }
    }

    /// Where other machines reach a managed member.
    var memberURL: String {
        let host = ["0.0.0.0", "::"].contains(http.address.host) ? me?.host : nil
        return "https://\(HostPort(host: host ?? http.address.host, port: http.address.port))"
    }

    /// See `MemberFiles.lack`. Nil for a node that is not managed, and if the files cannot be examined,
    /// which a start reports.
    var lackOfData: String? {
        guard ensemble.isManaged else { return nil }
        return try? MemberFiles(in: dataDirectory).lack(logDirectory: folders.logDirectory)
    }

    /// The folders of the data, also for a draft that is not finished.
    var folders: DataDirectory.Configuration {
        .init(
            dataDirectory: dataDirectory,
            logDirectory: texts["dataLogDir"] == nil ? nil : separateLogDirectory)
    }
}

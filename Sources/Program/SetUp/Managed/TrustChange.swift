import Jute
import Settings
import Storage
import TLS

/// What a set-up does to the settings that name CAs, so that no port trusts a replaced CA.
struct TrustChange {
    private(set) var dropped: Set<String> = []
    /// New files of CA certificates, by the setting that must name them.
    private(set) var bundles: [String: [UInt8]] = [:]
    /// For the preview.
    private(set) var lines: [String] = []
    private(set) var warnings: [String] = []
    /// The earlier CAs of the members that are no longer theirs.
    let retired: [Certificate]

    /// - Parameters:
    ///   - authority: The certificate of the ensemble's CA from now on. All certificates are PEM.
    ///   - earlier: Those that the members have trusted before.
    ///   - stores: Those that each setting names.
    ///   - keyStore: The certificate for ZooKeeper's clients, if one is configured.
    init(
        to authority: [UInt8], from earlier: [[UInt8]], stores: [String: [[UInt8]]],
        keyStore: Certificate?
    ) {
        let ownKey = Certificate(pem: authority)?.key
        retired = earlier.compactMap(Certificate.init(pem:)).filter { $0.key != ownKey }
        let retiredKeys: [String?] = retired.map(\.key)
        for (name, certificates) in stores.sorted(by: { $0.key < $1.key }) {
            let valid = certificates.filter { !retiredKeys.contains(Certificate(pem: $0)?.key) }
            let others = valid.filter { Certificate(pem: $0)?.key != ownKey }
            if valid.count < certificates.count {
                let gone = Self.subjects(of: certificates.filter { !valid.contains($0) })
                lines.append(
                    "\(name) no longer trusts \(gone), the members' earlier CA. Its clients need new certificates."
                )
                if others.isEmpty {
                    dropped.insert(name)
                } else {
                    bundles[name] = authority + others.joined()
                }
            }
            if others.isEmpty { continue }
            lines.append("\(name) still trusts \(Self.subjects(of: others)).")
            let kept = others.compactMap(Certificate.init(pem:))
            if retired.contains(where: {
                !$0.namesAsIssuer($0) && kept.contains(where: $0.namesAsIssuer)
            }) {
                warnings.append(
                    "\(name) has the CA that signed the earlier CA, whose certificates therefore still work. If its key was stolen, remove this setting"
                )
            }
        }
        if let keyStore, retired.contains(where: keyStore.namesAsIssuer) {
            dropped.insert("ssl.keyStore.location")
        }
    }

    private static func subjects(of certificates: [[UInt8]]) -> String {
        certificates.compactMap { Certificate(pem: $0)?.subject }.sorted().joined(separator: "; ")
    }
}

extension TrustChange {
    /// Reads the files of a node. A setting whose file cannot be used is dropped, because the file may
    /// have the earlier CA, or may have been lost with the data.
    init(to authority: [UInt8], for present: ExistingNode) throws {
        let configuration = present.configuration
        var failures: [String: String] = [:]
        func read<Value>(
            _ name: String, _ store: Configuration.Store, _ open: (KeyFile) throws -> Value?
        ) -> Value? {
            do {
                return try SecretFiles.file(store).flatMap(open)
            } catch {
                failures[name] = "\(error)"
                return nil
            }
        }
        var httpStore = Configuration.Store()
        httpStore.path = configuration.http.clientAuthorities
        var stores: [String: [[UInt8]]] = [:]
        for (name, store) in [
            ("http.tls.clientCA", httpStore),
            ("ssl.trustStore.location", configuration.clients.trustStore),
        ] {
            stores[name] = read(name, store, TLSContext.authorities)
        }
        var earlier = try present.earlierAuthorities()
        earlier +=
            read(
                "ssl.quorum.trustStore.location", configuration.quorumTLS.trustStore,
                TLSContext.authorities) ?? []
        let keyStore = read("ssl.keyStore.location", configuration.clients.keyStore) {
            try TLSContext(.init(certificate: $0)).certificate
        }
        // A root above the new CA is in its file too.
        let chain = try TLSContext.authorities(in: KeyFile("ca.pem", content: authority))
        self.init(
            to: authority, from: earlier.filter { !chain.contains($0) }, stores: stores,
            keyStore: keyStore)
        // A flag may name a file that comes later.
        for (name, failure) in failures.sorted(by: <) where present.stated[name] == nil {
            dropped.insert(name)
            warnings.append("\(name) is dropped: \(failure)")
        }
    }
}

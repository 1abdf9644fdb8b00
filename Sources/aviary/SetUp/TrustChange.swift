import Jute
import Storage
import TLS

/// What a set-up does to the settings that name CAs, so that no port trusts a replaced CA.
struct TrustChange {
    private(set) var dropped: Set<String> = []
    /// New files of CA certificates, by the setting that must name them.
    private(set) var bundles: [String: [UInt8]] = [:]
    /// For the preview.
    private(set) var lines: [String] = []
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
                lines.append("\(name) trusts the new CA instead of the earlier one.")
                if others.isEmpty {
                    dropped.insert(name)
                } else {
                    bundles[name] = authority + others.joined()
                }
            }
            if others.isEmpty { continue }
            let subjects = others.compactMap { Certificate(pem: $0)?.subject }.sorted()
            lines.append("\(name) still trusts \(subjects.joined(separator: "; ")).")
        }
        if let keyStore, retired.contains(where: keyStore.namesAsIssuer) {
            dropped.insert("ssl.keyStore.location")
        }
    }
}

extension TrustChange {
    /// Reads the files of a node. A missing file trusts nothing.
    init(to authority: [UInt8], for present: PresentNode) throws {
        let configuration = present.configuration
        func existing(_ file: KeyFile?) throws -> KeyFile? {
            try file.flatMap { try PosixDisk().exists($0.path) ? $0 : nil }
        }
        func certificates(_ file: KeyFile?) throws -> [[UInt8]] {
            try existing(file).map(TLSContext.authorities) ?? []
        }
        var earlier = try present.earlierAuthorities()
        earlier += try certificates(Security.file(configuration.quorumTLS.trustStore))
        // A root above the new CA is in its file too.
        let chain = try TLSContext.authorities(in: KeyFile("ca.pem", content: authority))
        self.init(
            to: authority, from: earlier.filter { !chain.contains($0) },
            stores: [
                "http.tls.clientCA": try certificates(
                    configuration.http.clientAuthorities.map { KeyFile($0) }),
                "ssl.trustStore.location": try certificates(
                    Security.file(configuration.clients.trustStore)),
            ],
            keyStore: try existing(Security.file(configuration.clients.keyStore)).flatMap {
                try TLSContext(.init(certificate: $0)).certificate
            })
    }
}

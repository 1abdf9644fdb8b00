import Access
import Pipeline
import TLS

extension ConfigurationKey {
    /// The keys that `docs/operations/security.md` and `docs/appendices/by-hand.md` explain.
    static let security = access + https + quorumTLS + limits + audit

    private static let access: [ConfigurationKey] = [
        .init(
            "http.token", .token, \.http.token, default: "the file dataDir/admin-token",
            secret: true, "bearer token of the administrator"),
        .init(
            "http.tokens", .path, \.http.tokensFile,
            "file with the roles of other tokens, and of certificates"),
        .init(
            "http.anonymous", .choice(of: [Role.none, .read, .write]), \.http.anonymous,
            default: "none; on loopback, the node's own user needs no token",
            "role of clients without credentials"),
        .init(
            "http.hosts", .hosts, \.gateway.hosts, default: "",
            "further names by which clients may address this node"),
        .init(
            "http.cors.origins", .origins, \.gateway.origins, default: "",
            "origins of pages that may use this node"),
    ]

    private static let https: [ConfigurationKey] = [
        .init(
            "http.tls.certificate", .path, \.http.certificate,
            "PEM or PKCS12 file with the certificate of the HTTP port; turns HTTPS on"),
        .init(
            "http.tls.key", .path, \.http.key, default: "the file of http.tls.certificate",
            "PEM file with the key of that certificate"),
        .init(
            "http.tls.password", .text, \.http.password, secret: true,
            "password of an encrypted key, or of a PKCS12 file"),
        .init("http.tls.passwordPath", .path, \.http.passwordPath, "file with that password"),
        .init(
            "http.tls.clientCA", .path, \.http.clientAuthorities,
            "PEM file with the CA certificates that verify clients"),
        .init(
            "http.tls.clientAuth", .choice(of: Configuration.ClientAuth.allCases),
            \.http.clientAuth, default: "want with http.tls.clientCA, otherwise none",
            "whether clients must have a certificate: none, want or need"),
        .init(
            "http.web.hosts", .hosts, \.http.web.hosts, default: "",
            "names for which this node shows http.web.certificate"),
        .init(
            "http.web.certificate", .path, \.http.web.certificate,
            "PEM file with a certificate that browsers trust, and its chain"),
        .init(
            "http.web.key", .path, \.http.web.key, default: "the file of http.web.certificate",
            "PEM file with the key of that certificate"),
        .init(
            "http.insecure", .flag, \.http.isInsecure, default: "false",
            "allow other machines to connect without TLS"),
    ]

    private static let quorumTLS: [ConfigurationKey] =
        [
            .init(
                "sslQuorum", .flag, \.quorumTLS.isOn, default: "false",
                "use TLS with certificates on both sides between members"),
            .init(
                "portUnification", .flag, \.quorumTLS.acceptsBoth, default: "false",
                "accept members with and without TLS, while sslQuorum is being turned on"),
            .init(
                "quorum.insecure", .flag, \.quorumTLS.isInsecure, default: "false",
                "allow other machines to connect as members without TLS"),
        ]
        + storeKeys(
            "ssl.quorum.keyStore", store: \.quorumTLS.keyStore,
            content: "this member's certificate and key")
        + storeKeys(
            "ssl.quorum.trustStore", store: \.quorumTLS.trustStore,
            content: "the CA certificates of the members")
        + [
            .init(
                "ssl.quorum.hostnameVerification", .flag, \.quorumTLS.checksHosts, default: "true",
                "a member's certificate must be valid for a host of the server lines"),
            .init(
                "ssl.quorum.protocol", .tlsVersion, \.quorumTLS.versions.newest, default: "TLSv1.3",
                "newest version of TLS between members"),
            .init(
                "ssl.quorum.enabledProtocols", .tlsVersions, \.quorumTLS.versions.enabled,
                default: "TLSv1.2,TLSv1.3", "versions of TLS between members"),
            .init(
                "ssl.quorum.clientAuth", onlySupporting: "need", "certificates on both sides",
                instead: "remove the line, because every member has a certificate"),
        ] + unsupportedTLSKeys("ssl.quorum")

    /// ZooKeeper's keys for a key store or a trust store.
    static func storeKeys(
        _ name: String, store: WritableKeyPath<Configuration, Configuration.Store> & Sendable,
        content: String
    ) -> [ConfigurationKey] {
        func key<Value>(
            _ part: String, _ format: ValueFormat<Value>, _ summary: String,
            take: @escaping @Sendable (Value, inout Configuration.Store) -> Void
        ) -> ConfigurationKey {
            var key = ConfigurationKey(
                name: "\(name).\(part)", defaultText: nil, summary: summary, note: nil,
                isSecret: part == "password", isFlag: false
            ) { text, configuration throws(BadValue) in
                take(try format(text), &configuration[keyPath: store])
            }
            key.isPath = format.isPath
            return key
        }
        return [
            key("location", .path, "PEM or PKCS12 file with \(content)") { $1.path = $0 },
            key("password", .text, "password of that file") { $1.password = $0 },
            key("passwordPath", .path, "file with that password") { $1.passwordPath = $0 },
            key("type", .storeType, "format of that file; its content decides") { _, _ in },
        ]
    }

    private static let limits: [ConfigurationKey] = [
        .init(
            "http.connections.perAddress", .number(1...100_000_000), \.http.connectionsPerAddress,
            default: "no limit on loopback, otherwise half of http.connections.max, at most 1000",
            "connections that one address may have open"),
        .init(
            "http.waits.perAddress", .number(1...100_000_000), \.http.waitsPerAddress,
            default:
                "no limit on loopback, otherwise two fifths of http.connections.max, at most 800",
            "long polls and streams that one address may have"),
        .init(
            "http.rate.max", .orNone(.number(0...100_000_000)),
            \.gateway.access.requestsPerSecond, default: "0",
            "requests of one client in a second; 0: no limit"),
        .init(
            "http.memory.max", .bytes(atLeast: 32 << 20), \.http.memoryBytes,
            default: Configuration.defaultClientBytesText,
            "memory for bodies and unread responses of all clients, half for each"),
        .init(
            "http.head.max", .bytes(2 << 10...256 << 10), \.http.headBytes, default: "16KiB",
            "largest target and headers of a request, cookies counted twice"),
        .init(
            "http.slow.time", .duration, \.http.slowTime, default: "30s",
            "a request's body or a response that takes longer must keep http.slow.rate"),
        .init(
            "http.slow.rate", .number(0...Int(Int32.max)), \.http.slowRate, default: "1024",
            "bytes in a second, on average"),
    ]

    private static let audit: [ConfigurationKey] = [
        .init(
            "audit.directory", .path, \.gateway.audit.directory, default: "dataDir/audit",
            "folder of the audit log"),
        .init(
            "audit.writes", .flag, \.gateway.audit.includesWrites, default: "false",
            "add every write to the audit log"),
        .init(
            "audit.size", .bytes, \.gateway.audit.fileBytes, default: "16MiB",
            "size at which a new file of the audit log begins"),
        .init(
            "audit.keep", .number(1...1_000), \.gateway.audit.olderFiles, default: "3",
            "older files of each kind that are kept"),
    ]
}

extension ValueFormat where Value: RawRepresentable<String> & Sendable {
    static func choice(of values: [Value]) -> Self {
        ValueFormat(allowed: "one of " + values.map(\.rawValue).joined(separator: ", ")) { text in
            values.first { $0.rawValue == text.lowercased() }
        }
    }
}

extension ValueFormat where Value == String {
    static var text: Self { ValueFormat(allowed: "a text") { $0 } }

    /// Java also reads a PKCS12 file if the type is JKS. A file that really is JKS is refused
    /// later.
    fileprivate static var storeType: Self {
        ValueFormat(allowed: "PEM, PKCS12 or JKS") {
            ["PEM", "PKCS12", "JKS"].contains($0.uppercased()) ? $0 : nil
        }
    }
}

extension ValueFormat where Value == TLSContext.Version {
    static var tlsVersion: Self {
        ValueFormat(allowed: "TLSv1.2 or TLSv1.3") {
            ["tlsv1.2": .twelve, "tlsv1.3": .thirteen][$0.lowercased()]
        }
    }
}

extension ValueFormat where Value == [TLSContext.Version] {
    static var tlsVersions: Self {
        let one = ValueFormat<TLSContext.Version>.tlsVersion
        return ValueFormat<[String]>.list(of: one.allowed) { one.read($0) != nil }
            .map { $0.compactMap(one.read) }
    }
}

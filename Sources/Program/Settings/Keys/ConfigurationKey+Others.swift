import Text

// ZooKeeper's keys for features that Aviary lacks.
extension ConfigurationKey {
    static let unsupported: [ConfigurationKey] = [
        .init(
            "quorum.auth.enableSasl", onlySupporting: "false", "SASL between servers",
            instead: "move ZooKeeper to sslQuorum first, which authenticates members too"),
        .init(
            "multiAddress.enabled", onlySupporting: "false", "several addresses of a server",
            instead: "give each server one address or name"),
        .init(
            "oraclePath", onlySupporting: nil, "oracle of an ensemble of two",
            instead: "add a third member"),
        .init(
            "localSessionsEnabled", always: "false",
            "all members know every session; turn it off on members that run ZooKeeper"),
        .init(
            "electionAlg", onlySupporting: "3", "election algorithm; 3: fast leader election",
            instead: "remove the line on all members"),
        .init(
            "observerMasterPort", onlySupporting: nil, "port for observers on a follower",
            instead: "remove the line on all members, so that observers connect to the leader"),
        .init("snapshot.compression.method", always: nil, "new snapshots are not compressed"),
        .init(
            "DigestAuthenticationProvider.digestAlg", onlySupporting: "sha1", "hash of passwords",
            instead: "set the ACLs again with SHA-1 digests, or use SASL or certificates"),
        .init(
            "DigestAuthenticationProvider.enabled", onlySupporting: "true", "the scheme digest",
            instead: "demand another scheme with enforce.auth.schemes"),
        .init(
            "X509AuthenticationProvider.superUser", onlySupporting: nil, "super user's subject",
            instead: "use superUser, or give the subject the role admin in http.tokens"),
        .init(
            "skipACL", onlySupporting: "no", "no access control",
            instead: "give the znodes the ACL world:anyone:cdrwa while ZooKeeper still skips ACLs"),
        .init("digest.enabled", always: "true", "transactions always have digests of the tree"),
        .init(
            "forceSync", always: "yes", "the log is always synced before a write is acknowledged"),
    ]

    /// The keys of TLS that begin with `prefix`.
    static func unsupportedTLSKeys(_ prefix: String) -> [ConfigurationKey] {
        let remedy = "use short-lived certificates, or replace the CA"
        return [
            .init(
                "\(prefix).ciphersuites", onlySupporting: nil, "other ciphers than the default",
                instead: "remove the line; \(prefix).enabledProtocols=TLSv1.3 leaves the fewest"),
            .init(
                "\(prefix).crl", onlySupporting: "false", "lists of revoked certificates",
                instead: remedy),
            .init(
                "\(prefix).ocsp", onlySupporting: "false", "asking whether one is revoked",
                instead: remedy),
        ]
    }

    /// A key that Aviary supports only with one value, or not at all.
    ///
    /// The node does not start with any other value, because the operator would expect a behaviour
    /// that Aviary does not have.
    init(_ name: String, onlySupporting supported: String?, _ summary: String, instead way: String)
    {
        self.init(
            name: name, defaultText: supported, summary: summary,
            note: supported.map { "only \($0) is supported yet" } ?? "not supported yet",
            isSecret: false, isFlag: false
        ) { text, _ throws(BadValue) in
            if Self.isEquivalent(text, supported) { return }
            let exception = supported.map { " with a value other than \($0)" } ?? ""
            throw BadValue("is not supported yet\(exception): \(way)")
        }
    }

    /// A key with which ZooKeeper gives up something for speed. Other values get a warning.
    init(_ name: String, always fixed: String?, _ behaviour: String) {
        self.init(
            name: name, defaultText: fixed, summary: "has no effect: \(behaviour)", note: nil,
            isSecret: false, isFlag: false
        ) { _, _ in }
        warning = {
            $0.isEmpty || Self.isEquivalent($0, fixed) ? nil : "has no effect: \(behaviour)"
        }
    }

    private static func isEquivalent(_ text: String, _ value: String?) -> Bool {
        guard let flag = value.flatMap({ Bool(parsing: $0) }) else {
            return text.lowercased() == value
        }
        return Bool(parsing: text) == flag
    }
}

import Text

/// What ZooKeeper makes of a value that its key's format refuses.
///
/// - Source: ZooKeeper's `QuorumPeerConfig`, `ZooKeeperServer`, `ServerCnxnFactory` and `FileTxnLog`.
struct ZooKeeperInterpretation {
    /// The value in Aviary's spelling; nil for the key's default.
    let value: String?
    /// Nil if it is only another spelling.
    let warning: String?

    /// The lowest value of each number, and what a lower one becomes.
    private static let floors: [String: (lowest: Int, below: Int?)] = [
        "autopurge.snapRetainCount": (3, 3), "snapCount": (2, 2), "globalOutstandingLimit": (1, 1),
        "minSessionTimeout": (1, 1), "autopurge.purgeInterval": (0, 0), "snapSizeLimitInKb": (0, 0),
        "maxClientCnxns": (0, 0), "maxCnxns": (0, 0), "connectToLearnerMasterLimit": (0, 0),
        "preAllocSize": (0, 0), "fsync.warningthresholdms": (0, 0),
        "electionPortBindRetry": (0, nil), "observerMasterPort": (1, nil), "cnxTimeout": (1, nil),
        "initLimit": (1, nil), "syncLimit": (1, nil), "znode.container.checkIntervalMs": (1, nil),
    ]

    /// ZooKeeper ignores what it cannot read in these keys. None of them protects anything.
    private static let forgiving: Set<String> = [
        "snapCount", "snapSizeLimitInKb", "globalOutstandingLimit", "maxCnxns", "preAllocSize",
        "electionPortBindRetry", "fsync.warningthresholdms", "znode.container.checkIntervalMs",
        "jute.maxbuffer", "extendedTypesEnabled", "readonlymode.enabled", "snapshot.trust.empty",
    ]

    /// An empty value often comes from a template with a missing variable. The defaults of these
    /// keys would hide data, or open the node.
    private static let neverEmpty: Set<String> = [
        "dataDir", "myid", "dynamicConfigFile", "sslQuorum", "secureClientPortAddress",
        "enforce.auth.enabled", "sessionRequireClientSASLAuth",
    ]

    private init(_ value: String?, warning: String? = nil) {
        self.value = value
        self.warning = warning
    }

    /// Nil if the value stays refused.
    static func of(_ key: String, _ text: String) -> Self? {
        if ConfigurationKey.ownPrefixes.contains(where: key.hasPrefix) { return nil }
        if text.isEmpty {
            if key == "clientPortAddress" { return Self("127.0.0.1") }
            return neverEmpty.contains(key) ? nil : Self(nil, warning: "is empty, so it is ignored")
        }
        if let number = integer(text) { return of(key, number) }
        switch key {
        case "4lw.commands.whitelist":
            return filtered(text, by: ValueFormat<[String]>.fourLetterWords)
        case "ssl.enabledProtocols", "ssl.quorum.enabledProtocols":
            return filtered(text, by: ValueFormat.tlsVersion)
        case "ssl.protocol", "ssl.quorum.protocol":
            return text.uppercased() == "TLS" ? Self(nil) : nil
        case "DigestAuthenticationProvider.digestAlg":
            return ["SHA", "SHA-1"].contains(text.uppercased()) ? Self(nil) : nil
        default:
            guard forgiving.contains(key) else { return nil }
            return Self(nil, warning: "cannot be read, so it is ignored")
        }
    }

    private static func of(_ key: String, _ number: Int) -> Self {
        if number == -1, key.hasSuffix("SessionTimeout") { return Self(nil) }
        guard let (lowest, below) = floors[key], number < lowest else { return Self("\(number)") }
        let value = below.map(String.init)
        return Self(value, warning: "is below \(lowest), so \(value ?? "the default") is used")
    }

    /// Java allows a sign, and hexadecimal digits.
    private static func integer(_ text: String) -> Int? {
        text.lowercased().hasPrefix("0x") ? Int(text.dropFirst(2), radix: 16) : Int(text)
    }

    private static func filtered<Value>(_ list: String, by format: ValueFormat<Value>) -> Self {
        let all = list.split(separator: ",").map { String($0).trimmed }.filter { !$0.isEmpty }
        let unknown = all.filter { format.read($0) == nil }
        return Self(
            all.filter { format.read($0) != nil }.joined(separator: ","),
            warning: unknown.isEmpty ? nil : "ignored: \(unknown.joined(separator: ", "))")
    }
}

import Basics
package import ClientProtocol
import Jute
import Kerberos
import Text
import Zab

extension Configuration {
    /// The ports for ZooKeeper's clients.
    package struct Clients: Sendable {
        /// `clientPort` and `clientPortAddress`, or the end of this member's server line.
        package var port: Int?
        package var host: String?
        package var securePort: Int?
        package var secureHost = "0.0.0.0"
        /// Whether `port` also accepts TLS (`client.portUnification`).
        package var unifiesPorts = false
        /// Whether other machines are allowed to connect without TLS (`clients.insecure`).
        package var isInsecure = false
        package var keyStore = Store()
        package var trustStore = Store()
        package var clientAuth = ClientAuth.need
        package var versions = TLSVersions()
        /// `maxCnxns`; nil for as many as the limit of open files allows.
        package var maxConnections: Int?
        package var words = ["srvr"]
        package var allowsReadOnly = false
        /// The JAAS file with the passwords for SASL.
        var loginFile: String?
        var loginSection = "Server"
        var kerberos = KerberosSettings()
        /// `security.auth_to_local`.
        var principalRules = "DEFAULT"
        var enforcesSchemes = false
        var requiresSASL = false
        /// The options that have their own keys. `ClientPort.Settings` computes the others.
        package var options = ClientOptions()
        /// The memory for the requests, replies and watches of all connections.
        package var memoryBytes = Configuration.defaultClientBytes

        package var isMaxbufferConfirmed = false

        package var extraBytes: Int { max(0, options.maxPacketBytes - juteBufferBytes.lowerBound) }
        package var isServed: Bool { port != nil || securePort != nil }
        /// Why the plain port cannot stay as it is if access is replicated; nil if it can.
        package var plainPortProblem: String? {
            port == nil || isInsecure ? nil : adviceOnPlainPort
        }
        /// It names the present address, because `clients.insecure` alone would change that.
        var adviceOnPlainPort: String {
            """
            would let in clients without tokens and rights. Use secureClientPort instead. To keep the port as it is, set \
            clients.insecure=true and clientPortAddress=\(host ?? "0.0.0.0")
            """
        }
        package var usesTLS: Bool { securePort != nil || (port != nil && unifiesPorts) }
    }
}

extension ConfigurationKey {
    /// The keys that `docs/appendices/zookeeper.md` explains.
    static let clientPort = ports + authentication + clientTLS

    private static let ports: [ConfigurationKey] = [
        .init(
            "clientPort", .listeningPort, \.clients.port, default: "the end of the own server line",
            "port of ZooKeeper's clients"),
        .init(
            "clientPortAddress", .host, \.clients.host,
            default: "127.0.0.1; 0.0.0.0 with clients.insecure", "address of that port"),
        .init(
            "clients.insecure", .flag, \.clients.isInsecure, default: "false",
            "allow other machines to use that port, without TLS and without tokens"),
        .init(
            "maxClientCnxns", .orNone(.number(atLeast: 0)),
            \.clients.options.maxConnectionsPerAddress, default: "60",
            "connections from one address; 0: no limit"),
        .init(
            "maxCnxns", .orNone(.number(0...100_000_000)), \.clients.maxConnections, default: "0",
            "connections from all addresses; 0: 100000, if the limit of open files allows it"),
        .init(
            "globalOutstandingLimit", .number(atLeast: 1), \.clients.options.maxOutstandingWrites,
            default: "1000", "writes in progress above which a connection sends one at a time"),
        .init(
            "clients.memory.max", .bytes(atLeast: 8 << 20), \.clients.memoryBytes,
            default: Configuration.defaultClientBytesText,
            "memory for the requests, replies and watches of all connections"),
        .init(
            "jute.maxbuffer", .maxbuffer, \.clients.options.maxPacketBytes, default: "1048575",
            "largest packet of a client, up to 16MiB; it also raises the limits over HTTP"),
        .init(
            "cluster.maxbufferConfirmed", .flag, \.clients.isMaxbufferConfirmed, default: "false",
            "members that run ZooKeeper, or are down, have the same jute.maxbuffer"),
        .init(
            "readonlymode.enabled", .flag, \.clients.allowsReadOnly, default: "false",
            "without a leader, serve reads to clients that accept old data"),
        .init(
            "4lw.commands.whitelist", .fourLetterWords, \.clients.words, default: "srvr",
            "four-letter words that are answered; *: all"),
    ]

    private static let authentication: [ConfigurationKey] = [
        .init(
            "java.security.auth.login.config", .path, \.clients.loginFile,
            "JAAS file for SASL: the passwords for DIGEST-MD5, or the keytab for Kerberos"),
        .init(
            "sasl.serverconfig", .name, \.clients.loginSection, default: "Server",
            "section of that file"),
        .init(
            "kerberos.removeHostFromPrincipal", .flag, \.clients.kerberos.removesHost,
            default: "false", "in ACLs, name/host@REALM has no host"),
        .init(
            "kerberos.removeRealmFromPrincipal", .flag, \.clients.kerberos.removesRealm,
            default: "false", "in ACLs, a principal of the node's realm has no realm"),
        .init(
            "security.auth_to_local", .text, \.clients.principalRules, default: "DEFAULT",
            "rules for the names of principals; with Kerberos, only DEFAULT is supported"),
        .init(
            "superUser", .text, \.clients.options.saslSuperUser,
            "SASL user to whom ACLs do not apply"),
        .init(
            "sessionRequireClientSASLAuth", .flag, \.clients.requiresSASL, default: "false",
            "refuse all requests of clients that have not used SASL"),
        .init(
            "enforce.auth.enabled", .flag, \.clients.enforcesSchemes, default: "false",
            "refuse all requests of clients without one of enforce.auth.schemes"),
        .init(
            "enforce.auth.schemes",
            .list(of: "digest, ip, sasl or x509") {
                ["digest", "ip", "sasl", "x509"].contains($0)
            },
            \.clients.options.requiredSchemes, default: "", "digest, ip, sasl or x509"),
    ]

    private static let clientTLS: [ConfigurationKey] =
        [
            .init(
                "secureClientPort", .listeningPort, \.clients.securePort,
                "port of ZooKeeper's clients with TLS"),
            .init(
                "secureClientPortAddress", .host, \.clients.secureHost, default: "0.0.0.0",
                "address of that port"),
            .init(
                "client.portUnification", .flag, \.clients.unifiesPorts, default: "false",
                "clientPort accepts clients with TLS too"),
        ]
        + storeKeys(
            "ssl.keyStore", store: \.clients.keyStore,
            content: "the certificate and key for these clients")
        + storeKeys(
            "ssl.trustStore", store: \.clients.trustStore,
            content: "the CA certificates of these clients") + [
            .init(
                "ssl.clientAuth", .choice(of: Configuration.ClientAuth.allCases),
                \.clients.clientAuth, default: "need",
                "whether these clients must have a certificate: none, want or need"),
            .init(
                "ssl.protocol", .tlsVersion, \.clients.versions.newest, default: "TLSv1.3",
                "newest version of TLS for these clients"),
            .init(
                "ssl.enabledProtocols", .tlsVersions, \.clients.versions.enabled,
                default: "TLSv1.2,TLSv1.3", "versions of TLS for these clients"),
        ] + unsupportedTLSKeys("ssl")
}

extension ValueFormat where Value == Int {
    fileprivate static var maxbuffer: Self {
        let maximum = juteBufferBytes.upperBound
        return ValueFormat(
            allowed: "a size of at least 1KiB",
            read: { Int(size: $0).flatMap { $0 >= 1 << 10 ? min($0, maximum) : nil } },
            warning: { Int(size: $0) ?? 0 > maximum ? "is cut to \(maximum >> 20)MiB" : nil })
    }
}

extension ConfigurationDraft {
    mutating func finishClientPort() {
        if let address = (configuration.me ?? lines.servers[configuration.myID])?.clientAddress {
            configuration.clients.port = configuration.clients.port ?? address.port
            configuration.clients.host = configuration.clients.host ?? address.host
        }
        guard configuration.clients.isServed else { return }
        collectProblem { draft throws(ConfigurationError) in try draft.finishAuthentication() }
        collectProblem { draft throws(ConfigurationError) in try draft.checkClientTLS() }
        let hasAddress = configuration.clients.host != nil
        restrictPlainPortToLoopback()
        let clients = configuration.clients
        if configuration.ensemble.isManaged, clients.port != nil, !clients.isInsecure || !hasAddress
        {
            problems.append(error("clientPort", clients.adviceOnPlainPort))
        }
        if configuration.clients.memoryBytes < 4 * configuration.clients.options.maxPacketBytes {
            warnings.append("clients.memory.max: should be at least four times jute.maxbuffer")
        }
    }

    /// A configuration that is shared with ZooKeeper servers must keep working. So a port that
    /// other machines could reach without TLS does not stop the start. It moves to loopback.
    private mutating func restrictPlainPortToLoopback() {
        let clients = configuration.clients
        guard let port = clients.port else { return }
        if HostPort(host: clients.host ?? "0.0.0.0", port: port).isLoopback {
            guard configuration.http.tokensFile != nil || configuration.http.anonymous != nil,
                !configuration.ensemble.isManaged
            else { return }
            warnings.append("clientPort: ZooKeeper's clients need no token; only ACLs limit them")
        } else if clients.isInsecure {
            warnings.append(
                "clients.insecure: anyone who reaches port \(port) may use all znodes that no ACL "
                    + "protects, and values travel in clear text")
        } else {
            configuration.clients.host = "127.0.0.1"
            if configuration.ensemble.isManaged { return }
            warnings.append(
                "clientPort: listening only on 127.0.0.1:\(port); clients on other machines need "
                    + "secureClientPort, or clients.insecure=true")
        }
    }

    private mutating func checkClientTLS() throws(ConfigurationError) {
        let clients = configuration.clients
        guard clients.usesTLS else { return }
        let key = clients.securePort == nil ? "client.portUnification" : "secureClientPort"
        require("ssl.keyStore.location", for: key)
        if clients.clientAuth != .none { require("ssl.trustStore.location", for: key) }
        if clients.versions.usable.isEmpty {
            throw error("ssl.enabledProtocols", "has no version up to ssl.protocol")
        }
        if let port = clients.securePort, clients.clientAuth != .need,
            !HostPort(host: clients.secureHost, port: port).isLoopback, !clients.requiresSASL
        {
            warnings.append(
                "ssl.clientAuth: anyone who reaches port \(port) may use all znodes that no ACL "
                    + "protects")
        }
    }

    private mutating func finishAuthentication() throws(ConfigurationError) {
        let clients = configuration.clients
        let loginKey = "java.security.auth.login.config"
        if clients.requiresSASL {
            require(loginKey, for: "sessionRequireClientSASLAuth")
            configuration.clients.options.requiredSchemes = ["sasl"]
        } else if !clients.enforcesSchemes {
            configuration.clients.options.requiredSchemes = []
        } else if clients.options.requiredSchemes.isEmpty {
            throw error("enforce.auth.enabled", "needs enforce.auth.schemes")
        }
        guard let path = clients.loginFile else { return }
        let file = try JAASFile(path, lines: textLines(of: path))
        configuration.clients.options.saslPasswords = try file.passwords(in: clients.loginSection)
        guard let (keytab, principal) = try file.kerberos(in: clients.loginSection) else { return }
        guard ["", "DEFAULT"].contains(clients.principalRules) else {
            throw error(
                "security.auth_to_local",
                "is not supported yet: name the principals in the ACLs, with or without host and realm"
            )
        }
        // With the keys of two realms, ann@A and ann@B would both become ann.
        if principal == nil, clients.kerberos.removesRealm {
            throw error(
                "kerberos.removeRealmFromPrincipal",
                "needs the name of the principal in \(path), not *")
        }
        var settings = clients.kerberos
        (settings.keytab, settings.principal) = (keytab, principal)
        settings.replayFile = configuration.dataDirectory + "/kerberos-replays"
        do {
            try KerberosLogin(settings).readKeys()
        } catch {
            throw ConfigurationError(origin: path, problem: "\(keytab): \(error)")
        }
        configuration.clients.options.kerberos = { [settings] in KerberosLogin(settings) }
    }

    /// Checks the value of a key `authProvider.N`. ZooKeeper's own schemes need no such key here.
    static func checkProvider(_ name: String) throws(BadValue) {
        let known = ["Digest", "IP", "SASL", "X509"].map {
            "org.apache.zookeeper.server.auth.\($0)AuthenticationProvider"
        }
        guard known.contains(name) else {
            throw BadValue("is not supported: the schemes are digest, ip, sasl and x509")
        }
    }
}

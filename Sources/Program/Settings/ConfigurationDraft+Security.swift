import Access
import Basics
import TLS
import Zab

// A node is safe by default. It starts without TLS only if no other machine can reach it, or if the
// operator has said so.
extension ConfigurationDraft {
    mutating func checkSecurity() {
        collectProblem { draft throws(ConfigurationError) in try draft.checkHTTPS() }
        collectProblem { draft throws(ConfigurationError) in try draft.checkQuorumTLS() }
        collectProblem { draft throws(ConfigurationError) in try draft.checkHTTPAddress() }
        collectProblem { draft throws(ConfigurationError) in try draft.checkQuorumAddresses() }
    }

    mutating func require(_ needed: String, for key: String) {
        if origins[needed] == nil { problems.append(error(key, "needs \(needed)")) }
    }

    private mutating func checkHTTPS() throws(ConfigurationError) {
        for key in ["http.tls.key", "http.tls.clientCA"] where origins[key] != nil {
            require("http.tls.certificate", for: key)
        }
        if configuration.http.clientCheck != .none {
            require("http.tls.clientCA", for: "http.tls.clientAuth")
        }
        if configuration.http.clientAuth == .need, configuration.members.servers.count > 1,
            !configuration.quorumTLS.isOn
        {
            throw error(
                "http.tls.clientAuth",
                "need requires sslQuorum=true: without it, the other members have no certificate")
        }
    }

    private mutating func checkQuorumTLS() throws(ConfigurationError) {
        let tls = configuration.quorumTLS
        guard tls.isUsed else { return }
        for store in ["keyStore", "trustStore"] {
            require(
                "ssl.quorum.\(store).location", for: tls.isOn ? "sslQuorum" : "portUnification")
        }
        if tls.versions.usable.isEmpty {
            throw error("ssl.quorum.enabledProtocols", "has no version up to ssl.quorum.protocol")
        }
    }

    private mutating func checkHTTPAddress() throws(ConfigurationError) {
        let http = configuration.http
        if http.address.isLoopback { return warnOfLoopback() }
        if http.certificate == nil {
            guard http.isInsecure else {
                throw error(
                    "http.address",
                    """
                    other machines reach \(http.address.host): this needs http.tls.certificate \
                    (`aviary certificates` makes one), or http.insecure=true
                    """)
            }
            warnings.append("http.insecure: tokens and values travel in clear text")
        }
        if http.anonymous == .write, http.clientAuth != .need {
            warnings.append("http.anonymous: anyone who reaches \(http.address) may change znodes")
        }
    }

    /// Warns if other members cannot reach the HTTP port. They need it to ask for this server's
    /// alarms.
    private mutating func warnOfLoopback() {
        guard let me = configuration.me else { return }
        let areElsewhere = configuration.members.servers.contains {
            $0.host != me.host && !$0.quorumAddress.isLoopback
        }
        guard areElsewhere else { return }
        warnings.append(
            "http.address is \(configuration.http.address.host): members on other machines cannot "
                + "reach it, so they do not learn when a disk of this server is full")
    }

    private mutating func checkQuorumAddresses() throws(ConfigurationError) {
        let (ensemble, tls) = (configuration.ensemble, configuration.quorumTLS)
        guard !configuration.members.servers.isEmpty, !tls.isOn || tls.acceptsBoth else { return }
        let remote = configuration.members.servers.first { !$0.quorumAddress.isLoopback }
        guard remote != nil || ensemble.listensOnAllAddresses else { return }
        let danger =
            "anyone who reaches the ports of the server lines can read and change everything"
        if tls.isInsecure { return warnings.append("quorum.insecure: \(danger)") }
        if tls.acceptsBoth {
            throw error("portUnification", "needs quorum.insecure=true: \(danger)")
        }
        throw error(
            remote.map { "server.\($0.id)" } ?? "quorumListenOnAllIPs",
            "needs sslQuorum=true, or quorum.insecure=true: without TLS, \(danger)")
    }
}

import Access
import Zab

extension ConfigurationKey {
    package static let clientPorts: [String] = ["clientPort", "secureClientPort"]

    /// Whether `cluster.managed` takes the place of a key.
    package static func isManaged(_ name: String) -> Bool {
        (MembershipLines.families.map { $0 + "." } + [
            "ssl.quorum.keyStore.", "ssl.quorum.trustStore.",
        ]).contains(where: name.hasPrefix)
            || [
                "myid", "peerType", "reconfigEnabled", "dynamicConfigFile", "sslQuorum",
                "portUnification", "quorum.insecure",
                "http.insecure", "http.tls.certificate", "http.tls.key", "http.tls.password",
                "http.tls.passwordPath",
            ].contains(name)
    }

    /// Whether new and restored members get a setting from the ensemble. None of these names a file or
    /// holds a secret.
    package static func isShared(_ name: String) -> Bool {
        [
            "cluster.id", "http.hosts", "http.cors.origins", "http.anonymous", "http.wait.max",
            "http.session.max", "http.rate.max",
            "backup.interval", "backup.keep", "history.retention.time", "history.retention.bytes",
            "idempotency.retention",
            "audit.writes", "tickTime", "initLimit", "syncLimit", "cluster.silenceLimit",
            "minSessionTimeout", "maxSessionTimeout",
            "jute.maxbuffer", "extendedTypesEnabled",
        ].contains(name)
    }
}

extension ConfigurationDraft {
    /// Sets what `cluster.managed` implies.
    mutating func applyManaged() {
        for name in configuration.texts.keys.sorted() where ConfigurationKey.isManaged(name) {
            if name == "myid", !configuration.ensemble.declared.isEmpty { continue }
            problems.append(
                error(
                    name,
                    "remove this setting: with cluster.managed, the node keeps its members and certificates itself"
                        + (name.hasPrefix("http.tls.")
                            ? ". For browsers, use http.web.certificate" : "")
                ))
        }
        let certificate = configuration.dataDirectory + MemberPaths.certificate
        let authority = configuration.dataDirectory + MemberPaths.authority + "/ca.pem"
        configuration.ensemble.allowsChanges = true
        configuration.http.anonymous = configuration.http.anonymous ?? Role.none
        configuration.http.certificate = certificate
        configuration.http.clientAuthorities =
            configuration.http.clientAuthorities ?? authority
        configuration.clients.keyStore.path =
            configuration.clients.keyStore.path ?? certificate
        configuration.clients.trustStore.path =
            configuration.clients.trustStore.path ?? authority
        configuration.quorumTLS.isOn = true
        configuration.quorumTLS.keyStore.path = certificate
        configuration.quorumTLS.trustStore.path = authority
        for name in [
            "http.tls.certificate", "http.tls.clientCA", "ssl.quorum.keyStore.location",
            "ssl.quorum.trustStore.location", "ssl.keyStore.location", "ssl.trustStore.location",
        ] {
            origins[name] =
                origins[name] ?? origins["cluster.managed"] ?? origins["cluster.declared"]
        }
    }
}

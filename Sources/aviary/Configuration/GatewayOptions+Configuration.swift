private import CDeflate
import Gateway
import HTTPServer
import Jute
import Node
import Zab

extension GatewayOptions {
    init(_ configuration: Configuration) {
        self.init()
        let http = configuration.http
        requestTimeout = http.requestTimeout
        maximumWait = http.maximumWait
        maximumImportBytes = http.maximumImportBytes
        token = http.token.map(AdminToken.init)
        isLoopback = http.address.isLoopback
        hosts = http.hosts
        origins = http.corsOrigins
        superDigest = configuration.superDigest
        extendedTypes = configuration.extendedTypesEnabled
        sessionTimeout =
            configuration.sessions.minimumTimeout...configuration.sessions.maximumTimeout
        cluster.quorumPatience = configuration.timing.syncTimeout
        cluster.scrubInterval = configuration.recovery.scrubInterval
        cluster.alarmTime = configuration.alarmTime
        mostLostTransactions = configuration.recovery.maximumLostTransactions
        clusterID = configuration.clusterID
        cluster.quorum = QuorumVerifier(configuration)
        cluster.dataDirectory = configuration.dataDirectory
        version = Aviary.version
        libraryVersions = [
            ("libmicrohttpd", HTTPServer.libraryVersion),
            ("libdeflate", String(cString: CDeflateVersion())),
            ("jemalloc", Allocator.version),
            ("nettle", nettleVersion),
        ]
        cluster.members = configuration.ensemble.members.map { member in
            Members.Options.Member(
                id: member.id, quorumAddress: "\(member.quorumAddress)",
                electionAddress: "\(member.electionAddress)")
        }
        if cluster.members.isEmpty {
            cluster.members = [Members.Options.Member(id: configuration.myID)]
        }
    }
}

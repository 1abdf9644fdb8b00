import Access
import Basics
private import CDeflate
import ClientPort
import ClientProtocol
import Commands
import Glibc
import HTTPServer
import Jute
import Monitoring
import Node
import NodeCore
import PeerTransport
import Pipeline
import Replica
import Settings
import Storage
import TLS
import Zab

// Translates the operator's configuration into the settings of each layer.

extension NodeSettings {
    init(_ configuration: Configuration) {
        let members = configuration.members.servers
        self.init(
            id: configuration.myID,
            ensemble: EnsembleMembers(
                quorum: members.isEmpty
                    ? .majority(voters: [configuration.myID]) : configuration.members.quorum,
                configText: configuration.members.text, fileVersion: configuration.fileVersion),
            directory: DataDirectory.Configuration(
                dataDirectory: configuration.dataDirectory,
                logDirectory: configuration.separateLogDirectory))
        membership = configuration.members
        own = configuration.savedLine
        allowsChanges = configuration.ensemble.allowsChanges
        directory.preallocationBytes = configuration.log.preallocationBytes
        directory.overwritesInPlace = SpacePool.overwritesInPlace(
            in: configuration.dataLogDirectory)
        directory.reserveBytes = configuration.log.reserveBytes
        directory.mayLackSnapshot = configuration.log.mayLackSnapshot
        mayStandAlone = configuration.ensemble.mayStandAlone

        timing.tickTime = configuration.timing.tick.milliseconds
        timing.initLimit = Int64(configuration.timing.initLimit)
        timing.syncLimit = Int64(configuration.timing.syncLimit)
        timing.silenceLimit = configuration.timing.silenceLimit?.milliseconds
        if let limit = configuration.timing.connectToLeaderTimeout {
            timing.leaderConnectPeriod = limit.milliseconds
        }

        retention = configuration.retention
        fragmentedBytes = { Allocator.fragmentedBytes }

        let sessions = configuration.sessions
        replica.tickMs = Int32(clamping: configuration.timing.tick.milliseconds)
        replica.minSessionTimeoutMs = Int32(clamping: sessions.minimumTimeout.milliseconds)
        replica.maxSessionTimeoutMs = Int32(clamping: sessions.maximumTimeout.milliseconds)
        replica.snapshots.transactions = configuration.log.maxTransactions
        replica.snapshots.bytes = configuration.log.maxBytes
        replica.keyRetentionMs = configuration.gateway.keyRetention.milliseconds
        if let interval = configuration.timing.sweepInterval {
            replica.sweepIntervalMs = interval.milliseconds
            replica.expiresPromptly = false
        }
        replica.observers = members.filter { $0.role == .observer }.map(\.id)
        replica.extraBytes = configuration.clients.extraBytes
        replica.isExtraConfirmed = configuration.clients.isMaxbufferConfirmed
        replica.extendedTypes = configuration.gateway.extendedTypes

        let secure = configuration.http.certificate == nil ? "" : #""tls":true,"#
        let retention =
            replica.keyRetentionMs < KeyRetention.usualMs
            ? #""keyRetentionMs":\#(replica.keyRetentionMs),"# : ""
        announcement = Array(
            """
            {"http":"\(configuration.http.address)",\(secure)\(retention)"version":"\(Aviary.version)"}
            """.utf8)
        waitLimit = configuration.http.waitLimit
        waitsPerAddress = configuration.http.waitLimitPerAddress
        clusterName = configuration.gateway.clusterID
        slowSync = configuration.log.slowSync
        alarmTime = configuration.gateway.cluster.alarmTime
        maxLostTransactions = configuration.maxLostTransactions
    }
}

extension LinkSettings {
    init(_ configuration: Configuration, tls: MemberTLS? = nil) {
        self.init()
        let members = configuration.members.servers
        let me = configuration.me
        let listensEverywhere = configuration.ensemble.listensOnAllAddresses
        func listening(_ address: HostPort) -> PeerAddress {
            let everywhere = address.host.contains(":") ? "::" : "0.0.0.0"
            return PeerAddress(
                host: listensEverywhere ? everywhere : address.host, port: address.port)
        }
        election = me.map { me in
            ElectionTransport.Configuration(
                myID: me.id, listenAddress: listening(me.electionAddress),
                peers: Dictionary(
                    uniqueKeysWithValues: members.map { ($0.id, PeerAddress($0.electionAddress)) }))
        }
        election?.advertisedAddress = me.map { PeerAddress($0.electionAddress) }
        election?.tls = tls
        election?.checksUsers = !configuration.quorumTLS.isInsecure
        election?.trustsHello = configuration.ensemble.allowsChanges
        election?.connectTimeout = configuration.timing.electionConnectTimeout
        election?.helloTimeout = configuration.timing.syncTimeout
        election?.bindAttempts = configuration.ensemble.bindAttempts ?? .max
        answersProbes = configuration.ensemble.isManaged
        quorumListenAddress = me.map { listening($0.quorumAddress) }
        quorumAddresses = Dictionary(
            uniqueKeysWithValues: members.map { ($0.id, PeerAddress($0.quorumAddress)) })
    }
}

extension HTTPServerConfiguration {
    init(_ http: Configuration.HTTP, _ security: SecurityFiles) {
        self.init()
        address = http.address.host
        port = http.address.port
        tls = security.https
        memberTLS = security.members?.anyMember
        // All loops read the tree under one lock, and send their writes to one thread. So more
        // loops than a few would mainly wait for each other.
        loops = http.loops ?? min(4, Node.coreCount, max(2, Node.coreCount / 2))
        connectionLimit = http.maximumConnections
        connectionsPerAddress = http.connectionLimitPerAddress
        bodyMemoryBytes = MemoryPlan.httpBudgets(of: http.memoryBytes).bodies
        answerMemoryBytes = MemoryPlan.httpBudgets(of: http.memoryBytes).answers
        headLimitBytes = http.headBytes
        bodyTimeout = http.slowTime
        bodyBytesPerSecond = http.slowRate
        // With the wait in `Member.stop`, a stop takes less than two seconds.
        drainTime = .milliseconds(400)
        stopGrace = .seconds(1)
    }
}

extension ClientPort.Settings {
    init(_ configuration: Configuration, _ security: SecurityFiles) {
        self.init()
        let (clients, sessions) = (configuration.clients, configuration.sessions)
        plain = clients.port.map { HostPort(host: clients.host ?? "0.0.0.0", port: $0) }
        secure = clients.securePort.map { HostPort(host: clients.secureHost, port: $0) }
        tls = security.clients
        unifiesPorts = clients.unifiesPorts
        isInsecure = clients.isInsecure
        words = Set(clients.words + ["srvr"] + (clients.allowsReadOnly ? ["isro"] : []))
        version = Aviary.version
        let memory = ProcessMemory().plan
        isMemoryFragmented = { Allocator.fragmentedBytes > memory.fragmentedBytes }

        options = clients.options
        options.memoryBytes = clients.memoryBytes
        let bounds = [sessions.minimumTimeout, sessions.maximumTimeout].map {
            Int32(clamping: $0.milliseconds)
        }
        options.sessionTimeoutMs = bounds[0]...bounds[1]
        if clients.allowsReadOnly {
            options.readOnlyAfterMs = max(2_000, configuration.timing.tick.milliseconds)
        }
        options.superDigest = configuration.gateway.access.superDigest
        // These clients must not take the descriptors that HTTP and the disk need.
        let reserved = HTTPServer.descriptors(for: configuration.http.maximumConnections)
        let wanted = clients.maxConnections ?? 100_000
        let available = raiseDescriptorLimit(to: reserved + wanted) - reserved
        options.maxConnections = min(wanted, max(256, available))
    }
}

extension GatewayOptions {
    /// Adds what the files of `security` say.
    mutating func apply(_ security: SecurityFiles, adminToken: String?) {
        access.adminToken = adminToken.map { Principal.Proof(token: $0.utf8) }
        access.principals = security.principals
        hasTLS = security.https != nil
        hosts += security.https?.context.certificate?.hosts ?? []
        cluster.tls = security.members
        management = security.managed?.management
        certificateExpiries = { security.expiries }
    }

    init(_ configuration: Configuration) {
        self = configuration.gateway
        audit.directory = audit.directory ?? configuration.dataDirectory + "/audit"
        let http = configuration.http
        // A client may have connected again before its last request is over.
        budget.requests = 2 * http.maximumConnections
        budget.perAddress = 2 * min(http.maximumConnections, http.connectionLimitPerAddress)
        budget.bytes = MemoryPlan.httpBudgets(of: http.memoryBytes).requests
        unreadEventBytes = MemoryPlan.httpBudgets(of: http.memoryBytes).events
        renderingBytes = MemoryPlan.httpBudgets(of: http.memoryBytes).renderings
        hosts += http.web.hosts
        access.anonymous = http.anonymous ?? Role.none
        access.trustsLocalClients = configuration.isPrivate
        hosts += [http.address.host, machineName()] + configuration.members.servers.map(\.host)
        if !http.address.isLoopback { hosts += ownAddresses() }
        sessionTimeout =
            configuration.sessions.minimumTimeout...configuration.sessions.maximumTimeout
        cluster.quorumTimeout = configuration.timing.syncTimeout
        allowsRemoteMembers = configuration.quorumTLS.isOn || configuration.quorumTLS.isInsecure
        cluster.dataDirectory = configuration.dataDirectory
        extraBytes = configuration.clients.extraBytes
        expectsBackups = configuration.expectsBackups
        tick = configuration.timing.tick
        clientPort = configuration.clients.port
        plainPortProblem = configuration.clients.plainPortProblem
        logDirectory = configuration.dataLogDirectory
        version = Aviary.version
        libraryVersions = [
            ("libmicrohttpd", HTTPServer.libraryVersion),
            ("libdeflate", String(cString: CDeflateVersion())),
            ("jemalloc", Allocator.version),
            ("gnutls", gnutlsVersion),
            ("nettle", nettleVersion),
        ]
    }
}

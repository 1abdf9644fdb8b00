import Basics
import Logging
import Node
import Pipeline
import Storage
import Text

extension ConfigurationKey {
    /// Every key with a fixed name, in the order of `--help`. The keys `server.N`, `group.G` and
    /// `weight.N` are not in this list.
    package static let all = groups.flatMap(\.keys)

    static let groups: [(title: String, keys: [ConfigurationKey])] = [
        ("This node", identity), ("Times", timing), ("Storage", storage), ("HTTP", http),
        ("Security", security), ("Logging", output), ("History and recovery", history),
        ("Backups", backup), ("ZooKeeper's clients", clientPort),
        ("Other keys of ZooKeeper", unsupported),
    ]

    private static let output: [ConfigurationKey] = [
        .init(
            "log.format", ValueFormat(allowed: "auto, text or json") { .init(anyCase: $0) },
            \.output.format, default: "auto",
            "text or json; auto: text on a terminal, and otherwise json"),
        .init(
            "log.level",
            ValueFormat(allowed: "debug, info, warning or error") {
                $0.lowercased() == "warn" ? .warning : .init(anyCase: $0)
            },
            \.output.level, default: "info",
            "debug, info, warning or error; debug prints every request"),
        .init(
            "log.slowRequest", .duration, \.output.slowRequest, default: "1s",
            "a request that takes this long is printed, with its slowest stage"),
    ]

    private static let identity: [ConfigurationKey] = [
        .init(
            "dataDir", .path, \.dataDirectory, default: "./aviary-data",
            "folder of snapshots, epochs and myid"),
        .init(
            "dataLogDir", .path, \.dataLogDirectory, default: "dataDir",
            "folder of the transaction log"),
        .init(
            "myid", .id, \.myID, default: "the file dataDir/myid",
            "id of this server among the server lines"),
        .init(
            "cluster.id", .name, \.gateway.clusterID,
            "name of the ensemble; other ensembles and their data are refused"),
        .init(
            "cluster.managed", .flag, \.ensemble.isManaged, default: "false",
            "set by aviary init, join and restore: the node keeps its members and certificates in dataDir"
        ),
        .init(
            "cluster.declared",
            .list(of: "addresses of the form host[:quorumPort:electionPort]") {
                MemberAddress(argument: $0) != nil
            },
            \.ensemble.declared, default: "",
            "addresses of managed members that set themselves up, as in the Helm chart; myid counts from 1 in this list"
        ),
        .init(
            "cluster.ca", .path, \.ensemble.authorityFolder,
            "folder with ca.pem and ca.key, for a declared member that has no CA yet"),
        .init("peerType", .role, \.peerType, "participant or observer, as the server line says"),
        .init(
            "reconfigEnabled", .flag, \.ensemble.allowsChanges, default: "false",
            "whether the members can change at run time; must be the same on all members"),
        .init(
            "standaloneEnabled", .flag, \.ensemble.mayStandAlone, default: "true",
            "whether a node with a single server line calls itself standalone, and needs no myid"),
        .init(
            "dynamicConfigFile", .path, \.ensemble.membersFile,
            "file with the server lines, as ZooKeeper writes it; it is only read"),
        .init(
            "quorumListenOnAllIPs", .flag, \.ensemble.listensOnAllAddresses, default: "false",
            "listen for other servers on every address"),
        .init(
            "electionPortBindRetry", .orNone(.number(atLeast: 0)), \.ensemble.bindAttempts,
            default: "3", "attempts to bind the election port; 0: for ever"),
    ]

    private static let timing: [ConfigurationKey] = [
        .init(
            "tickTime", .milliseconds(atLeast: 1), \.timing.tick, default: "2000",
            "milliseconds of one tick, the unit of timeouts"),
        .init(
            "initLimit", .ticks, \.timing.initLimit, default: "10",
            "ticks that connecting to a leader may take, and synchronization too"),
        .init(
            "syncLimit", .ticks, \.timing.syncLimit, default: "5",
            "ticks without a message after which a server counts as disconnected"),
        .init(
            "cluster.silenceLimit", .silence, \.timing.silenceLimit, default: "500ms",
            "time without a heartbeat after which an Aviary leader is replaced; off: syncLimit"),
        .init(
            "cluster.preferredLeader", .flag, \.ensemble.isPreferredLeader, default: "false",
            "a leader without this setting hands over to this voter; several members may have it"),
        .init(
            "connectToLearnerMasterLimit", .orNone(.number(0...1_000_000)),
            \.timing.connectToLeaderLimit, default: "0",
            "ticks during which a server tries to connect to its leader; 0: 2 s"),
        .init(
            "cnxTimeout", .milliseconds(atLeast: 1), \.timing.electionConnectTimeout,
            default: "5000", "milliseconds to connect to an election port"),
        .init(
            "cluster.alarmTime", .duration, \.gateway.cluster.alarmTime, default: "60s",
            "how long an alarm stays after a slow sync or a jump of the clock"),
        .init(
            "minSessionTimeout", .milliseconds(atLeast: 1), \.sessions.minimumTimeout,
            default: "2 ticks", "shortest timeout of a session, milliseconds"),
        .init(
            "maxSessionTimeout", .milliseconds(atLeast: 1), \.sessions.maximumTimeout,
            default: "20 ticks", "default timeout of a session, milliseconds"),
        .init(
            "znode.container.checkIntervalMs", .milliseconds(atLeast: 1), \.timing.sweepInterval,
            default: "60000",
            "milliseconds between searches for empty containers; if set, TTLs wait for them too"),
    ]

    private static let storage: [ConfigurationKey] = [
        .init(
            "snapCount", .number(2...Int(Int32.max)), \.log.maxTransactions,
            default: "100000, or half the znodes if that is more",
            "transactions between snapshots, at most"),
        .init(
            "snapSizeLimitInKb", .orNone(.kibibytes), \.log.maxBytes, default: "4194304",
            "KiB of log between snapshots, at most; 0: only memory and disk set a limit"),
        .init(
            "preAllocSize", .kibibytes, \.log.preallocationBytes, default: "65536",
            "KiB by which a log file grows"),
        .init(
            "fsync.warningthresholdms", .milliseconds(atLeast: 0), \.log.slowSync, default: "1000",
            "a sync of the log that takes more milliseconds is logged as a warning"),
        .init(
            "disk.reserve", .bytes, \.log.reserveBytes, default: "16MiB",
            "space reserved for deletes on a full disk; 0: none"),
        .init(
            "autopurge.purgeInterval", .hoursOrNone, \.retention.interval,
            default: "after every snapshot",
            "hours between purges of old snapshots and logs; 0: never"),
        .init(
            "autopurge.snapRetainCount", .number(atLeast: 3), \.retention.snapshots, default: "3",
            "snapshots that a purge leaves; fewer if the disk lacks room, also for backups"),
        .init(
            "snapshot.trust.empty", .flag, \.log.mayLackSnapshot, default: "false",
            "start from logs without a snapshot, as ZooKeeper 3.4 leaves them"),
        .init(
            "extendedTypesEnabled", .flag, \.gateway.extendedTypes, default: "true",
            "znodes with a time to live"),
        .init(
            "DigestAuthenticationProvider.superDigest", .superDigest, \.gateway.access.superDigest,
            secret: true,
            "user:base64(sha1(user:password)) of the super user"),
    ]

    private static let http: [ConfigurationKey] = [
        .init(
            "http.address", .host, \.http.address.host, default: "127.0.0.1",
            "address of the HTTP port; the other members must reach it"),
        .init(
            "http.port", .listeningPort, \.http.address.port, default: "7181",
            "HTTP port; 0: any free one"),
        .init(
            "http.request.timeout", .duration, \.gateway.requestTimeout, default: "10s",
            "deadline of a request that is not a long poll"),
        .init(
            "http.wait.max", .duration, \.gateway.maximumWait, default: "60s",
            "longest time that a long poll may wait"),
        .init(
            "http.waits.max", .number(1...100_000_000), \.http.maximumWaits,
            default: "four fifths of http.connections.max",
            "long polls that may wait at the same time"),
        .init(
            "http.session.max", .duration, \.gateway.maxSessionTimeout,
            default: "1h, or maxSessionTimeout if that is set",
            "longest timeout of a session that a client can ask for"),
        .init(
            "http.import.max", .bytes, \.gateway.maximumImportBytes, default: "4GiB",
            "largest body of PUT /v1/tree"),
        .init(
            "http.connections.max", .number(1...100_000_000), \.http.maximumConnections,
            default: Configuration.defaultConnectionsText,
            "connections that may be open at the same time"),
        .init(
            "http.loops", .orNone(.number(0...16)), \.http.loops, default: "0",
            "threads that serve HTTP; 0: half the cores, from two to four; one on a single core"),
    ]

    private static let history: [ConfigurationKey] = [
        .init(
            "history.retention.time", .duration, \.retention.statedHistoryTime, default: "7d",
            "how long old logs and snapshots are kept; only if it is set, it also ends the history"),
        .init(
            "history.retention.bytes", .bytes, \.retention.historyBytes, default: "4GiB",
            "how much history is kept; less if the disk lacks room, also for backups"),
        .init(
            "idempotency.retention", .duration, \.gateway.keyRetention, default: "10m",
            "how long an idempotency key is kept, at least; for more writes, use 60s"
        ),
        .init(
            "recovery.maxLostTransactions", .number(atLeast: 0), \.maxLostTransactions,
            default: "0; 100 after a ZooKeeper leader",
            "committed transactions that a repair may discard without approval"),
        .init(
            "recovery.scrub", .duration, \.gateway.cluster.scrubInterval, default: "10m",
            "time between two checks of the whole state in memory"),
    ]

    private static let backup: [ConfigurationKey] = [
        .init(
            "backup.directory", .path, \.backup.directory,
            "existing folder for this node's scheduled backups; none without it"),
        .init(
            "backup.interval", .interval, \.backup.interval, default: "1h",
            "time between scheduled backups"),
        .init(
            "backup.keep", .number(atLeast: 1), \.backup.keep, default: "24",
            "scheduled backups that are kept; if unset, fewer when the disk of the data lacks room"),
        .init(
            "backup.expected", .flag, \.backup.isExpected, default: "true",
            "warn if no member makes scheduled backups, unless all addresses are on loopback"),
    ]
}

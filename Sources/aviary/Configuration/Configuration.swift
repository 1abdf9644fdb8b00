import Jute

/// The configuration of one member. All values have been checked, and missing values are replaced
/// by their defaults.
///
/// `Configuration()` is a single node on loopback with its data in `./aviary-data`.
/// `ConfigurationKey` has the names of the keys.
struct Configuration: Equatable, Sendable {
    /// This member's id: the value of the key `myid` or of the file `dataDir/myid`. 1 for a single
    /// node that has neither of them.
    var myID: PeerID = 1
    /// The folder with the snapshots, the epochs and `myid` (`dataDir`).
    var dataDirectory = "aviary-data"
    /// The folder with the transaction log (`dataLogDir`). The default is the data directory.
    var dataLogDirectory = "aviary-data"
    /// The name of the ensemble (`cluster.id`). A node does not start if its data belong to an
    /// ensemble with another name.
    var clusterID: String?
    /// How long an alarm stays visible after a slow sync or a jump of the clock
    /// (`cluster.alarmTime`).
    var alarmTime = Duration.seconds(60)

    var timing = Timing()
    var sessions = Sessions()
    var ensemble = Ensemble()
    var http = HTTP()
    var snapshots = Snapshots()
    var log = Log()
    var history = History()
    var recovery = Recovery()
    var backup = Backup()

    /// Whether znodes can have a TTL (`extendedTypesEnabled`). The default is true, unlike in
    /// ZooKeeper.
    var extendedTypesEnabled = true
    /// `user:base64(sha1("user:password"))` of ZooKeeper's super user
    /// (`DigestAuthenticationProvider.superDigest`).
    var superDigest: String?
    /// The value of `peerType`. It must be the same as the role in this member's server line.
    var peerType: Member.Role?
    /// The value of `clientPort`. It must differ from the other ports of this member.
    var clientPort: Int?

    /// This member's entry in the ensemble; nil for a single node.
    var me: Member? { ensemble[myID] }
}

extension Configuration {
    /// Timeouts between servers. They should be the same on every member.
    struct Timing: Equatable, Sendable {
        /// The unit of every timeout between servers (`tickTime`).
        var tick = Duration.milliseconds(2000)
        /// The time limit of discovery, in ticks (`initLimit`). Synchronization has the same limit.
        var initLimit = 10
        /// After this number of ticks without a message, a peer counts as disconnected
        /// (`syncLimit`).
        var syncLimit = 5
        /// For how many ticks a learner tries to connect to its leader
        /// (`connectToLearnerMasterLimit`). Nil means the default of the protocol.
        var connectToLeaderLimit: Int?
        /// The timeout of one attempt to connect to an election port (`cnxTimeout`).
        var electionConnectTimeout = Duration.seconds(5)

        var syncTimeout: Duration { tick * syncLimit }
        var connectToLeaderTimeout: Duration? { connectToLeaderLimit.map { tick * $0 } }
    }

    /// The bounds of a session's timeout. A client that asks for a longer or shorter timeout gets
    /// the nearest bound.
    struct Sessions: Equatable, Sendable {
        /// The shortest timeout that a session can have (`minSessionTimeout`). The default is 2
        /// ticks.
        var minimumTimeout = Duration.milliseconds(4000)
        /// The longest timeout that a session can have (`maxSessionTimeout`). The default is 20
        /// ticks.
        var maximumTimeout = Duration.milliseconds(40_000)
    }

    /// The HTTP port of this member: the keys that begin with `http.`.
    struct HTTP: Equatable, Sendable {
        /// The address to listen on; port 0 means any free port.
        var address = HostPort(host: "127.0.0.1", port: 7181)
        /// The bearer token of administrators.
        var token: String?
        /// Whether other machines are allowed to connect although there is no token
        /// (`http.insecure`).
        var isInsecure = false
        /// The host names by which clients may address this node, in lower case. Loopback names are
        /// always allowed.
        var hosts: [String] = []
        /// The origins of web pages that may use this node: `scheme://host[:port]` in lower case.
        var corsOrigins: [String] = []
        /// The time limit of every request that is not a long poll (a request that waits for a
        /// change).
        var requestTimeout = Duration.seconds(10)
        /// The longest time that a long poll may wait. If a request asks for more time, it waits
        /// only this long.
        var maximumWait = Duration.seconds(60)
        /// How many long polls may wait at the same time.
        var maximumWaits = 8000
        /// How many connections may be open at the same time.
        var maximumConnections = 10_000
        /// The longest body of an import (`http.import.max`).
        var maximumImportBytes = 4 << 30
    }

    /// When snapshots are taken, and when old ones are deleted.
    struct Snapshots: Equatable, Sendable {
        /// The largest number of transactions between two snapshots (`snapCount`). If nil, it
        /// depends on the number of znodes.
        var transactions: Int?
        /// The largest number of bytes in the log between two snapshots (`snapSizeLimitInKb`). Nil
        /// means no limit.
        var logBytes: Int? = 4_194_304 * 1024
        /// The shortest time between two purges (`autopurge.purgeInterval`, in hours). A purge
        /// deletes old snapshots and logs, after a new snapshot. Nil means that nothing is deleted.
        var purgeInterval: Duration? = .zero
        /// How many snapshots a purge keeps (`autopurge.snapRetainCount`). It also keeps the logs
        /// that are newer than the oldest of these snapshots.
        var retained = 3
    }

    /// The transaction log.
    struct Log: Equatable, Sendable {
        /// How much space is allocated each time that a log file needs more (`preAllocSize`, in
        /// KiB). If 0, no space is allocated in advance.
        var preallocationBytes = 65_536 * 1024
        /// The space that is reserved on each disk, for use when the disk is full (`disk.reserve`).
        var reserveBytes = 16 << 20
        /// If an `fdatasync` takes longer than this, the node prints a warning
        /// (`fsync.warningthresholdms`).
        var slowSync = Duration.seconds(1)
    }

    /// How much history is kept. Old history is deleted if it is older than the time limit, or if
    /// the whole history is larger than the size limit.
    struct History: Equatable, Sendable {
        var retentionTime = Duration.seconds(7 * 86_400)
        var retentionBytes = 4 << 30
    }

    /// Scheduled backups: copies of snapshots in another folder.
    struct Backup: Equatable, Sendable {
        /// The folder for the copies (`backup.directory`). Nil means no backups.
        var directory: String?
        /// The time between two backups (`backup.interval`).
        var interval = Duration.seconds(3_600)
        /// How many backups are kept (`backup.keep`).
        var keep = 24
    }

    /// How a node checks its data, and when it may replace them without an administrator.
    struct Recovery: Equatable, Sendable {
        /// How many committed transactions a repair may discard without an administrator's
        /// approval.
        var maximumLostTransactions = 100
        /// The time between two checks of the digest of the whole tree.
        var scrubInterval = Duration.seconds(600)
    }
}

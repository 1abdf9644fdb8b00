package import Access
package import Basics
package import Jute
package import Logging
package import Pipeline
package import Storage
package import TLS
package import Zab

/// The configuration of one member. All values have been checked, and missing values are replaced
/// by their defaults.
///
/// `Configuration()` is a single node on loopback with its data in `./aviary-data`.
/// `ConfigurationKey` has the names of the keys.
package struct Configuration: Sendable {
    /// This member's id: the value of the key `myid` or of the file `dataDir/myid`. 1 for a single
    /// node that has neither of them.
    package var myID: PeerID = 1
    /// The folder with the snapshots, the epochs and `myid` (`dataDir`).
    package var dataDirectory = "aviary-data"
    /// The folder with the transaction log (`dataLogDir`). The default is the data directory.
    package var dataLogDirectory = "aviary-data"

    package var timing = Timing()
    package var sessions = Sessions()
    package var members = Membership()
    /// If the members are static: the version in the name of their `dynamicConfigFile`.
    package var fileVersion = Zxid.zero
    /// For a node without lines `server.N`: where it has listened so far. Another machine may have
    /// its number now, so this does not come from the saved members.
    package var savedLine: Server?
    package var ensemble = Ensemble()
    package var http = HTTP()
    package var quorumTLS = QuorumTLS()
    package var clients = Clients()
    /// The gateway's options that have their own keys. `GatewayOptions.init(_:)` computes the other
    /// options from the rest of the configuration.
    package var gateway = GatewayOptions()
    package var log = Log()
    /// `recovery.maxLostTransactions`.
    package var maxLostTransactions: Int?
    package var retention = RetentionPolicy()
    package var backup = Backup()
    package var output = Output()
    /// The value of each key that was set, as it was written.
    package var texts: [String: String] = [:]
    /// Whether there are no lines `server.N`, and `members` come from `aviary.members`.
    var usesSavedMembers: Bool = false
    /// Whether `aviary.members` has another address for a member than its line.
    var hasIgnoredLines: Bool = false

    /// The value of `peerType`. If it differs from this member's server line, the line counts.
    var peerType: Server.Role?

    /// This member's entry in the ensemble; nil for a single node.
    package var me: Server? { savedLine ?? members[myID] }
}

extension Configuration {
    /// How this member takes part in the ensemble.
    package struct Ensemble: Sendable {
        /// Whether the members can change at run time (`reconfigEnabled`).
        package var allowsChanges = false
        /// Whether the node keeps its members and certificates itself (`cluster.managed`).
        package var isManaged: Bool = false
        /// `cluster.preferredLeader`.
        package var isPreferredLeader: Bool = false
        /// The addresses of the members that set themselves up (`cluster.declared`).
        package var declared: [String] = []
        /// The folder with their CA (`cluster.ca`).
        package var authorityFolder: String?
        /// `standaloneEnabled`.
        package var mayStandAlone = true
        /// A file with the lines `server.N` (`dynamicConfigFile`).
        package var membersFile: String?
        /// Whether to listen on every address of the machine, not only on the address in the server
        /// line (`quorumListenOnAllIPs`).
        package var listensOnAllAddresses = false
        /// How many times to try to bind the election port (`electionPortBindRetry`). There is one
        /// attempt each second. Nil means that there is no limit.
        package var bindAttempts: Int? = 3
    }

    /// Timeouts between servers. They should be the same on every member.
    package struct Timing: Sendable {
        /// The unit of every timeout between servers (`tickTime`).
        package var tick = Duration.milliseconds(2000)
        /// The time limit of discovery, in ticks (`initLimit`). Synchronization has the same limit.
        package var initLimit = 10
        /// After this number of ticks without a message, a peer counts as disconnected
        /// (`syncLimit`).
        package var syncLimit = 5
        /// After this time without a heartbeat, a leader is replaced (`cluster.silenceLimit`). Nil
        /// means that only `syncLimit` applies.
        package var silenceLimit: Duration? = .milliseconds(500)
        /// For how many ticks a learner tries to connect to its leader
        /// (`connectToLearnerMasterLimit`). Nil means the default of the protocol.
        var connectToLeaderLimit: Int?
        /// The timeout of one attempt to connect to an election port (`cnxTimeout`).
        package var electionConnectTimeout = Duration.seconds(5)
        /// `znode.container.checkIntervalMs`.
        package var sweepInterval: Duration?

        package var syncTimeout: Duration { tick * syncLimit }
        package var connectToLeaderTimeout: Duration? { connectToLeaderLimit.map { tick * $0 } }
    }

    /// The messages of the node: the keys that begin with `log.`.
    package struct Output: Sendable {
        package var format = LogLineFormat.auto
        package var level = Logger.Level.info
        package var slowRequest = Duration.seconds(1)
    }

    /// The bounds of a session's timeout. A client that asks for a longer or shorter timeout gets
    /// the nearest bound.
    package struct Sessions: Sendable {
        /// The shortest timeout that a session can have (`minSessionTimeout`). The default is 2
        /// ticks.
        package var minimumTimeout = Duration.milliseconds(4000)
        /// The longest timeout that a session can have (`maxSessionTimeout`). The default is 20
        /// ticks.
        package var maximumTimeout = Duration.milliseconds(40_000)
    }

    /// The HTTP port of this member: the keys that begin with `http.`.
    package struct HTTP: Sendable {
        /// The address to listen on; port 0 means any free port.
        package var address = HostPort(host: "127.0.0.1", port: 7181)
        /// The bearer token of administrators.
        package var token: String?
        /// The file with the roles of other tokens and of certificates.
        package var tokensFile: String?
        /// The role of clients without credentials; nil for the default.
        package var anonymous: Role?
        /// The paths of the files for HTTPS.
        package var certificate: String?
        package var key: String?
        /// The password of the key, or a file whose first line replaces it.
        package var password: String?
        package var passwordPath: String?
        package var clientAuthorities: String?
        package var web: WebCertificate = WebCertificate()
        /// Nil for the default.
        package var clientAuth: ClientAuth?
        /// Whether other machines are allowed to connect without TLS (`http.insecure`).
        package var isInsecure = false
        /// How many long polls may wait at the same time; nil for the default.
        var maximumWaits: Int?
        /// How many connections may be open at the same time.
        package var maximumConnections = Configuration.defaultConnections
        /// How many threads serve HTTP. Nil means that the number of cores decides.
        package var loops: Int?
        /// The same two limits for each address of a client; nil for the defaults.
        var waitsPerAddress: Int?
        var connectionsPerAddress: Int?
        /// The memory for the bodies and the answers of all clients.
        package var memoryBytes = Configuration.defaultClientBytes
        /// A body or an answer that takes longer than `slowTime` must move `slowRate` bytes in a
        /// second.
        package var slowTime = Duration.seconds(30)
        package var slowRate = 1_024
        /// `http.head.max`.
        package var headBytes = 16 << 10

        package var connectionLimitPerAddress: Int {
            connectionsPerAddress ?? (address.isLoopback ? .max : usualConnectionsPerAddress)
        }

        // The waits leave a fifth of the connections to other requests.
        package var waitLimit: Int { maximumWaits ?? max(1, maximumConnections * 4 / 5) }
        package var waitLimitPerAddress: Int {
            waitsPerAddress
                ?? (address.isLoopback ? .max : max(1, usualConnectionsPerAddress * 4 / 5))
        }

        private var usualConnectionsPerAddress: Int { min(1_000, (maximumConnections + 1) / 2) }

        package var clientCheck: PeerCheck {
            (clientAuth ?? (clientAuthorities == nil ? .none : .want)).check
        }
    }

    /// Whether clients must have a certificate.
    package enum ClientAuth: String, CaseIterable, Sendable {
        case none, want, need

        package var check: PeerCheck { self == .none ? .none : .client(isRequired: self == .need) }
    }

    /// TLS between the members.
    package struct QuorumTLS: Sendable {
        /// `sslQuorum`.
        package var isOn = false
        /// Whether members with and without TLS are accepted (`portUnification`).
        package var acceptsBoth = false
        /// Whether other machines are allowed to connect without TLS (`quorum.insecure`).
        package var isInsecure = false
        package var keyStore = Store()
        package var trustStore = Store()
        package var checksHosts = true
        package var versions = TLSVersions()

        package var isUsed: Bool { isOn || acceptsBoth }
    }

    /// ZooKeeper's keys `protocol` and `enabledProtocols`.
    package struct TLSVersions: Sendable {
        var newest = TLSContext.Version.thirteen
        var enabled = TLSContext.Version.allCases

        package var usable: Set<TLSContext.Version> {
            Set(enabled.filter { $0 == .twelve || newest == .thirteen })
        }
    }

    /// A key store or a trust store of ZooKeeper.
    package struct Store: Sendable {
        package var path: String?
        package var password: String?
        /// A file whose first line replaces `password`.
        package var passwordPath: String?

        package init() {}
    }

    /// The transaction log.
    package struct Log: Sendable {
        /// How much space is allocated each time that a log file needs more (`preAllocSize`, in
        /// KiB). If 0, no space is allocated in advance.
        package var preallocationBytes = 65_536 * 1024
        /// The space that is reserved on each disk, for use when the disk is full (`disk.reserve`).
        package var reserveBytes = 16 << 20
        /// If an `fdatasync` takes longer than this, the node prints a warning
        /// (`fsync.warningthresholdms`).
        package var slowSync = Duration.seconds(1)
        /// The largest number of transactions between two snapshots (`snapCount`). If nil, it
        /// depends on the number of znodes.
        package var maxTransactions: Int?
        /// The largest number of bytes between two snapshots (`snapSizeLimitInKb`). Nil means no
        /// limit.
        package var maxBytes: Int? = 4_194_304 * 1024
        /// `snapshot.trust.empty`.
        package var mayLackSnapshot = false
    }

    /// Scheduled backups: copies of snapshots in another folder.
    package struct Backup: Sendable {
        /// The folder for the copies (`backup.directory`). Nil means no backups.
        package var directory: String?
        /// The time between two backups (`backup.interval`).
        package var interval = Duration.seconds(3_600)
        /// How many backups are kept (`backup.keep`).
        package var keep = 24
        /// `backup.expected`.
        var isExpected: Bool = true
    }
}

import Basics
import Node
import NodeCore
import Pipeline
import Storage
import Testing
import Zab

@testable import Settings

@Suite struct `A configuration is put together` {
    @Test func `from nothing: one node on loopback with its data beside it`() throws {
        let (configuration, warnings) = try Configuration.load()
        #expect("\(configuration)" == "\(Configuration())")
        #expect(configuration.myID == 1)
        #expect(configuration.me == nil)
        #expect(configuration.http.address.description == "127.0.0.1:7181")
        #expect(configuration.dataDirectory == "aviary-data")
        #expect(configuration.members.text.isEmpty)
        #expect(warnings.isEmpty)
    }

    @Test func `with the defaults of the original`() throws {
        let configuration = try load().configuration
        #expect(configuration.timing.tick == .milliseconds(2000))
        #expect(configuration.timing.initLimit == 10)
        #expect(configuration.timing.connectToLeaderTimeout == nil)
        #expect(configuration.timing.syncTimeout == .seconds(10))
        #expect(configuration.sessions.minimumTimeout == .seconds(4))
        #expect(configuration.sessions.maximumTimeout == .seconds(40))
        #expect(configuration.log.maxTransactions == nil)
        #expect(configuration.log.maxBytes == 4 << 30)
        #expect(configuration.log.preallocationBytes == 64 << 20)
    }

    @Test func `with our own defaults`() throws {
        let configuration = try load().configuration
        #expect(configuration.gateway.requestTimeout == .seconds(10))
        #expect(configuration.gateway.maximumWait == .seconds(60))
        #expect(configuration.retention.historyTime == .seconds(7 * 24 * 3600))
        #expect(configuration.retention.historyBytes == 4 << 30)
        #expect(configuration.retention.interval == .zero)
        #expect(configuration.maxLostTransactions == nil)
        #expect(configuration.gateway.extendedTypes)
    }

    @Test(arguments: [(64, 32), (1_024, 128), (65_536, 512)])
    func `with less memory for clients in a small container`(memory: Int, forClients: Int) {
        #expect(MemoryPlan(totalBytes: memory << 20).portBytes == forClients << 20)
    }

    @Test(arguments: [(64, 500), (2_048, 4_096), (65_536, 10_000)])
    func `with fewer connections in a small container`(memory: Int, connections: Int) {
        #expect(MemoryPlan(totalBytes: memory << 20).connections == connections)
    }

    @Test(arguments: [(10_000, [8_000, 1_000, 800]), (500, [400, 250, 200]), (1, [1, 1, 1])])
    func `the other limits follow the limit of connections`(connections: Int, limits: [Int]) {
        var http = Configuration.HTTP()
        http.address.host = "0.0.0.0"
        http.maximumConnections = connections
        #expect(
            [http.waitLimit, http.connectionLimitPerAddress, http.waitLimitPerAddress] == limits)
    }

    @Test func `flags over environment over file`() throws {
        let environment = ["AVIARY_HTTP_PORT": "2", "AVIARY_TICK_TIME": "200"]
        let configuration = try load(
            "http.port=1", "tickTime=100", "initLimit=7", environment: environment,
            arguments: ["--http-port", "3"]
        ).configuration
        #expect(configuration.http.address.port == 3)
        #expect(configuration.timing.tick == .milliseconds(200))
        #expect(configuration.timing.initLimit == 7)
    }

    @Test(arguments: [
        "server.2=b.localhost:1:2", "server.2 = b.localhost:1:2", "server.2 b.localhost:1:2",
        "server.2:b.localhost:1:2",
    ])
    func `server lines of a file are replaced one by one`(line: String) throws {
        let configuration = try load(
            "server.1=a.localhost:1:2", line, "myid=1",
            environment: ["AVIARY_SERVER_2": "c.localhost:3:4"],
            arguments: ["--server-3=d.localhost:5:6"]
        ).configuration
        #expect(
            configuration.members.servers.map(\.host) == ["a", "c", "d"].map { $0 + ".localhost" })
    }

    @Test func `flags take their value after a blank or an equals sign, or mean true`() throws {
        let arguments = [
            "--http-insecure", "--http-address=0.0.0.0", "--tick-time", "9",
            "--extended-types-enabled", "false",
        ]
        let configuration = try load(arguments: arguments).configuration
        #expect(configuration.http.isInsecure)
        #expect(configuration.http.address.host == "0.0.0.0")
        #expect(configuration.timing.tick == .milliseconds(9))
        #expect(!configuration.gateway.extendedTypes)
    }

    @Test func `flags and variables of two keys are never the same`() {
        let keys = ConfigurationKey.all
        #expect(Set(keys.map(\.name)).count == keys.count)
        #expect(Set(keys.map(\.flag)).count == keys.count)
        #expect(Set(keys.map(\.environmentVariable)).count == keys.count)
    }

    @Test(arguments: [
        ("tickTime", "--tick-time", "AVIARY_TICK_TIME"),
        ("http.port", "--http-port", "AVIARY_HTTP_PORT"),
        ("http.tls.clientCA", "--http-tls-client-ca", "AVIARY_HTTP_TLS_CLIENT_CA"),
        (
            "4lw.commands.whitelist", "--4lw-commands-whitelist",
            "AVIARY_4LW_COMMANDS_WHITELIST"
        ),
        (
            "quorumListenOnAllIPs", "--quorum-listen-on-all-ips",
            "AVIARY_QUORUM_LISTEN_ON_ALL_IPS"
        ),
        (
            "autopurge.snapRetainCount", "--autopurge-snap-retain-count",
            "AVIARY_AUTOPURGE_SNAP_RETAIN_COUNT"
        ),
    ])
    func `every key is a flag and a variable`(name: String, flag: String, variable: String) throws {
        let key = try #require(ConfigurationKey.all.first { $0.name == name })
        #expect(key.flag == flag)
        #expect(key.environmentVariable == variable)
        #expect(Configuration.help.contains(flag))
    }

    @Test func `every default that help names is the default`() throws {
        for key in ConfigurationKey.all {
            guard let text = key.defaultText, !text.isEmpty else { continue }
            var configuration = Configuration()
            do throws(BadValue) {
                try key.apply(text, &configuration)
            } catch {
                continue  // a default in words, such as "2 ticks"
            }
            // These defaults are paths that depend on other keys.
            if ["dataDir", "dataLogDir", "http.tls.key", "http.web.key", "audit.directory"]
                .contains(key.name)
            {
                continue
            }
            // For these keys, it matters whether they are set at all.
            let interval = configuration.timing.sweepInterval.take()
            #expect(interval == nil || interval == .seconds(60))
            let retention = configuration.retention.statedHistoryTime.take()
            #expect(retention == nil || retention == .seconds(7 * 86_400))
            #expect("\(configuration)" == "\(Configuration())", "\(key.name)")
        }
    }

    @Test func `unknown keys of the original are told, and change nothing`() throws {
        let (configuration, warnings) = try load(
            "admin.enableServer=false", "metricsProvider.className=x", "tickTime=5",
            environment: ["AVIARY_COLOR": "7", "HOME": "/"])
        #expect(configuration.timing.tick == .milliseconds(5))
        #expect(warnings.count == 3)
        #expect(warnings[0].hasSuffix("n1.cfg:1: admin.enableServer is not used by Aviary"))
        #expect(warnings[1].hasSuffix("n1.cfg:2: metricsProvider.className is not used by Aviary"))
        #expect(warnings[2] == "environment variable AVIARY_COLOR is not used by Aviary")
    }

    @Test(arguments: ["Server.1", "server1", "servers.12", "sever.1", "server_1"])
    func `a misspelt server line is an error`(key: String) {
        let error = #expect(throws: (any Error).self) { try load("\(key)=a:2888:3888") }
        #expect(error.map { "\($0)" }?.contains("did you mean server.1") == true)
    }

    @Test func `a misspelt key or variable is an error`() {
        #expect(throws: (any Error).self) { try load("datadir=/x") }
        #expect(throws: (any Error).self) { try load(environment: ["AVIARY_DATADIR": "/x"]) }
        #expect(throws: (any Error).self) { try load(environment: ["AVIARY_SERVER1": "a:1:2"]) }
    }

    @Test(arguments: ["ENDPOINTS", "TOKEN", "USER", "CACERT", "CERT", "KEY", "VALUES"])
    func `a variable for clients causes no warning`(name: String) throws {
        let warnings = try load(environment: ["AVIARY_\(name)": "exact"]).warnings
        #expect(warnings == (try load().warnings))
    }

    @Test func `variables that Kubernetes sets for a service are ignored`() throws {
        let service = [
            "AVIARY_HTTP_SERVICE_HOST": "10.0.0.1", "AVIARY_HTTP_SERVICE_PORT": "7181",
            "AVIARY_HTTP_PORT": "tcp://10.0.0.1:7181",
            "AVIARY_HTTP_PORT_7181_TCP": "tcp://10.0.0.1:7181",
        ]
        let (configuration, warnings) = try load(environment: service)
        #expect(configuration.http.address.port == 7181)
        #expect(warnings == (try load().warnings))
        // The operator's own value replaces the one of Kubernetes.
        let own = service.merging(["AVIARY_HTTP_PORT": "7000"]) { $1 }
        #expect(try load(environment: own).0.http.address.port == 7000)
    }

    @Test func `of a key that stands twice the last counts, as in the original`() throws {
        let (configuration, warnings) = try load("tickTime=5", "tickTime=6")
        #expect(configuration.timing.tick == .milliseconds(6))
        #expect(warnings.count == 1)
        #expect(warnings.first?.contains("n1.cfg:2: tickTime is also on line 1") == true)
    }

    @Test func `the log is beside the snapshots unless it has a folder of its own`() throws {
        #expect(try Configuration.load(arguments: ["--data-dir", "d"]).0.dataLogDirectory == "d")
        let apart = try Configuration.load(arguments: ["--data-dir=d", "--data-log-dir=l"]).0
        #expect(apart.dataDirectory == "d")
        #expect(apart.dataLogDirectory == "l")
    }
}

@Suite struct `Values are read with their units` {
    @Test func `ticks, milliseconds, hours, KiB`() throws {
        let configuration = try load(
            "tickTime=100", "initLimit=3", "connectToLearnerMasterLimit=4", "maxSessionTimeout=999",
            "autopurge.purgeInterval=2", "snapSizeLimitInKb=3", "preAllocSize=1"
        ).configuration
        #expect(configuration.timing.initLimit == 3)
        #expect(configuration.timing.connectToLeaderTimeout == .milliseconds(400))
        #expect(configuration.sessions.minimumTimeout == .milliseconds(200))
        #expect(configuration.sessions.maximumTimeout == .milliseconds(999))
        #expect(configuration.retention.interval == .seconds(7200))
        #expect(configuration.log.maxBytes == 3072)
        #expect(configuration.log.preallocationBytes == 1024)
    }

    @Test func `zero turns off what can be off`() throws {
        let configuration = try load(
            "autopurge.purgeInterval=0", "snapSizeLimitInKb=0", "electionPortBindRetry=0",
            "connectToLearnerMasterLimit=0"
        ).configuration
        #expect(configuration.retention.interval == nil)
        #expect(configuration.log.maxBytes == nil)
        #expect(configuration.ensemble.bindAttempts == nil)
        #expect(configuration.timing.connectToLeaderLimit == nil)
    }

    @Test(arguments: [
        ("500ms", Duration.milliseconds(500)), ("30s", .seconds(30)), ("5m", .seconds(300)),
        ("2h", .seconds(7200)), ("7d", .seconds(604_800)), ("45", .seconds(45)),
    ])
    func `durations as on the HTTP port`(text: String, duration: Duration) throws {
        #expect(try load("http.wait.max=\(text)").configuration.gateway.maximumWait == duration)
    }

    @Test(arguments: [
        ("4GiB", 4 << 30), ("512MiB", 512 << 20), ("8KiB", 8192), ("1TiB", 1 << 40), ("77", 77),
    ])
    func `sizes in binary units`(text: String, bytes: Int) throws {
        let configuration = try load("history.retention.bytes=\(text)").configuration
        #expect(configuration.retention.historyBytes == bytes)
    }

    @Test func `lists with commas`() throws {
        let configuration = try load(
            "http.hosts=Aviary.test, b", "http.cors.origins=https://A.test,http://b:8080"
        ).configuration
        #expect(configuration.gateway.hosts == ["aviary.test", "b"])
        #expect(configuration.gateway.origins == ["https://a.test", "http://b:8080"])
        #expect(
            try load("4lw.commands.whitelist=mntr, ruok").configuration.clients.words == [
                "mntr", "ruok",
            ])
    }

    @Test func `other machines reach the plain client port only if the operator says so`() throws {
        for lines in [["clientPort=2181"], ["server.1=localhost:1:2;10.0.0.1:2181", "myid=1"]] {
            let (limited, warnings) = try load(lines[0], lines.last ?? "")
            #expect(limited.clients.host == "127.0.0.1" && limited.clients.port == 2181)
            #expect(warnings.contains { $0.contains("listening only on 127.0.0.1:2181") })
            let open = try load(lines[0], lines.last ?? "", "clients.insecure=true").configuration
            #expect(open.clients.host != "127.0.0.1")
        }
        #expect(try load("clientPort=2181", "clientPortAddress=localhost").warnings.isEmpty)
    }

    @Test func `schemes and hashes that Aviary lacks are refused`() throws {
        let sasl = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
        #expect(try load(sasl).warnings.isEmpty)
        for line in [
            "authProvider.1=com.example.Own", "DigestAuthenticationProvider.digestAlg=SHA-256",
        ] {
            #expect(refusal(of: line)?.contains("not supported") == true)
        }
    }

    @Test func `the secure client port needs its certificates`() {
        #expect(
            refusal(of: "secureClientPort=2281")
                == """
                n1.cfg:1: secureClientPort: needs ssl.keyStore.location
                n1.cfg:1: secureClientPort: needs ssl.trustStore.location
                """)
    }

    @Test func `the passwords for SASL come from the section Server of a JAAS file`() throws {
        let text = #"""
            Client { a.DigestLoginModule required user_other="x"; };
            // Server { user_commented="x" };
            Server {
                org.apache.zookeeper.server.auth.DigestLoginModule required /* user_no="x" */
                user_ann="}" user_bob = "a\"b//c";
            };
            """#
        let expected = [
            Array("ann".utf8): Array("}".utf8), Array("bob".utf8): Array(#"a"b//c"#.utf8),
        ]
        #expect(try passwords(inLoginFile: text) == expected)
        #expect(throws: ConfigurationError.self) {
            try passwords(inLoginFile: "Client { a.DigestLoginModule required; };")
        }
    }

    @Test func `the port of ZooKeeper's clients comes from its key or the own server line`() {
        let taken = "clientPort: 7181 is already used by http.port"
        #expect(
            refusal(of: "clientPort=7181", "clientPortAddress=127.0.0.1") == "n1.cfg:1: \(taken)")
        #expect(refusal(of: "server.1=a.localhost:1:2;[::1]:7181", "myid=1") == taken)
        #expect(refusal(of: "server.1=a.localhost:1:2;7181", "myid=1", "clientPort=2181") == nil)
    }
}

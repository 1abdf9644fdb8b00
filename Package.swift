// swift-tools-version: 6.3
import PackageDescription

// The manifest is the architecture: a target may import only what it lists here, and the list
// only ever points down. Sources/README.md lists the groups, and ARCHITECTURE.md explains them.

/// Only CI sets this variable. A newer compiler's warning must not break a user's build.
let failsOnWarnings: Bool = Context.environment["AVIARY_WARNINGS_AS_ERRORS"] == "1"

let strict: [SwiftSetting] =
    [
        .enableUpcomingFeature("InternalImportsByDefault"),
        .enableUpcomingFeature("MemberImportVisibility"),
    ] + (failsOnWarnings ? [.treatAllWarnings(as: .error)] : [])

/// For targets with many small functions that each request calls. No milder option inlines `package`
/// declarations in other targets. Each importer optimizes again all the code that it can reach, so the
/// large entry points of these targets are marked `@export(interface)`, which hides their bodies.
let inlined = strict + [.unsafeFlags(["-enable-cmo-everything"], .when(configuration: .release))]

/// For what everything that is read and written goes through: without it, tests take twice as long.
/// Assertions stay active.
let optimized =
    inlined + [.unsafeFlags(["-O", "-assert-config", "Debug"], .when(configuration: .debug))]

/// For settings, the start of a node, and its messages. Optimizing them would take four times as long.
let unoptimized = strict + [.unsafeFlags(["-Onone"], .when(configuration: .release))]

let nioCore = Target.Dependency.product(name: "NIOCore", package: "swift-nio")
let nioHTTP1 = Target.Dependency.product(name: "NIOHTTP1", package: "swift-nio")
let nioPosix = Target.Dependency.product(name: "NIOPosix", package: "swift-nio")
let atomics = Target.Dependency.product(name: "Atomics", package: "swift-atomics")
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let deque = Target.Dependency.product(name: "DequeModule", package: "swift-collections")
let arguments = Target.Dependency.product(
    name: "ArgumentParser", package: "swift-argument-parser")
let heap = Target.Dependency.product(name: "HeapModule", package: "swift-collections")

/// The folders of `Sources` and `Tests/Unit` that hold Swift, from the lowest layer to the highest.
enum Group: String {
    case base = "Base"
    case consensus = "Consensus"
    case persistence = "Persistence"
    case network = "Network"
    case rules = "Rules"
    case member = "Member"
    case api = "API"
    case client = "Client"
    case program = "Program"
    case simulators = "Simulators"
}

extension Target {
    static func library(
        _ group: Group, _ name: String, uses: [Dependency] = [], exclude: [String] = [],
        settings: [SwiftSetting] = strict, linkerSettings: [LinkerSetting]? = nil
    ) -> Target {
        .target(
            name: name, dependencies: uses, path: "Sources/\(group.rawValue)/\(name)",
            exclude: exclude, swiftSettings: settings, linkerSettings: linkerSettings)
    }

    static func executable(
        _ group: Group, _ name: String, uses: [Dependency], settings: [SwiftSetting] = strict
    ) -> Target {
        .executableTarget(
            name: name, dependencies: uses, path: "Sources/\(group.rawValue)/\(name)",
            swiftSettings: settings)
    }

    static func shim(_ name: String, pkgConfig: String? = nil, apt: String? = nil) -> Target {
        .systemLibrary(
            name: name, path: "Sources/CShims/\(name)", pkgConfig: pkgConfig,
            providers: apt.map { [.apt([$0])] })
    }

    static func tests(
        _ group: Group, _ name: String, uses: [Dependency], exclude: [String] = []
    ) -> Target {
        .testTarget(
            name: name, dependencies: uses, path: "Tests/Unit/\(group.rawValue)/\(name)",
            exclude: exclude, swiftSettings: strict)
    }

    static func testSupport(_ name: String, uses: [Dependency]) -> Target {
        .target(
            name: name, dependencies: uses, path: "Tests/Support/\(name)", swiftSettings: strict)
    }
}

let package = Package(
    name: "aviary",
    platforms: [.macOS(.v15)],
    products: [.library(name: "AviaryClient", targets: ["AviaryClient"])],
    dependencies: [
        .package(
            url: "https://github.com/apple/swift-argument-parser", .upToNextMinor(from: "1.8.2")),
        .package(url: "https://github.com/apple/swift-collections", .upToNextMinor(from: "1.6.0")),
        .package(url: "https://github.com/apple/swift-log", .upToNextMinor(from: "1.16.2")),
        .package(url: "https://github.com/apple/swift-nio", .upToNextMinor(from: "2.101.2")),
        .package(
            url: "https://github.com/hummingbird-project/swift-mustache",
            .upToNextMinor(from: "2.1.1")),
        .package(url: "https://github.com/jpsim/Yams", .upToNextMinor(from: "6.2.2")),
        // Only SwiftNIO imports this one. It is listed to bound its version.
        .package(url: "https://github.com/apple/swift-atomics", .upToNextMinor(from: "1.3.0")),
    ],
    targets: [
        // MARK: CShims. C libraries, and what Swift cannot say.

        .shim("CCurl", apt: "libcurl4-openssl-dev"),
        // Checksums and gzip, from Debian's libdeflate-dev.
        .shim("CDeflate", pkgConfig: "libdeflate", apt: "libdeflate-dev"),
        // Keeps libdispatch from ending the process when no file descriptor is free.
        .target(
            name: "CDispatchMonitor", path: "Sources/CShims/CDispatchMonitor",
            linkerSettings: [.unsafeFlags(["-Xlinker", "--wrap=open"])]),
        // MIT Kerberos, from Debian's libkrb5-dev.
        .shim("CGSSAPI", apt: "libkrb5-dev"),
        // GnuTLS, from Debian's libgnutls28-dev.
        .shim("CGnuTLS", pkgConfig: "gnutls", apt: "libgnutls28-dev"),
        // The allocator, from Debian's libjemalloc-dev.
        .shim("CJemalloc", pkgConfig: "jemalloc", apt: "libjemalloc-dev"),
        // Hash functions and Base64, from Debian's nettle-dev.
        .shim("CNettle", pkgConfig: "nettle", apt: "nettle-dev"),
        // Calls of the system that Swift cannot make.
        .shim("CProcess"),
        .shim("CSnappy", apt: "libsnappy-dev"),
        // ZooKeeper's compressed snapshots. libdeflate cannot read a file piece by piece.
        .shim("CZlib", apt: "zlib1g-dev"),
        // libmicrohttpd, from Debian's libmicrohttpd-dev.
        .systemLibrary(
            name: "CMicroHTTPD", path: "CMicroHTTPD", pkgConfig: "libmicrohttpd",
            providers: [.apt(["libmicrohttpd-dev"])]),
        // The contract in its machine-readable form, as bytes in the executable.
        .target(name: "COpenAPI", path: "openapi", exclude: ["aviary.json", "aviary.yaml"]),

        // MARK: CDashboard.

        // The files of the dashboard, as bytes in the executable.
        .target(name: "CDashboard", exclude: ["files"]),

        // MARK: Base. Encodings that every layer uses.

        // Small types that know nothing of ZooKeeper: addresses, histograms, maps, weak links.
        .library(.base, "Basics", settings: optimized),
        // ZooKeeper's records and encodings; checksums.
        .library(
            .base, "Jute", uses: ["Basics", "CDeflate", "CNettle"], settings: optimized,
            // With inlining across targets, several of them export the same specialized function.
            // test_symbols.py checks that there are no other duplicates.
            linkerSettings: [
                .unsafeFlags(["-Xlinker", "-zmuldefs"], .when(configuration: .release))
            ]),
        // JSON and Base64, strict and fast.
        .library(.base, "JSON", uses: ["Basics", "CNettle", "Jute"], settings: optimized),
        // Text as people save and type it: encodings, lines, moments, durations, sizes.
        .library(.base, "Text", uses: ["Basics", "Jute"]),

        // MARK: Consensus. Pure: no clock, socket or thread.

        // Consensus: elections, synchronization, broadcast.
        .library(.consensus, "Zab", uses: ["Basics", "Jute", deque], settings: inlined),
        // The state machine: znodes, sessions, digests; validation of requests.
        .library(.consensus, "ZnodeTree", uses: ["Basics", "Jute"], settings: optimized),
        // Drives protocol and state: requests in, transactions out. Knows no socket and no file.
        .library(
            .consensus, "Replica",
            uses: ["Basics", "JSON", "Jute", "Zab", "ZnodeTree", deque, heap],
            settings: inlined),
        // ZooKeeper's client protocol: packets, their order, watches, authentication.
        .library(
            .consensus, "ClientProtocol",
            uses: ["Basics", "JSON", "Jute", "Replica", "Zab", "ZnodeTree", deque]),

        // MARK: Persistence. The disk, which is an interface.

        // The state on disk: log, snapshots, epochs, backups. The disk is an interface.
        .library(
            .persistence, "Storage",
            uses: ["Basics", "CSnappy", "CZlib", "Jute", "Text", "ZnodeTree", logging]),
        // What each transaction has changed. It is given its queues and its clock.
        .library(
            .persistence, "History",
            uses: ["Basics", "Jute", "Storage", "ZnodeTree", deque, logging]),
        // Examines and restores the data of a stopped node.
        .library(
            .persistence, "DataTools",
            uses: ["Basics", "History", "Jute", "Storage", "Text", "ZnodeTree"]),

        // MARK: Network. Drivers: each knows one part of the world.

        // Certificates and encrypted streams; the only target that touches GnuTLS.
        .library(.network, "TLS", uses: ["CGnuTLS", "Text"]),
        // The checks of a JSON Web Token.
        .library(.network, "JWT", uses: ["JSON", "TLS"]),
        // SASL with Kerberos, for ZooKeeper's clients; the only target that touches GSSAPI.
        .library(.network, "Kerberos", uses: ["CGSSAPI", "ClientProtocol"]),
        .library(.network, "LocalUsers", uses: ["CProcess"]),
        // Connections between servers: election and quorum ports, and HTTP. Decides nothing.
        .library(
            .network, "PeerTransport",
            uses: [
                "Basics", "Jute", "LocalUsers", "TLS", nioCore, nioHTTP1, nioPosix, atomics,
                logging,
            ]),
        // HTTP, and nothing of znodes; the only target that touches libmicrohttpd's pointers.
        .library(
            .network, "HTTPServer",
            uses: ["Basics", "CMicroHTTPD", "CProcess", "Jute", "LocalUsers", "TLS"],
            settings: inlined),

        // MARK: Rules. The HTTP interface, without a node.

        // How refusals, entity tags and paths are spelled.
        .library(
            .rules, "APITypes", uses: ["Basics", "CDeflate", "JSON", "Jute", "Replica", "Text"]),
        // Who may do what, and who may join.
        .library(
            .rules, "Access",
            uses: ["APITypes", "JSON", "JWT", "Jute", "Replica", "Text", "Zab", "ZnodeTree"]),
        // How a subtree reads as a document, and which writes change it.
        .library(
            .rules, "Edits",
            uses: [
                "APITypes", "Access", "History", "JSON", "Jute", "Replica", "Storage", "TLS",
                "ZnodeTree",
            ]),
        // What can be asked: the table of routes as plain data, and the parsers of a request's head.
        .library(
            .rules, "Routes",
            uses: ["APITypes", "Access", "Basics", "HTTPServer", "JSON", "Jute", "Text"],
            settings: inlined),

        // MARK: Member. One member of an ensemble.

        // What one member decides. Production and simulation give it threads, clocks and sockets.
        .library(
            .member, "NodeCore",
            uses: [
                "Basics", "History", "Jute", "Replica", "Storage", "Text", "Zab", "ZnodeTree",
                deque, logging,
            ]),
        // Whether the ensemble is healthy, and what an operator should do.
        .library(
            .member, "Monitoring",
            uses: ["APITypes", "Basics", "History", "JSON", "Jute", "NodeCore", "Zab", "ZnodeTree"]),
        // One member: replica, disk and sockets on their threads; who waits for which changes.
        .library(
            .member, "Node",
            uses: [
                "Basics", "History", "JSON", "Jute", "Monitoring", "NodeCore", "PeerTransport",
                "Replica", "Storage", "Zab", "ZnodeTree", logging, nioCore, nioPosix,
            ]),
        // The sockets of ZooKeeper's clients, and the four-letter words.
        .library(
            .member, "ClientPort",
            uses: [
                "Access", "Basics", "ClientProtocol", "Jute", "Node", "NodeCore", "PeerTransport",
                "Replica", "Storage", "TLS", "Zab", "ZnodeTree", logging, nioCore,
            ]),

        // MARK: API. How a request is answered.

        // How any request is admitted, waits, writes and is answered.
        .library(
            .api, "Pipeline",
            uses: [
                "APITypes", "Access", "Basics", "Edits", "HTTPServer", "History", "JSON", "JWT",
                "Jute", "LocalUsers", "Monitoring", "Node", "NodeCore", "PeerTransport", "Replica",
                "Routes", "Storage", "TLS", "Text", "Zab", "ZnodeTree", logging,
            ]),
        // Znodes, documents, locks, sessions, events, the history and whole trees.
        .library(
            .api, "DataResources",
            uses: [
                "APITypes", "Access", "Basics", "Edits", "HTTPServer", "History", "JSON", "Jute",
                "Node", "NodeCore", "Pipeline", "Replica", "Routes", "Storage", "Text", "Zab",
                "ZnodeTree", logging,
            ]),
        // Access, the cluster, metrics, snapshots, recovery and the dashboard's files.
        .library(
            .api, "AdminResources",
            uses: [
                "APITypes", "Access", "Basics", "CDashboard", "COpenAPI", "Edits", "HTTPServer",
                "History", "JSON", "JWT", "Jute", "Monitoring", "Node", "NodeCore", "PeerTransport",
                "Pipeline", "Replica", "Routes", "Storage", "TLS", "Zab", "ZnodeTree", logging,
            ]),
        // Makes the parts, and binds each operation to its handler.
        .library(
            .api, "Gateway",
            uses: [
                "APITypes", "Access", "AdminResources", "DataResources", "HTTPServer", "Node",
                "NodeCore", "PeerTransport", "Pipeline", "Routes", "Storage", logging,
            ]),

        // MARK: Client. It imports nothing of the node.

        // Retries, sessions, locks and typed requests, over any transport.
        .library(.client, "AviaryKit"),
        // The same with a transport. The executable has its own.
        .library(.client, "AviaryClient", uses: ["AviaryKit", "CCurl"], exclude: ["README.md"]),

        // MARK: Program. The executable and its commands.

        // The commands that talk to an ensemble over HTTP.
        .library(
            .program, "Commands",
            uses: [
                "AviaryKit", "Basics", "CDeflate", "CProcess", "DataTools", "JSON", "JWT", "Jute",
                "PeerTransport", "Storage", "TLS", "Text", arguments, "Yams",
                .product(name: "Mustache", package: "swift-mustache"), nioCore, nioHTTP1, nioPosix,
            ]),
        // Lets local programs use the user's login over plain HTTP.
        .library(
            .program, "Proxy",
            uses: [
                "APITypes", "AviaryKit", "Basics", "Commands", "HTTPServer", "JSON", "Jute",
                "Routes", "TLS", "Text", arguments,
            ]),
        // What the operator has configured.
        .library(
            .program, "Settings",
            uses: [
                "Access", "Basics", "ClientProtocol", "Jute", "Kerberos", "Monitoring", "Node",
                "NodeCore", "Pipeline", "Storage", "TLS", "Text", "Zab", logging,
            ], settings: unoptimized),
        // How a machine becomes a member.
        .library(
            .program, "SetUp",
            uses: [
                "APITypes", "Access", "AviaryKit", "Basics", "CProcess", "Commands", "DataTools",
                "HTTPServer", "History", "JSON", "Jute", "Node", "NodeCore", "PeerTransport",
                "Pipeline", "Replica", "Routes", "Settings", "Storage", "TLS", "Text", "Zab",
                "ZnodeTree", arguments, logging,
            ], settings: unoptimized),
        // The program, which runs a member.
        .executable(
            .program, "aviary",
            uses: [
                "APITypes", "Access", "AdminResources", "AviaryKit", "Basics", "CDeflate",
                "CDispatchMonitor", "CJemalloc", "CProcess", "ClientPort", "ClientProtocol",
                "Commands", "DataTools", "Edits", "Gateway", "HTTPServer", "History", "JSON",
                "Jute", "LocalUsers", "Monitoring", "Node", "NodeCore", "PeerTransport", "Pipeline",
                "Proxy",
                "Replica", "SetUp", "Settings", "Storage", "TLS", "Text", "Zab", "ZnodeTree",
                arguments, logging,
            ], settings: unoptimized),

        // MARK: Simulators. Virtual time, and faults drawn from a seed.

        // Whole ensembles in virtual time, drawn from a seed, and the disks that they fill.
        .library(
            .simulators, "Simulation",
            uses: [
                "Basics", "ClientProtocol", "History", "Jute", "Zab", "ZnodeTree", "Replica",
                "Storage", "NodeCore", heap, logging,
            ]),
        // The calls of the Swift client in virtual time, against a model of the nodes.
        .library(.simulators, "CallSimulation", uses: ["AviaryKit", "Simulation"]),
        // Runs the simulation for many seeds.
        .executable(
            .simulators, "Simulate", uses: ["CJemalloc", "CallSimulation", "Simulation", arguments]),

        // MARK: Benchmarks.

        // Memory and time of a million znodes.
        .executableTarget(
            name: "TreeBench", dependencies: ["CJemalloc", "Jute", "ZnodeTree"],
            path: "Benchmarks/programs/TreeBench", swiftSettings: strict),
        // Puts load on HTTP and ZooKeeper servers alike.
        .executableTarget(
            name: "Load", dependencies: ["CLinux", arguments], path: "Benchmarks/programs/Load",
            swiftSettings: strict),
        .systemLibrary(name: "CLinux", path: "Benchmarks/programs/CLinux"),
        // Times the calls of the Swift client.
        .executableTarget(
            name: "SwiftLoad", dependencies: ["AviaryClient"],
            path: "Benchmarks/programs/SwiftLoad",
            swiftSettings: strict),
        // What the machine itself takes for an answer, a sync and a round trip.
        .executableTarget(
            name: "Floor", dependencies: ["CMicroHTTPD"], path: "Benchmarks/programs/Floor"),

        // MARK: What tests share, and programs that test.

        // What the tests of several targets share. It needs no node.
        .testSupport("TestSupport", uses: ["APITypes", "JSON", "Simulation"]),
        // For tests of the gateway: a single node, without a socket.
        .testSupport(
            "GatewayTesting",
            uses: [
                "Access", "Gateway", "HTTPServer", "History", "Jute", "Node", "NodeCore",
                "Pipeline", "Replica", "Storage", "Zab", "ZnodeTree", logging,
            ]),
        // For tests of ZooKeeper's client protocol: a single node, without a socket or a disk.
        .testSupport(
            "LeakSearch",
            uses: [
                "Access", "GatewayTesting", "HTTPServer", "History", "JSON", "Jute", "Node",
                "Pipeline", "Replica", "Routes", "Simulation", "ZnodeTree",
            ]),
        .testSupport(
            "ClientTesting",
            uses: ["Basics", "ClientProtocol", "Jute", "Replica", "Zab", "ZnodeTree"]),
        // For tests with certificates.
        .testSupport("TLSTesting", uses: ["TLS"]),
        // Runs one row of the clients' contract with the Swift client.
        .executableTarget(
            name: "ContractDriver", dependencies: ["AviaryClient"],
            path: "Tests/Support/ContractDriver",
            swiftSettings: strict),
        // Random requests and damaged bytes, until something traps.
        .executableTarget(
            name: "Fuzz",
            dependencies: [
                "APITypes", "Access", "ClientProtocol", "ClientTesting", "Gateway",
                "GatewayTesting", "HTTPServer", "History", "JSON", "JWT", "Jute", "LeakSearch",
                "Monitoring", "Node", "NodeCore", "PeerTransport", "Pipeline", "Replica",
                "Simulation", "Storage", "TLS", "TLSTesting", "Zab", "ZnodeTree", arguments,
                logging, nioCore,
            ],
            path: "Tests/Fuzz", swiftSettings: strict),

        // MARK: Unit tests, in the groups of their targets.

        .tests(.base, "JuteTests", uses: ["Jute"]),
        .tests(.base, "TextTests", uses: ["Jute", "Text"]),
        .tests(.consensus, "ZabTests", uses: ["Basics", "Jute", "Zab"]),
        .tests(.consensus, "ZnodeTreeTests", uses: ["Jute", "ZnodeTree"]),
        .tests(.consensus, "ReplicaTests", uses: ["Jute", "Replica", "Zab", "ZnodeTree"]),
        .tests(
            .consensus, "ClientProtocolTests",
            uses: ["ClientProtocol", "ClientTesting", "Jute", "Replica", "ZnodeTree"]),
        .tests(
            .persistence, "StorageTests",
            uses: ["DataTools", "Jute", "Simulation", "Storage", "ZnodeTree", logging]),
        .tests(
            .persistence, "HistoryTests",
            uses: ["History", "Jute", "Node", "Simulation", "Storage", "ZnodeTree", logging]),
        .tests(
            .persistence, "DataToolsTests",
            uses: ["DataTools", "Jute", "Simulation", "Storage", "ZnodeTree"]),
        .tests(.network, "TLSTests", uses: ["TLS", "TLSTesting"]),
        .tests(.network, "JWTTests", uses: ["JSON", "JWT", "TLSTesting"]),
        .tests(
            .network, "PeerTransportTests",
            uses: ["Basics", "HTTPServer", "Jute", "PeerTransport", nioCore, nioPosix, logging]),
        .tests(
            .network, "HTTPServerTests",
            uses: ["CGnuTLS", "HTTPServer", "LocalUsers", "Simulation", "TLS", "TLSTesting"]),
        .tests(
            .rules, "APITypesTests",
            uses: ["APITypes", "JSON", "Jute", "Replica", "Storage", "TestSupport"]),
        .tests(
            .rules, "AccessTests",
            uses: [
                "APITypes", "Access", "Edits", "JSON", "JWT", "Jute", "Replica", "Simulation",
                "TLSTesting", "TestSupport", "Zab", "ZnodeTree",
            ]),
        .tests(
            .rules, "EditsTests",
            uses: [
                "APITypes", "Access", "Edits", "History", "JSON", "Jute", "Replica", "Simulation",
                "Storage", "TestSupport", "ZnodeTree",
            ]),
        .tests(
            .member, "NodeCoreTests",
            uses: [
                "DataTools", "History", "Jute", "Node", "NodeCore", "Replica", "Simulation",
                "Storage", "Zab", "ZnodeTree", logging,
            ]),
        .tests(
            .member, "MonitoringTests",
            uses: [
                "APITypes", "Access", "Basics", "History", "JSON", "Jute", "Monitoring", "NodeCore",
                "Simulation", "Zab", "ZnodeTree",
            ]),
        .tests(
            .member, "NodeTests",
            uses: [
                "Jute", "Node", "NodeCore", "PeerTransport", "Replica", "Storage", "Zab",
                "ZnodeTree", logging, nioCore, nioPosix,
            ]),
        .tests(
            .api, "GatewayTests",
            uses: [
                "APITypes", "Access", "AdminResources", "Basics", "COpenAPI", "DataResources",
                "Edits", "Gateway", "GatewayTesting", "HTTPServer", "History", "JSON", "JWT",
                "Jute", "LeakSearch", "Monitoring", "Node", "NodeCore", "Pipeline", "Replica",
                "Routes",
                "Simulation", "Storage", "TLSTesting", "TestSupport", "Zab", "ZnodeTree", logging,
            ]),
        .tests(
            .client, "AviaryKitTests", uses: ["AviaryKit", "CallSimulation"], exclude: ["Traces"]),
        .tests(
            .program, "CommandsTests",
            uses: [
                "AviaryKit", "Commands", "GatewayTesting", "HTTPServer", "JSON", "Jute",
                "Simulation", arguments,
            ]),
        .tests(
            .program, "ProxyTests",
            uses: [
                "APITypes", "AviaryKit", "GatewayTesting", "HTTPServer", "Jute", "Proxy", "Routes",
            ]),
        .tests(
            .program, "SettingsTests",
            uses: [
                "Access", "Basics", "Node", "NodeCore", "Pipeline", "Settings", "Simulation",
                "Storage", "TestSupport", "Text", "Zab",
            ]),
        .tests(
            .program, "SetUpTests",
            uses: [
                "Access", "DataTools", "Jute", "NodeCore", "SetUp", "Simulation", "Storage", "TLS",
                "TestSupport", "Text", "Zab", "ZnodeTree", logging,
            ]),
        .tests(
            .program, "MemberTests",
            uses: ["Access", "Pipeline", "SetUp", "Settings", "TestSupport", "aviary"]),
        .tests(
            .program, "LocalEnsembleTests",
            uses: ["Basics", "Commands", "Settings", "Zab", "aviary", arguments]),
        .tests(.simulators, "SimulationTests", uses: ["Simulation"]),
    ],
    swiftLanguageModes: [.v6]
)

// Microbenchmarks, which nobody needs who only builds: `make bench-micro`.
if Context.environment["AVIARY_MICROBENCHMARKS"] != nil {
    package.dependencies.append(
        .package(url: "https://github.com/ordo-one/benchmark", exact: "1.38.1", traits: []))
    package.targets.append(
        .executableTarget(
            name: "HotPaths",
            dependencies: [
                "JSON", "Jute", "ZnodeTree",
                .product(name: "Benchmark", package: "benchmark"),
            ],
            path: "Benchmarks/HotPaths",
            plugins: [.plugin(name: "BenchmarkPlugin", package: "benchmark")]))
}

// `make test-sanitizers` builds only the tests that it runs. The executable is left out, because its
// allocator would replace that of a sanitizer.
if Context.environment["AVIARY_SANITIZED"] != nil {
    package.targets.removeAll {
        [.test, .executable].contains($0.type)
            && !["GatewayTests", "HTTPServerTests"].contains($0.name)
    }
}

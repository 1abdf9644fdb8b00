// swift-tools-version: 6.3
import PackageDescription

// The manifest is the architecture: a target may import only what it lists here, and the list
// only ever points down. ARCHITECTURE.md explains the layers.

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
let optimized = inlined + [.unsafeFlags(["-O"], .when(configuration: .debug))]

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
        // MARK: Pure: no clock, socket or thread.

        // ZooKeeper's records and encodings; checksums.
        .target(
            name: "Jute", dependencies: ["CDeflate", "CNettle"], swiftSettings: optimized,
            // With inlining across targets, several of them export the same specialized function.
            // test_symbols.py checks that there are no other duplicates.
            linkerSettings: [
                .unsafeFlags(["-Xlinker", "-zmuldefs"], .when(configuration: .release))
            ]),
        // JSON and Base64, strict and fast.
        .target(name: "JSON", dependencies: ["CNettle", "Jute"], swiftSettings: inlined),
        // Text as people save and type it: encodings, lines, moments, durations, sizes.
        .target(name: "Text", dependencies: ["Jute"], swiftSettings: strict),
        // Consensus: elections, synchronization, broadcast.
        .target(name: "Zab", dependencies: ["Jute", deque], swiftSettings: inlined),
        // The state machine: znodes, sessions, digests; validation of requests.
        .target(name: "ZnodeTree", dependencies: ["Jute"], swiftSettings: inlined),
        // Drives protocol and state: requests in, transactions out. Knows no socket and no file.
        .target(
            name: "Replica", dependencies: ["JSON", "Jute", "Zab", "ZnodeTree", deque, heap],
            swiftSettings: inlined),

        // ZooKeeper's client protocol: packets, their order, watches, authentication.
        .target(
            name: "ClientProtocol",
            dependencies: ["JSON", "Jute", "Replica", "Zab", "ZnodeTree", deque],
            swiftSettings: strict),

        // MARK: Drivers: each knows one part of the world and none of the others.

        // Certificates and encrypted streams; the only target that touches GnuTLS.
        .target(name: "TLS", dependencies: ["CGnuTLS", "Text"], swiftSettings: strict),
        // The checks of a JSON Web Token.
        .target(name: "JWT", dependencies: ["JSON", "TLS"], swiftSettings: strict),
        // GnuTLS, from Debian's libgnutls28-dev.
        .systemLibrary(
            name: "CGnuTLS", pkgConfig: "gnutls", providers: [.apt(["libgnutls28-dev"])]),
        // SASL with Kerberos, for ZooKeeper's clients; the only target that touches GSSAPI.
        .target(
            name: "Kerberos", dependencies: ["CGSSAPI", "ClientProtocol"], swiftSettings: strict),
        // MIT Kerberos, from Debian's libkrb5-dev.
        .systemLibrary(name: "CGSSAPI", providers: [.apt(["libkrb5-dev"])]),
        // Connections between servers: election and quorum ports, and HTTP. Decides nothing.
        .target(
            name: "PeerTransport",
            dependencies: [
                "Jute", "LocalUsers", "TLS", nioCore, nioHTTP1, nioPosix, atomics, logging,
            ],
            swiftSettings: strict),
        // The state on disk: log, snapshots, epochs, backups. The disk is an interface.
        .target(
            name: "Storage",
            dependencies: ["CSnappy", "CZlib", "Jute", "Text", "ZnodeTree", logging],
            swiftSettings: strict),
        // What each transaction has changed. It is given its queues and its clock.
        .target(
            name: "History", dependencies: ["Jute", "Storage", "ZnodeTree", deque, logging],
            swiftSettings: strict),
        // Examines and restores the data of a stopped node.
        .target(
            name: "DataTools", dependencies: ["History", "Jute", "Storage", "Text", "ZnodeTree"],
            swiftSettings: strict),
        // ZooKeeper's compressed snapshots. libdeflate cannot read a file piece by piece.
        .systemLibrary(name: "CZlib", providers: [.apt(["zlib1g-dev"])]),
        .systemLibrary(name: "CSnappy", providers: [.apt(["libsnappy-dev"])]),
        // Checksums and gzip, from Debian's libdeflate-dev.
        .systemLibrary(
            name: "CDeflate", pkgConfig: "libdeflate", providers: [.apt(["libdeflate-dev"])]),
        // Hash functions and Base64, from Debian's nettle-dev.
        .systemLibrary(
            name: "CNettle", pkgConfig: "nettle", providers: [.apt(["nettle-dev"])]),
        // The allocator, from Debian's libjemalloc-dev.
        .systemLibrary(
            name: "CJemalloc", pkgConfig: "jemalloc", providers: [.apt(["libjemalloc-dev"])]),
        // Calls of the system that Swift cannot make.
        .systemLibrary(name: "CProcess"),
        .target(name: "LocalUsers", dependencies: ["CProcess"], swiftSettings: strict),
        // Keeps libdispatch from ending the process when no file descriptor is free.
        .target(
            name: "CDispatchMonitor", linkerSettings: [.unsafeFlags(["-Xlinker", "--wrap=open"])]),
        // libmicrohttpd, from Debian's libmicrohttpd-dev.
        .systemLibrary(
            name: "CMicroHTTPD", path: "CMicroHTTPD", pkgConfig: "libmicrohttpd",
            providers: [.apt(["libmicrohttpd-dev"])]),
        // HTTP, and nothing of znodes; the only target that touches libmicrohttpd's pointers.
        .target(
            name: "HTTPServer",
            dependencies: ["CMicroHTTPD", "CProcess", "Jute", "LocalUsers", "TLS"],
            swiftSettings: inlined),

        // MARK: The public client. It imports nothing of the node.

        // Retries, sessions, locks and typed requests, over any transport.
        .target(name: "AviaryKit", swiftSettings: strict),
        // The same with a transport. The executable has its own.
        .target(
            name: "AviaryClient", dependencies: ["AviaryKit", "CCurl"], exclude: ["README.md"],
            swiftSettings: strict),
        .systemLibrary(name: "CCurl", providers: [.apt(["libcurl4-openssl-dev"])]),

        // MARK: Rules of the HTTP interface. They import no node, no server and no NIO.

        // How refusals, entity tags and paths are spelled.
        .target(
            name: "APITypes", dependencies: ["CDeflate", "JSON", "Jute", "Replica", "Text"],
            swiftSettings: strict),
        // Who may do what, and who may join.
        .target(
            name: "Access",
            dependencies: [
                "APITypes", "JSON", "JWT", "Jute", "Replica", "Text", "Zab", "ZnodeTree",
            ], swiftSettings: strict),
        // How a subtree reads as a document, and which writes change it.
        .target(
            name: "Edits",
            dependencies: [
                "APITypes", "Access", "History", "JSON", "Jute", "Replica", "Storage", "TLS",
                "ZnodeTree",
            ], swiftSettings: strict),
        // Whether the ensemble is healthy, and what an operator should do.
        .target(
            name: "Monitoring",
            dependencies: ["APITypes", "History", "JSON", "Jute", "NodeCore", "Zab", "ZnodeTree"],
            swiftSettings: strict),

        // MARK: The program.

        // What one member decides. Production and simulation give it threads, clocks and sockets.
        .target(
            name: "NodeCore",
            dependencies: [
                "History", "Jute", "Replica", "Storage", "Text", "Zab", "ZnodeTree", deque, logging,
            ],
            swiftSettings: strict),
        // One member: replica, disk and sockets on their threads; who waits for which changes.
        .target(
            name: "Node",
            dependencies: [
                "History", "JSON", "Jute", "Monitoring", "NodeCore", "PeerTransport", "Replica",
                "Storage",
                "Zab", "ZnodeTree", logging, nioCore, nioPosix,
            ],
            swiftSettings: strict),

        // Whole ensembles in virtual time, drawn from a seed, and the disks that they fill.
        .target(
            name: "Simulation",
            dependencies: [
                "ClientProtocol", "History", "Jute", "Zab", "ZnodeTree", "Replica", "Storage",
                "NodeCore",
                heap,
                logging,
            ],
            swiftSettings: strict),
        // The calls of the Swift client in virtual time, against a model of the nodes.
        .target(
            name: "CallSimulation", dependencies: ["AviaryKit", "Simulation"], swiftSettings: strict
        ),
        // Runs the simulation for many seeds.
        .executableTarget(
            name: "Simulate", dependencies: ["CallSimulation", "Simulation", arguments],
            swiftSettings: strict),
        // The contract in its machine-readable form, as bytes in the executable.
        .target(name: "COpenAPI", path: "openapi", exclude: ["aviary.json", "aviary.yaml"]),
        // The files of the dashboard, as bytes in the executable.
        .target(name: "CDashboard", exclude: ["files"]),
        // The HTTP contract: resources, conditions, problems.
        .target(
            name: "Gateway",
            dependencies: [
                "APITypes", "Access", "CDashboard", "COpenAPI", "Edits", "HTTPServer", "History",
                "JSON",
                "JWT", "Jute", "LocalUsers", "Monitoring", "Node", "NodeCore", "PeerTransport",
                "Replica",
                "Storage", "TLS", "Text", "Zab", "ZnodeTree", logging,
            ],
            swiftSettings: strict),
        // The sockets of ZooKeeper's clients, and the four-letter words.
        .target(
            name: "ClientPort",
            dependencies: [
                "Access",
                "ClientProtocol", "Jute", "Node", "NodeCore", "PeerTransport", "Replica", "Storage",
                "TLS", "Zab", "ZnodeTree", logging, nioCore,
            ],
            swiftSettings: strict),
        // The commands that talk to an ensemble over HTTP.
        .target(
            name: "Commands",
            dependencies: [
                "AviaryKit", "CDeflate", "CProcess", "DataTools", "JSON", "JWT", "Jute",
                "PeerTransport",
                "Storage", "TLS", "Text", arguments, "Yams",
                .product(name: "Mustache", package: "swift-mustache"), nioCore, nioHTTP1, nioPosix,
            ],
            swiftSettings: strict),
        // Lets local programs use the user's login over plain HTTP.
        .target(
            name: "Proxy",
            dependencies: [
                "APITypes", "AviaryKit", "Commands", "Gateway", "HTTPServer", "JSON", "Jute", "TLS",
                "Text",
                arguments,
            ], swiftSettings: strict),
        // What the operator has configured.
        .target(
            name: "Settings",
            dependencies: [
                "Access", "ClientProtocol", "Gateway", "Jute", "Kerberos", "Monitoring",
                "Node", "NodeCore", "Storage", "TLS", "Text", "Zab", logging,
            ], swiftSettings: unoptimized),
        // How a machine becomes a member.
        .target(
            name: "SetUp",
            dependencies: [
                "APITypes", "Access", "AviaryKit", "CProcess", "Commands", "DataTools", "Gateway",
                "HTTPServer",
                "History", "JSON", "Jute", "Node", "NodeCore", "Replica", "Settings", "Storage",
                "TLS", "Text",
                "Zab", "ZnodeTree", arguments, logging,
            ], swiftSettings: unoptimized),
        // The program, which runs a member.
        .executableTarget(
            name: "aviary",
            dependencies: [
                "APITypes", "Access", "AviaryKit", "CDeflate", "CDispatchMonitor", "CJemalloc",
                "CProcess", "ClientPort", "ClientProtocol", "Commands", "DataTools", "Edits",
                "Gateway",
                "HTTPServer", "History", "JSON", "Jute", "Monitoring", "Node", "NodeCore",
                "PeerTransport",
                "Proxy", "Replica", "SetUp", "Settings", "Storage", "TLS", "Text", "Zab",
                "ZnodeTree",
                arguments, logging,
            ],
            swiftSettings: unoptimized),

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

        // MARK: Tests.

        // Random requests and damaged bytes, until something traps.
        .executableTarget(
            name: "Fuzz",
            dependencies: [
                "APITypes", "Access", "ClientProtocol", "ClientTesting", "Gateway",
                "GatewayTesting", "HTTPServer", "History", "JSON", "JWT", "Jute", "Monitoring",
                "Node",
                "NodeCore", "PeerTransport", "Replica", "Simulation", "Storage", "TLS",
                "TLSTesting", "Zab", "ZnodeTree", arguments, logging, nioCore,
            ],
            path: "Tests/Fuzz", swiftSettings: strict),

        // Runs one row of the clients' contract with the Swift client.
        .executableTarget(
            name: "ContractDriver", dependencies: ["AviaryClient"], path: "Tests/ContractDriver",
            swiftSettings: strict),

        // For tests of the gateway: a single node, without a socket.
        .target(
            name: "GatewayTesting",
            dependencies: [
                "Access", "Gateway", "HTTPServer", "Jute", "Node", "NodeCore", "Replica", "Storage",
                "Zab", "ZnodeTree", logging,
            ],
            path: "Tests/GatewayTesting",
            swiftSettings: strict),
        // For tests of ZooKeeper's client protocol: a single node, without a socket or a disk.
        .target(
            name: "ClientTesting",
            dependencies: ["ClientProtocol", "Jute", "Replica", "Zab", "ZnodeTree"],
            path: "Tests/ClientTesting", swiftSettings: strict),
        .testTarget(
            name: "ClientProtocolTests",
            dependencies: ["ClientProtocol", "ClientTesting", "Jute", "Replica", "ZnodeTree"],
            swiftSettings: strict),
        // What the tests of several targets share. It needs no node.
        .target(
            name: "TestSupport", dependencies: ["APITypes", "JSON", "Simulation"],
            path: "Tests/TestSupport", swiftSettings: strict),
        .testTarget(
            name: "APITypesTests",
            dependencies: ["APITypes", "JSON", "Jute", "Replica", "Storage", "TestSupport"],
            swiftSettings: strict),
        .testTarget(
            name: "AccessTests",
            dependencies: [
                "APITypes", "Access", "Edits", "JSON", "JWT", "Jute", "Replica", "TLSTesting",
                "TestSupport", "Zab", "ZnodeTree",
            ], swiftSettings: strict),
        .testTarget(
            name: "EditsTests",
            dependencies: [
                "APITypes", "Access", "Edits", "History", "JSON", "Jute", "Replica", "Simulation",
                "Storage",
                "TestSupport", "ZnodeTree",
            ], swiftSettings: strict),
        .testTarget(
            name: "MonitoringTests",
            dependencies: [
                "APITypes", "Access", "History", "JSON", "Jute", "Monitoring", "NodeCore",
                "Simulation", "Zab", "ZnodeTree",
            ],
            swiftSettings: strict),
        // For tests with certificates.
        .target(
            name: "TLSTesting", dependencies: ["TLS"], path: "Tests/TLSTesting",
            swiftSettings: strict),
        .testTarget(name: "TLSTests", dependencies: ["TLS", "TLSTesting"], swiftSettings: strict),
        .testTarget(
            name: "AviaryKitTests", dependencies: ["AviaryKit", "CallSimulation"],
            exclude: ["Traces"], swiftSettings: strict),
        .testTarget(
            name: "JWTTests", dependencies: ["JSON", "JWT", "TLSTesting"], swiftSettings: strict),
        .testTarget(name: "JuteTests", dependencies: ["Jute"], swiftSettings: strict),
        .testTarget(
            name: "CommandsTests",
            dependencies: ["AviaryKit", "Commands", "JSON", "Jute", "Simulation", arguments],
            swiftSettings: strict),
        .testTarget(
            name: "ProxyTests",
            dependencies: [
                "APITypes", "AviaryKit", "Gateway", "GatewayTesting", "HTTPServer", "Jute", "Proxy",
            ],
            swiftSettings: strict),
        .testTarget(name: "TextTests", dependencies: ["Jute", "Text"], swiftSettings: strict),
        .testTarget(
            name: "ZnodeTreeTests", dependencies: ["Jute", "ZnodeTree"], swiftSettings: strict),
        .testTarget(name: "ZabTests", dependencies: ["Jute", "Zab"], swiftSettings: strict),
        .testTarget(
            name: "ReplicaTests", dependencies: ["Jute", "Replica", "Zab", "ZnodeTree"],
            swiftSettings: strict),
        .testTarget(
            name: "StorageTests",
            dependencies: ["DataTools", "Jute", "Simulation", "Storage", "ZnodeTree", logging],
            swiftSettings: strict),
        .testTarget(
            name: "HistoryTests",
            dependencies: [
                "History", "Jute", "Node", "Simulation", "Storage", "ZnodeTree", logging,
            ],
            swiftSettings: strict),
        .testTarget(
            name: "DataToolsTests",
            dependencies: ["DataTools", "Jute", "Simulation", "Storage", "ZnodeTree"],
            swiftSettings: strict),
        .testTarget(
            name: "GatewayTests",
            dependencies: [
                "APITypes", "Access", "COpenAPI", "Edits", "Gateway", "GatewayTesting",
                "HTTPServer", "History", "JSON", "JWT", "Jute", "Monitoring", "Node", "NodeCore",
                "Replica",
                "Simulation", "Storage", "TLSTesting", "TestSupport", "Zab", "ZnodeTree", logging,
            ],
            swiftSettings: strict),
        .testTarget(
            name: "SimulationTests", dependencies: ["Simulation"],
            swiftSettings: strict),
        .testTarget(
            name: "NodeCoreTests",
            dependencies: [
                "DataTools", "History", "Jute", "Node", "NodeCore", "Replica", "Simulation",
                "Storage", "Zab", "ZnodeTree",
                logging,
            ], swiftSettings: strict),
        .testTarget(
            name: "NodeTests",
            dependencies: [
                "Jute", "Node", "NodeCore", "PeerTransport", "Replica", "Storage", "Zab",
                "ZnodeTree", logging, nioCore, nioPosix,
            ],
            swiftSettings: strict),
        .testTarget(
            name: "PeerTransportTests",
            dependencies: ["HTTPServer", "Jute", "PeerTransport", nioCore, nioPosix, logging],
            swiftSettings: strict),
        .testTarget(
            name: "HTTPServerTests",
            dependencies: ["LocalUsers", "HTTPServer", "Simulation", "TLS", "TLSTesting"],
            swiftSettings: strict),
        .testTarget(
            name: "SettingsTests",
            dependencies: [
                "Access", "Gateway", "Jute", "Node", "NodeCore", "Settings", "Simulation",
                "Storage", "TestSupport", "Text", "Zab",
            ], swiftSettings: strict),
        .testTarget(
            name: "SetUpTests",
            dependencies: [
                "Access", "DataTools", "Gateway", "Jute", "NodeCore", "SetUp", "Simulation",
                "Storage", "TLS",
                "TestSupport", "Text", "Zab", "ZnodeTree", logging,
            ], swiftSettings: strict),
        .testTarget(
            name: "MemberTests",
            dependencies: ["Access", "Gateway", "SetUp", "Settings", "TestSupport", "aviary"],
            swiftSettings: strict),
        .testTarget(
            name: "LocalEnsembleTests",
            dependencies: ["Commands", "Jute", "Settings", "Zab", "aviary", arguments],
            swiftSettings: strict),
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
                "Gateway", "JSON", "Jute", "ZnodeTree",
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

import DataTools
import Glibc
import Jute
import Logging
import Node
import NodeCore
import SetUp
import Settings
import Storage

/// What a member has read from its disk: its identity, its certificates and its state. No port is open
/// yet. The owner must stop `node`.
struct MemberData: Sendable {
    let configuration: Configuration
    /// Nil without `cluster.managed`.
    let managed: ManagedMember?
    let security: SecurityFiles
    let node: Node
    let snapshots: SnapshotCatalog

    init(
        opening configuration: Configuration, logger: Logger,
        onRestart: @escaping @Sendable () -> Void
    ) throws {
        self.configuration = configuration
        try Self.checkTakeover(configuration)
        managed =
            configuration.ensemble.isManaged
            ? try ManagedMember(configuration, onSuccessor: onRestart) : nil
        managed?.renewCertificate(logger: logger)
        security = try SecurityFiles(configuration, managed: managed)
        security.checkOwnCertificate(logger: logger)
        if let folder = try ReplacedHistory.setAside(
            in: configuration.dataDirectory, now: Node.wallClock, on: PosixDisk())
        {
            logger.notice("restored data have no history; the earlier one is now in \(folder)")
        }
        node = try Node(
            NodeSettings(configuration), links: LinkSettings(configuration, tls: security.members),
            logger: logger
        ) { exitProcess($0) }
        node.recovery.onRestart(onRestart)
        snapshots = SnapshotCatalog(
            in: configuration.dataDirectory + "/" + FileNames.version, on: PosixDisk())
    }

    private struct Refusal: Error, CustomStringConvertible {
        let description: String
    }

    /// Refuses to open ZooKeeper's data while it seems to run. It takes no lock.
    private static func checkTakeover(_ configuration: Configuration) throws {
        let folder = configuration.dataDirectory + "/" + FileNames.version
        guard access(folder, R_OK) == 0,
            try Preflight.isZooKeeperFolder(PosixDisk().names(in: folder))
        else { return }
        if let port = configuration.clients.port, !Loopback.isFree(port) {
            throw Refusal(description: "port \(port) is in use: is ZooKeeper still running?")
        }
    }
}

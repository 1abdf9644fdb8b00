import Basics
import Gateway
import HTTPServer
import Logging
import Node
import Pipeline
import SetUp
import Settings

/// A running node with its HTTP port.
struct Member {
    let data: MemberData
    private let ports: MemberPorts
    private let watch: MemberBackgroundTasks
    private let maintenance: MembershipMaintenance?
    private let backups: Task<Void, Never>?
    private let logger: Logger

    /// Opens the data, opens the ports, and starts the maintenance tasks.
    ///
    /// - Parameters:
    ///   - configuration: The operator's configuration.
    ///   - declaration: Nil without `cluster.declared`.
    ///   - logger: The log of the node.
    ///   - onRestart: Called when the member must be stopped. It may start again, unless it was dismissed.
    /// - Returns: The running node.
    /// - Throws: `RemovalReason`, `NodeError`, `HTTPServerError`, `BindError`, or an error of
    ///   `SecurityFiles`.
    static func start(
        _ configuration: Configuration, declaration: DeclaredSettings? = nil, logger: Logger,
        onRestart: @escaping @Sendable () -> Void
    ) async throws -> Member {
        let data = try MemberData(opening: configuration, logger: logger, onRestart: onRestart)
        var options = GatewayOptions(configuration)
        options.apply(
            data.security, adminToken: SecretFiles.adminToken(configuration, logger: logger))
        let watch = MemberBackgroundTasks(
            data, declaration, options: options.cluster, logger: logger)
        options.setUp = { watch.report }
        let ports = MemberPorts(data, watch.members, options: options, logger: logger)
        let maintenance = data.managed.map {
            MembershipMaintenance(
                node: data.node, gateway: ports.gateway, others: watch.members,
                management: $0.management, logger: logger)
        }
        do {
            try await watch.requireStillMember()
            try await ports.open()
        } catch {
            ports.server.stop()
            await stop(data.node)
            throw error
        }
        let backups = watch.start(maintenance, ports.gateway, onRestart: onRestart)
        let name = data.security.https == nil ? "HTTP" : "HTTPS"
        logger.info("serving \(name) on \(configuration.http.address.host):\(ports.server.port)")
        return Member(
            data: data, ports: ports, watch: watch, maintenance: maintenance, backups: backups,
            logger: logger)
    }

    /// Why the member must not start again.
    var removalReason: RemovalReason? { watch.removalReason }

    /// Reads the certificates and the tokens again.
    func reload() { data.security.reload(for: ports.gateway, logger: logger) }

    /// Applies the settings that SIGHUP can change.
    func apply(_ configuration: Configuration) {
        OutputLogHandler.configure(configuration.output)
        ports.gateway.requestLog.setSlow(configuration.output.slowRequest)
        ports.gateway.reload(configuration.gateway)
        maintenance?.replace(settings: configuration.ensembleSettings)
    }

    /// Answers all waiting requests, hands over the leadership, and closes the server and the node.
    func stop() async {
        // A stop may take two seconds in all.
        let lastHandover = ContinuousClock.now + .milliseconds(1_600)
        backups?.cancel()
        await watch.stop()
        ports.server.stop()
        // An operator may stop a member right after its removal.
        maintenance?.refuseRemovedKeys()
        data.managed?.saveRemovalReason(logger: logger)
        if data.managed?.removalReason() == .removed {
            RemovedMember.deleteAuthorityKey(data.configuration, logger: logger)
        }
        await ports.gateway.stop()
        // Clients that were waiting for a lock have now received an error. They do not know about
        // their entries in the lock's queue, so this node deletes the entries. Wait a moment
        // until they are deleted.
        await data.node.waitForPendingWrites(within: .milliseconds(400))
        await watch.leaderHandover.handOverBeforeStop(until: lastHandover)
        await Self.stop(data.node)
    }

    private static func stop(_ node: Node) async {
        await node.stop()
        // Break the reference cycle: the node's `onBatchEnded` closures refer to the server, the
        // server to the gateway, and the gateway to the node.
        node.onBatchEnded {}
        node.waits.onBatchEnded {}
    }
}

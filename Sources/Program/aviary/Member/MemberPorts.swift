import ClientPort
import Gateway
import HTTPServer
import Logging
import Node
import Pipeline
import Settings
import Storage
import TLS

/// The ports of a member, and what answers at them. None listens before `open`.
struct MemberPorts: Sendable {
    let gateway: Gateway
    let server: HTTPServer
    private let clientPort: ClientPort?
    private let node: Node
    private let members: ClusterMonitor

    init(_ data: MemberData, _ members: ClusterMonitor, options: GatewayOptions, logger: Logger) {
        let configuration = data.configuration
        node = data.node
        self.members = members
        clientPort =
            configuration.clients.isServed
            ? ClientPort(ClientPort.Settings(configuration, data.security), logger: logger) : nil
        var options = options
        options.fetchFromIssuer = IssuerClient.fetch
        options.clientPortCounts = { [clientPort] in clientPort?.counts }
        if let clientPort { options.clientPortReport = clientPort.report }
        gateway = Gateway(
            node: node, options: options, snapshots: data.snapshots, members: members,
            disk: PosixDisk(), logger: logger)
        gateway.requestLog.setSlow(configuration.output.slowRequest)
        var settings = HTTPServerConfiguration(configuration.http, data.security)
        settings.findsPeerUsers = options.access.trustsLocalClients
        server = HTTPServer(settings, handler: gateway)
        gateway.attach(server)
        let connections = server.statistics.connectionLimit
        if connections < configuration.http.maximumConnections {
            logger.warning(
                """
                at most \(connections) HTTP connections instead of \
                \(configuration.http.maximumConnections): the limit of open files is low (ulimit -n)
                """)
        }
        node.onBatchEnded { [server] in server.flush() }
        node.waits.onBatchEnded { [server] in server.flush() }
    }

    /// Opens the ports for clients, and then those for the other servers.
    func open() async throws {
        try server.start()
        let authenticator = gateway.authenticator
        let authority = ClientPort.Authority(version: { authenticator.version }) { certificate in
            authenticator.grants(
                of: certificate.map {
                    ClientCertificate(subject: $0.subject, otherNames: $0.otherNames)
                })
        }
        try await clientPort?.start(on: node, under: authority)
        try await node.start(with: members)
        gateway.start()
    }
}

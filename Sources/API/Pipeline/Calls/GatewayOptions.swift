import APITypes
package import Access
package import Monitoring
package import Node
import Routes

package struct GatewayOptions: Sendable {
    /// The time limit of every request (`http.request.timeout`). It does not include the time that
    /// a request waits for a change.
    package var requestTimeout = Duration.seconds(10)
    /// The longest time that a request may wait for a change (`http.wait.max`).
    package var maximumWait = Duration.seconds(60)
    package var access = AccessOptions()
    package var budget = RequestBudget.Limits()
    /// The memory for long events that streams have not yet sent.
    package var unreadEventBytes = 256 << 20
    /// The memory for the renderings of documents.
    package var renderingBytes = 128 << 20
    package var audit = AuditOptions()
    /// Whether the port has TLS.
    package var hasTLS = false
    /// The names and addresses that clients may use in `Host`, besides the loopback names.
    package var hosts: [String] = []
    /// `http.cors.origins`: the origins of web pages that may use this server.
    package var origins: [String] = []
    /// Whether znodes can have a TTL (`extendedTypesEnabled`).
    package var extendedTypes = true
    /// `minSessionTimeout` and `maxSessionTimeout`.
    package var sessionTimeout = Duration.seconds(4)...Duration.seconds(40)
    /// The longest timeout that a client can ask for (`http.session.max`).
    package var maxSessionTimeout = Duration.seconds(3_600)
    /// For how long an idempotency key is kept at least (`idempotency.retention`).
    package var keyRetention = Duration.seconds(600)

    /// By how much `jute.maxbuffer` exceeds its default. Znodes and transactions may be so much larger.
    package var extraBytes = 0
    /// The longest body of an import (`http.import.max`).
    package var maximumImportBytes: Int = BodyLimit.usualImportBytes

    /// Why ZooKeeper's clients would lose their access if access were replicated; nil if they would not.
    package var plainPortProblem: String?

    /// `tickTime`, `clientPort` and the folder of the log. They are only shown, by `/commands/conf`.
    package var clientPort: Int?
    package var tick = Duration.seconds(2)
    package var logDirectory = ""

    /// What this node has to know about the members to monitor them.
    package var cluster = ClusterMonitor.Options()
    /// Whether a member on another machine may be added: with `sslQuorum` or `quorum.insecure`.
    package var allowsRemoteMembers = false
    /// Nil without `cluster.managed`.
    package var management: ManagedMemberInfo?
    /// Only the executable has an HTTPS client.
    package var fetchFromIssuer: IssuerFetch = { _ in throw Problem(.badIssuer) }
    /// `cluster.id`; nil if it is not configured.
    package var clusterID: String?
    /// Returns when each of this node's certificates expires, in seconds since 1970.
    package var certificateExpiries: @Sendable () -> [(use: String, time: Int)] = { [] }
    package var setUp: @Sendable () -> MemberSetUp = { MemberSetUp() }
    /// Whether some member should make scheduled backups (`backup.expected`).
    package var expectsBackups: Bool = false
    /// Returns the numbers of the port for ZooKeeper's clients; nil without such a port.
    package var clientPortCounts: @Sendable () -> ClientPortCounts? = { nil }
    /// Asks that port for a report.
    package var clientPortReport:
        @Sendable (ClientPortReport.Details, @escaping @Sendable (ClientPortReport) -> Void) -> Void =
            {
                $1(ClientPortReport())
            }
    package var version = "0"
    /// The versions of the libraries that this program uses.
    package var libraryVersions: [(name: String, version: String)] = []

    package init() {}
}

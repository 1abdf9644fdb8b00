import Access
import Basics
package import HTTPServer
package import Jute
package import Monitoring
package import Node
import NodeCore
package import Synchronization
import Zab

/// The node and the server at which requests arrive.
package final class GatewayContext: Sendable {
    package let node: any NodeInterface
    package let options: GatewayOptions
    package let access: CommittedAccessList
    package let issuedTokens: JWTAuthenticator
    package let authenticator: Authenticator
    package let clientCounts: ClientCounts = ClientCounts()
    package let clientWatch: ClientMonitor
    package let ensembleHeaders: EnsembleHeaders
    package let startedAt = ContinuousClock.now
    /// The value of the header `Aviary-Node`: the id of this node.
    let nodeName: [UInt8]
    /// The result of `KeyRetention`, which `ClusterStateProvider` keeps up to date.
    package let keyRetentionMs: Atomic<Int64>
    private let server = Mutex<WeakServer>(WeakServer())

    private struct WeakServer {
        weak var server: HTTPServer?
    }

    init(_ node: any NodeInterface, _ options: GatewayOptions) {
        self.node = node
        self.options = options
        nodeName = Array(String(node.id).utf8)
        keyRetentionMs = Atomic(options.keyRetention.milliseconds)
        access = CommittedAccessList(node)
        ensembleHeaders = EnsembleHeaders(node, adminToken: options.access.adminToken)
        clientWatch = ClientMonitor(node: node, access: access, counts: clientCounts)
        issuedTokens = JWTAuthenticator(node, access, fetch: options.fetchFromIssuer)
        authenticator = Authenticator(options.access, ensemble: access, issuedTokens: issuedTokens)
    }

    package func attach(_ server: HTTPServer) { self.server.withLock { $0.server = server } }

    package var serverStatistics: HTTPServerStatistics? {
        server.withLock { $0.server }?.statistics
    }

    /// By how much a transaction may exceed the default limit with the present members.
    package var agreedExtraBytes: Int { options.extraBytes == 0 ? 0 : node.status.extraBytes }

    /// This member's report. Lines of `http.tokens` that were taken over have no effect, so they may differ.
    package var setUp: MemberSetUp {
        var (setUp, table) = (options.setUp(), access.table)
        if table.list != nil {
            setUp.tokensDigest = authenticator.file.filter { table.verdicts[$0] == nil }.digest
        }
        if let management = options.management {
            setUp.isJoining = table.list?.members.record(of: management.key)?.stage != .joined
        }
        if issuedTokens.keys.isFailing { setUp.faults.insert(.issuerFails) }
        setUp.clientNotices = clientWatch.notices
        let status = node.status
        setUp.recordTreeUsage(usedPercent: status.treePercent, isFull: status.isTreeFull)
        return setUp
    }

    /// Sends the queued answers.
    package func flush() { server.withLock { $0.server }?.flush() }

    /// The header fields that every answer carries.
    ///
    /// - Parameters:
    ///   - request: The value of `Request-Id`.
    ///   - zxid: The last transaction of the state that was read, or the transaction of a write.
    ///   - isHeld: Whether the request can wait for a change. If so, caches must not store the
    ///     answer.
    ///   - hasStat: Whether to leave room for the fields of a stat.
    /// - Returns: The header fields, to which the resource adds its own.
    package func headers(
        _ request: RequestID, zxid: Zxid, isHeld: Bool, hasStat: Bool = false
    ) -> HTTPResponseHeaders {
        var headers = HTTPResponseHeaders()
        var role = node.roleSummary.role.rawValue
        let retention = keyRetentionMs.load(ordering: .relaxed)
        headers.block = [UInt8](reserving: hasStat ? 1_200 : 480) { fields in
            fields.field("Aviary-Zxid") { $0.put(hexadecimal: UInt64(bitPattern: zxid.rawValue)) }
            fields.field("Aviary-Node") { $0.put(bytes: nodeName) }
            fields.field("Aviary-Role") { value in role.withUTF8 { value.put(.init($0)) } }
            fields.field("Request-Id", request.write)
            fields.field("Cache-Control") {
                isHeld ? $0.put("no-store") : $0.put("private, no-cache")
            }
            fields.field("Vary") { $0.put("Accept, Accept-Encoding") }
            if retention < KeyRetention.usualMs {
                fields.field("Aviary-Key-Retention-Ms") { $0.put(decimal: retention) }
            }
        }
        return headers
    }
}

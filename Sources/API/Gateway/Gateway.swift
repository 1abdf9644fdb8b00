import APITypes
package import Access
import AdminResources
import DataResources
import Dispatch
package import HTTPServer
package import Logging
package import Node
import NodeCore
import PeerTransport
package import Pipeline
import Routes
package import Storage
import Synchronization

/// Serves the HTTP interface of one node.
///
/// Short local reads are answered on the HTTP thread of the request, from the served tree. Writes
/// and linearizable reads are answered on the replica's thread. Waiting reads are answered on the
/// *waits thread*, which is the queue of `WaitService`. The replica's thread and the waits thread
/// send their answers in batches.
package final class Gateway: HTTPHandler {
    let responder: Responder
    let handlers: Handlers
    private let context: GatewayContext
    private let admission: AdmissionControl
    private let freshness: Freshness
    private let dispatcher: Dispatcher
    private let tasks = PeriodicTasks()

    private var node: any NodeInterface { context.node }
    package var authenticator: Authenticator { admission.authenticator }
    /// Nil if access is not replicated.
    package var accessList: AccessList? { context.access.table.list }
    package var auditor: Auditor { responder.auditor }
    package var requestLog: RequestLog { responder.requestLog }

    /// - Parameters:
    ///   - node: The node to serve.
    ///   - options: The settings.
    ///   - snapshots: The snapshots in the node's data directory.
    ///   - members: What the node knows about the others.
    ///   - disk: The disk with the data directory, where uploads are stored.
    ///   - logger: Gets the errors that cannot be reported to a client.
    package init(
        node: any NodeInterface, options: GatewayOptions, snapshots: SnapshotCatalog,
        members: ClusterMonitor, disk: any Disk, logger: Logger
    ) {
        let parts = PipelineParts(
            node: node, options: options, members: members, disk: disk, logger: logger)
        context = parts.context
        admission = parts.admission
        freshness = parts.freshness
        responder = parts.responder
        handlers = Handlers(
            data: DataHandlers(parts, disk: disk, logger: logger),
            admin: AdminHandlers(parts, catalog: snapshots, disk: disk, logger: logger),
            outcomes: responder.outcomes)
        dispatcher = Dispatcher(parts, handler: handlers.handler)
        handlers.data.trees.removeUploads()
    }

    /// Begins the periodic work, after the node has started.
    package func start() {
        tasks.start(pause: SharedTimer.period, of: self) {
            $0.handlers.admin.cluster.watch.checkForClusterChange()
            $0.handlers.admin.cluster.watch.past.saveIfDue()
            $0.freshness.endWaitsIfCutOff()
            $0.context.access.checkExpiryAndRights()
            $0.context.issuedTokens.checkExpiryAndKeys()
        }
        tasks.start(pause: .seconds(1), of: self) {
            $0.responder.metrics.endInterval(
                waiting: $0.node.waits.count,
                isShedding: $0.context.serverStatistics?.isShedding == true)
            $0.handlers.admin.cluster.watch.meter.measure()
            $0.context.clientCounts.sample(now: $0.node.wallClock)
            $0.context.clientWatch.refreshNotices()
        }
        tasks.start(pause: SharedTimer.period, of: handlers.admin.cluster.watch.past) {
            await $0.complete()
        }
        tasks.start(pause: Freshness.confirmationInterval, of: freshness) { $0.confirmStateIfOld() }
    }

    package func stop() async {
        await tasks.stop()
        handlers.admin.cluster.watch.past.saveAtStop()
        await context.issuedTokens.keys.stop()
        auditor.audit.flush()
    }

    /// Sets the HTTP server. It sends the answers of the gateway, and `/metrics` shows its
    /// statistics.
    package func attach(_ server: HTTPServer) {
        context.attach(server)
    }

    /// Replaces the content of `http.tokens`, and ends the waits of clients whose rights have changed.
    ///
    /// - Returns: The earlier content.
    package func replace(_ principals: TokensFileEntries) -> TokensFileEntries {
        defer { node.waits.recheck(nil) }
        return authenticator.replace(principals)
    }

    /// Applies the settings that can change while the node runs.
    package func reload(_ options: GatewayOptions) {
        admission.gate.replace(origins: options.origins)
        admission.rateLimit.set(perSecond: options.access.requestsPerSecond)
    }

    // MARK: HTTPHandler

    package func bodyPolicy(for head: HTTPRequestHead) -> BodyPolicy {
        if head.contentLength == 0 { return .accept(limit: 0) }
        let traits = Resource.traits(of: head)
        let isShort =
            !head.headers.contains("Expect") && head.contentLength ?? .max <= 1 << 10
        if traits.contains(.uploads) || !isShort {
            // Check the head now, so that a bad request is refused before the client sends its
            // body. Anonymous clients must not use up the memory for bodies.
            var credentials = Credentials()
            do throws(Problem) {
                _ = try admission.admit(head, &credentials, countsIfAdmitted: false)
                if traits.contains(.uploads) {
                    return try handlers.data.trees.uploadPolicy(for: credentials)
                }
            } catch var error {
                if error.isOfNewToken, !node.status.isSynchronized {
                    error = Authenticator.unsynchronized
                }
                return .refuse(
                    responder.refuse(
                        head, credentials: credentials,
                        requestID: dispatcher.requestIDs.id(for: head.headers),
                        problem: error))
            }
        }
        return .accept(
            limit: BodyLimit.bytes(for: head, traits, extraBytes: context.options.extraBytes))
    }

    package func handle(_ request: HTTPRequest, _ exchange: HTTPExchange) -> HTTPResponse? {
        dispatcher.answer(request, exchange)
    }

    package func response(to refusal: HTTPRefusal, head: HTTPRequestHead?) -> HTTPResponse {
        responder.refuse(
            Problem(refusal), head: head,
            requestID: dispatcher.requestIDs.id(for: head?.headers ?? HTTPHeaders()))
    }

    package func certificateRefused(from address: String, reason: String) {
        auditor.certificateRefused(from: address, reason: reason)
    }

    package func isEssential(_ head: HTTPRequestHead) -> Bool {
        let traits = Resource.traits(of: head)
        return traits.contains(.essential) || traits.contains(.renews)
    }

    package func onlyReads(_ head: HTTPRequestHead) -> Bool {
        Resource.traits(of: head).contains(.onlyReads)
    }

    /// See `Dispatcher.answer`.
    package func answer(_ request: HTTPRequest, _ client: any HTTPClientHandle) -> HTTPResponse? {
        dispatcher.answer(request, client)
    }
}

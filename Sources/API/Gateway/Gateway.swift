import APITypes
package import Access
import Dispatch
package import HTTPServer
import JSON
import Jute
package import Logging
package import Node
import NodeCore
import PeerTransport
import Replica
package import Storage
import Synchronization
import Zab
import ZnodeTree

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
    /// The methods of `handlers`, in the order of `Resource.all` and of its operations.
    private let methods: [[(method: HTTPMethod, run: Resource.Operation.Run)]]
    private let sessionRights = SessionRights()
    private let requestIDs = RequestIDs()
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
        context = GatewayContext(node, options)
        admission = AdmissionControl(context, logger: logger)
        freshness = Freshness(node)
        let auditor = Auditor(
            AuditLog(options.audit, disk: disk, clock: { node.wallClock }, logger: logger),
            admission.authenticator,
            includesWrites: options.audit.includesWrites)
        responder = Responder(
            context: context, gate: admission.gate, auditor: auditor, freshness: freshness,
            outcomes: OutcomesResource(node: node, members: members),
            logger: logger)
        handlers = Handlers(
            context: context, admission: admission, responder: responder, freshness: freshness,
            members: members, catalog: snapshots, disk: disk,
            logger: logger)
        methods = Resource.all.map { [handlers] in
            $0.operations.map { ($0.method, $0.run(handlers)) }
        }
        handlers.trees.removeUploads()
    }

    /// Begins the periodic work, after the node has started.
    package func start() {
        tasks.start(pause: SharedTimer.period, of: self) {
            $0.handlers.cluster.watch.checkForClusterChange()
            $0.handlers.cluster.watch.past.saveIfDue()
            $0.freshness.endWaitsIfCutOff()
            $0.context.access.checkExpiryAndRights()
            $0.context.issuedTokens.checkExpiryAndKeys()
        }
        tasks.start(pause: .seconds(1), of: self) {
            $0.responder.metrics.endInterval(
                waiting: $0.node.waits.count,
                isShedding: $0.context.serverStatistics?.isShedding == true)
            $0.handlers.cluster.watch.meter.measure()
            $0.context.clientCounts.sample(now: $0.node.wallClock)
            $0.context.clientWatch.refreshNotices()
        }
        tasks.start(pause: SharedTimer.period, of: handlers.cluster.watch.past) {
            await $0.complete()
        }
        tasks.start(pause: Freshness.confirmationInterval, of: freshness) { $0.confirmStateIfOld() }
    }

    package func stop() async {
        await tasks.stop()
        handlers.cluster.watch.past.saveAtStop()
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
                    return try handlers.trees.uploadPolicy(for: credentials)
                }
            } catch var error {
                if error.isOfNewToken, !node.status.isSynchronized {
                    error = Authenticator.unsynchronized
                }
                return .refuse(
                    responder.refuse(
                        head, credentials: credentials, requestID: requestIDs.id(for: head.headers),
                        problem: error))
            }
        }
        return .accept(
            limit: Resource.bodyLimit(for: head, traits, extraBytes: context.options.extraBytes))
    }

    package func handle(_ request: HTTPRequest, _ exchange: HTTPExchange) -> HTTPResponse? {
        answer(request, exchange)
    }

    package func response(to refusal: HTTPRefusal, head: HTTPRequestHead?) -> HTTPResponse {
        responder.refuse(
            Problem(refusal), head: head,
            requestID: requestIDs.id(for: head?.headers ?? HTTPHeaders()))
    }

    package func certificateRefused(from address: String, reason: String) {
        auditor.certificateRefused(from: address, reason: reason)
    }

    package func isEssential(_ head: HTTPRequestHead) -> Bool {
        !Resource.traits(of: head).isDisjoint(with: [.essential, .renews])
    }

    package func onlyReads(_ head: HTTPRequestHead) -> Bool {
        Resource.traits(of: head).contains(.onlyReads)
    }

    // MARK: One request

    /// Answers a request.
    ///
    /// - Parameters:
    ///   - request: The complete request.
    ///   - client: If this method returns nil, the client gets the answer later: exactly once, on
    ///     any thread.
    /// - Returns: The answer, or nil.
    package func answer(_ request: HTTPRequest, _ client: any HTTPClientHandle) -> HTTPResponse? {
        guard request.head.rawQuery?.count ?? 0 > InlineWork.queryBytes else {
            return begin(request, client)
        }
        // The query is long. So begin the request on another queue, because this thread also serves
        // other connections. A long query can have a thousand paths. It takes long to parse them
        // and to begin a wait for each of them.
        let latest = Uptime.now + context.options.requestTimeout
        return postpone(
            request, credentials: Credentials(), requestID: requestIDs.id(for: request.head.headers)
        ) {
            reservation in
            self.responder.queues.queries.async {
                reservation.end()
                if let response = self.begin(request, client, latest: latest) {
                    client.reply(response)
                }
                self.context.flush()
            }
        }
    }

    /// Calls `enqueue` if the budget has capacity for a request that begins later.
    ///
    /// - Returns: Nil, or else the refusal.
    private func postpone(
        _ request: HTTPRequest, credentials: Credentials, requestID: RequestID,
        enqueue: (RequestBudget.Reservation) -> Void
    ) -> HTTPResponse? {
        do {
            let share = try admission.budget.share(
                for: request, of: credentials, parameters: 0, traits: [])
            enqueue(RequestBudget.Reservation(share))
            return nil
        } catch {
            request.receiver?.abandon()
            return responder.refuse(
                request.head, credentials: credentials, requestID: requestID, problem: error)
        }
    }

    /// Begins to answer a request, on any thread.
    ///
    /// - Parameters:
    ///   - request: The complete request.
    ///   - client: Gets the answer if this method returns nil.
    ///   - latest: After this time, the request is refused. Nil for a request that has not waited
    ///     in a queue.
    ///   - hasNewestSecret: Whether this node has just made sure that it knows the ensemble's
    ///     secret and tokens.
    /// - Returns: The answer, or nil if it comes later.
    private func begin(
        _ request: HTTPRequest, _ client: any HTTPClientHandle, latest: Uptime? = nil,
        hasNewestSecret: Bool = false
    ) -> HTTPResponse? {
        let requestID = requestIDs.id(for: request.head.headers)
        var credentials = Credentials()
        let call: Call
        let version = authenticator.version
        do throws(Problem) {
            if let latest, Uptime.now > latest { throw Problem.queuedTooLong }
            let match = try admission.admit(request.head, &credentials, countsIfAdmitted: true)
            call = try Call(
                request: request, match: match, credentials: credentials, requestID: requestID,
                client: client, context: context, budget: admission.budget)
        } catch  where error.isOfNewToken && !hasNewestSecret {
            return postpone(request, credentials: credentials, requestID: requestID) {
                beginWithNewestTokens(
                    request, client: client, requestID: requestID, reservation: $0, after: version,
                    else: error)
            }
        } catch  where error.code == .sessionExpired && !hasNewestSecret {
            return postpone(request, credentials: credentials, requestID: requestID) {
                beginWithNewestSecret(
                    request, client: client, requestID: requestID, reservation: $0)
            }
        } catch {
            request.receiver?.abandon()
            return responder.refuse(
                request.head, credentials: credentials, requestID: requestID, problem: error)
        }
        return responder.answer(call) { () throws(Problem) in try schedule(call) }
    }

    /// Chooses the thread on which an admitted request goes on.
    private func schedule(_ call: Call) throws(Problem) -> Reply {
        if let session = call.session {
            // A client may always end its session.
            if !call.match.traits.contains(.endsSession) {
                try sessionRights.require(session, call)
            }
            node.touch(session)
            // Another node may have opened the session a moment ago. Wait until this node knows it.
            guard node.served.read({ $0.timeout(of: session) != nil }) else {
                return try node.withLiveSession(session) { _ in
                    .queue(.parsing) { () throws(Problem) in try self.dispatch(call) }
                }
            }
        }
        if call.request.body.count > InlineWork.bytes,
            call.key != nil || call.match.traits.contains(.json)
                || ZnodeBody.isEnvelope(call.headers["Content-Type"])
        {
            // Parsing or hashing a long body takes long, and this thread also serves other
            // connections. So continue on another queue.
            return .queue(.parsing) { () throws(Problem) in try self.dispatch(call) }
        }
        return try dispatch(call)
    }

    /// Begins a request again when this node has applied all acknowledged writes. The request's
    /// session token seems to be forged, but another node may have signed it with a secret that is
    /// new.
    private func beginWithNewestSecret(
        _ request: HTTPRequest, client: any HTTPClientHandle, requestID: RequestID,
        reservation: RequestBudget.Reservation
    ) {
        retryAfterLinearizing(
            request, client: client, requestID: requestID, reservation: reservation,
            within: context.options.requestTimeout
        ) {
            $0 == .ready ? nil : self.node.readFailureProblem($0)
        }
    }

    /// The same for an unknown token. If the tokens are still those of `version`, the refusal stands.
    private func beginWithNewestTokens(
        _ request: HTTPRequest, client: any HTTPClientHandle, requestID: RequestID,
        reservation: RequestBudget.Reservation, after version: Int, else refusal: Problem
    ) {
        retryAfterLinearizing(
            request, client: client, requestID: requestID, reservation: reservation,
            within: .seconds(1)
        ) {
            $0 != .ready
                ? Authenticator.unsynchronized
                : self.authenticator.version == version ? refusal : nil
        }
    }

    private func retryAfterLinearizing(
        _ request: HTTPRequest, client: any HTTPClientHandle, requestID: RequestID,
        reservation: RequestBudget.Reservation, within timeout: Duration,
        unless refusal: @escaping @Sendable (ReadOutcome) -> Problem?
    ) {
        node.linearize(timeout: timeout) { outcome in
            self.responder.queues.parsing.async {
                reservation.end()
                if let problem = refusal(outcome) {
                    request.receiver?.abandon()
                    client.reply(
                        self.responder.refuse(
                            request.head, credentials: Credentials(), requestID: requestID,
                            problem: problem))
                } else if let response = self.begin(request, client, hasNewestSecret: true) {
                    client.reply(response)
                }
                self.context.flush()
            }
        }
    }

    private func dispatch(_ call: Call) throws(Problem) -> Reply {
        guard let operation = call.match.operation else { return .now(try answerOptions(call)) }
        if call.key != nil, let replay = handlers.outcomes.replayIfDuplicate(call) { return replay }
        guard let fence = call.fence else { return try run(operation, call) }
        return try .run(aside: node.hasManyChildren(fence.lock)) { () throws(Problem) in
            try self.node.fenced(by: fence, call) { () throws(Problem) in
                try self.run(operation, call)
            }
        }
    }

    private func run(
        _ operation: Resource.Operation, _ call: Call
    ) throws(Problem) -> Reply {
        if !operation.traits.isDisjoint(with: [.json, .uploads]) {
            try ZnodeBody.checkEncoding(call.headers)
        }
        if operation.traits.contains(.unconditional) { try call.refuseConditions() }
        for (method, run) in methods[call.match.place] where method == operation.method {
            return try run(call)
        }
        preconditionFailure("the operation comes from the same table")
    }

    // MARK: Answers

    private func answerOptions(_ call: Call) throws(Problem) -> HTTPResponse {
        if call.match.resource.traits.contains(.readiness),
            !call.headers.contains("Access-Control-Request-Method")
        {
            _ = try handlers.health.ready(call)
        }
        var headers = call.responseHeaders(zxid: node.servedZxid)
        headers.add("Allow", call.match.resource.allowHeader(call.match.target))
        return HTTPResponse(status: 204, headers: headers)
    }

}

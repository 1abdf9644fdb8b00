import APITypes
import Access
import Dispatch
package import HTTPServer
import Node
import Replica
package import Routes
import ZnodeTree

/// Takes a request through its admission, its session, its idempotency key and its fence, to the
/// handler of its operation.
package final class Dispatcher: Sendable {
    package let requestIDs: RequestIDs = RequestIDs()
    private let context: GatewayContext
    private let admission: AdmissionControl
    private let responder: Responder
    /// In the order of `Resource.all` and of its operations.
    private let handlers: [[(method: HTTPMethod, run: OperationHandler)]]
    private let sessionRights: SessionRights = SessionRights()

    private var node: any NodeInterface { context.node }
    private var authenticator: Authenticator { admission.authenticator }

    /// Asks once for the handler of each operation.
    package init(_ parts: PipelineParts, handler: (Resource.Operation.Name) -> OperationHandler) {
        context = parts.context
        admission = parts.admission
        responder = parts.responder
        handlers = Resource.all.map { $0.operations.map { ($0.method, handler($0.name)) } }
    }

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
                || call.headers.announcesEnvelope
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
        if call.key != nil, let replay = responder.outcomes.replayIfDuplicate(call) {
            return replay
        }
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
        if operation.traits.contains(.json) || operation.traits.contains(.uploads) {
            try ZnodeBody.checkEncoding(call.headers)
        }
        if operation.traits.contains(.unconditional) { try call.refuseConditions() }
        return try callHandler(of: operation.method, call)
    }

    private func callHandler(of method: HTTPMethod, _ call: Call) throws(Problem) -> Reply {
        for handler in handlers[call.match.place] where handler.method == method {
            return try handler.run(call)
        }
        preconditionFailure("the operation comes from the same table")
    }

    private func answerOptions(_ call: Call) throws(Problem) -> HTTPResponse {
        if call.match.resource.traits.contains(.readiness),
            !call.headers.contains("Access-Control-Request-Method")
        {
            _ = try callHandler(of: .get, call)
        }
        var headers = call.responseHeaders(zxid: node.servedZxid)
        headers.add("Allow", call.match.resource.allowHeader(call.match.target))
        return HTTPResponse(status: 204, headers: headers)
    }
}

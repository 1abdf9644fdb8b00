import Dispatch
package import HTTPServer
import JSON
import Jute
package import Logging
package import Node
import PeerTransport
import Replica
package import Storage
import Synchronization
import Zab
import ZnodeTree

/// Makes the answer to a request, or returns nil if the answer comes later.
typealias AnswerMaker = @Sendable () throws(Problem) -> HTTPResponse?

/// Serves the HTTP interface of one node.
///
/// Short local reads are answered on the HTTP thread of the request, from the served tree. Writes
/// and linearizable reads are answered on the replica's thread. Waiting reads are answered on the
/// *waits thread*, which is the queue of `WaitService`. The replica's thread and the waits thread
/// send their answers in batches.
package final class Gateway: HTTPHandler {
    let node: any NodeInterface
    let options: GatewayOptions
    let metrics = RequestMetrics()
    let members: Members
    let stateAge = StateAge()
    let readsAfterWaiting = AnswerAllowance()
    private let compressedWaits = AnswerAllowance()
    /// The newest result of `clusterState`, for `recentClusterState`.
    let lastClusterState = Mutex<ClusterState?>(nil)
    /// The entity tag of the cluster's state at the last call of `watchCluster`.
    let watchedClusterTag = Mutex<EntityTag?>(nil)
    let snapshots: SnapshotCatalog
    /// Nil if no backups are configured.
    let backups: BackupSchedule?
    let disk: any Disk
    let memory: MemoryPlan
    let logger: Logger
    package let requestLog: RequestLog
    let tasks = PeriodicTasks()
    let startedAt = ContinuousClock.now
    let gate: OriginCheck
    package let authenticator: Authenticator
    let nonces = NonceLog()
    let budget: RequestBudget
    /// How many `SubtreeRemoval`s are running.
    let removals = Atomic(0)
    /// How many `DownloadSlot`s exist.
    let downloads = Atomic(0)
    /// For each entry of a lock, how many calls of `Entry.withdraw` are not finished.
    let withdrawals = Mutex<[ZnodePath: Int]>([:])
    let restores = RestoreRecord()
    let audit: AuditLog
    /// How often a changed file with certificates or tokens could not be used completely.
    let failedReloads = Atomic(0)
    /// Nil if there is no limit.
    private let rateLimit: RateLimit?
    /// The value of the header `Aviary-Node`: the id of this node.
    let nodeName: [UInt8]
    private let requestIDs = RequestIDs()
    private let server = Mutex<WeakServer>(WeakServer())
    /// The total size, in bytes, of the long pieces that event streams are still sending, see
    /// `EventStream.reserve`.
    let unreadEvents = Atomic(0)

    private struct WeakServer {
        weak var server: HTTPServer?
    }

    /// - Parameters:
    ///   - node: The node to serve.
    ///   - options: The settings.
    ///   - snapshots: The snapshots in the node's data directory.
    ///   - backups: The scheduled backups.
    ///   - disk: The disk with the data directory, where uploads are stored.
    ///   - logger: Gets the errors that cannot be reported to a client.
    package init(
        node: any NodeInterface, options: GatewayOptions, snapshots: SnapshotCatalog,
        backups: BackupSchedule? = nil, disk: any Disk, logger: Logger
    ) {
        self.node = node
        self.options = options
        self.snapshots = snapshots
        self.backups = backups
        self.disk = disk
        memory = ProcessMemory(on: disk).plan
        self.logger = logger
        budget = RequestBudget(options.budget)
        requestLog = RequestLog(logger)
        gate = OriginCheck(hosts: options.hosts, origins: options.origins, hasTLS: options.hasTLS)
        authenticator = Authenticator(options.access)
        audit = AuditLog(options.audit, disk: disk, logger: logger)
        rateLimit = options.access.requestsPerSecond.map(RateLimit.init)
        nodeName = Array(String(node.id).utf8)
        members = Members(node, options.cluster, backups: backups)
        removeUploads()
    }

    /// Sets the HTTP server. It sends the answers of the gateway, and `/metrics` shows its
    /// statistics.
    package func attach(_ server: HTTPServer) {
        self.server.withLock { $0.server = server }
    }

    var serverStatistics: HTTPServerStatistics? {
        server.withLock { $0.server }?.statistics
    }

    // MARK: HTTPHandler

    package func bodyPolicy(for head: HTTPRequestHead) -> BodyPolicy {
        if head.contentLength == 0 { return .accept(limit: 0) }
        let traits = Resource.traits(of: head)
        let isShort =
            !head.headers.contains("Expect") && head.contentLength ?? .max <= 1 << 10
        if traits.contains(.uploads) || !isShort {
            // Check the head now, so that a bad request is refused before the client sends its
            // body. Strangers must not use up the memory for bodies.
            var credentials = Credentials()
            do throws(Problem) {
                _ = try admit(head, &credentials, countsIfAdmitted: false)
                if traits.contains(.uploads) { return try uploadPolicy() }
            } catch {
                return .refuse(refuse(head, credentials, requestIDs.id(for: head.headers), error))
            }
        }
        // These requests need no body, and some of them need no role.
        if [.get, .head, .options].contains(head.method) { return .accept(limit: 4 << 10) }
        let isJSON = traits.contains(.json) || ZnodeBody.isEnvelope(head.headers["Content-Type"])
        let extra = options.extraBytes
        return .accept(
            limit: isJSON ? ZnodeBody.largestJSON + 2 * extra : ZnodeBody.largestZnode + extra)
    }

    package func handle(_ request: HTTPRequest, _ exchange: HTTPExchange) -> HTTPResponse? {
        answer(request, exchange)
    }

    package func response(to refusal: HTTPRefusal, head: HTTPRequestHead?) -> HTTPResponse {
        let problem = Problem(refusal)
        var response = response(to: problem, requestIDs.id(for: head?.headers ?? HTTPHeaders()))
        guard let head else { return response }
        account(for: &response, problem.code, head, Credentials())
        gate.allow(head.headers, to: &response)
        return response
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
    package func answer(_ request: HTTPRequest, _ client: any Client) -> HTTPResponse? {
        guard request.head.rawQuery?.count ?? 0 > Self.shortQueryBytes else {
            return begin(request, client)
        }
        // The query is long. So begin the request on another queue, because this thread also serves
        // other connections. A long query can have a thousand paths. It takes long to parse them
        // and to begin a wait for each of them.
        let latest = ContinuousClock.now + options.requestTimeout
        return postpone(request, Credentials(), requestIDs.id(for: request.headers)) {
            reservation in
            Self.queries.async {
                reservation.end()
                if let response = self.begin(request, client, latest: latest) {
                    client.reply(response)
                }
                self.flush()
            }
        }
    }

    /// Calls `enqueue` if the budget has room for a request that begins later.
    ///
    /// - Returns: Nil, or else the refusal.
    private func postpone(
        _ request: HTTPRequest, _ credentials: Credentials, _ requestID: ArraySlice<UInt8>,
        _ enqueue: (RequestBudget.Reservation) -> Void
    ) -> HTTPResponse? {
        do {
            let share = try budget.share(
                for: request, of: credentials, parameters: 0, traits: [])
            enqueue(RequestBudget.Reservation(share))
            return nil
        } catch {
            request.receiver?.abandon()
            return refuse(request.head, credentials, requestID, error)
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
    ///     secret.
    /// - Returns: The answer, or nil if it comes later.
    private func begin(
        _ request: HTTPRequest, _ client: any Client, latest: ContinuousClock.Instant? = nil,
        hasNewestSecret: Bool = false
    ) -> HTTPResponse? {
        let requestID = requestIDs.id(for: request.headers)
        var credentials = Credentials()
        let call: Call
        do throws(Problem) {
            if let latest, ContinuousClock.now > latest { throw Problem.queuedTooLong }
            let match = try admit(request.head, &credentials, countsIfAdmitted: true)
            call = try Call(request, match, credentials, requestID, client, self)
        } catch  where error.code == .sessionExpired && !hasNewestSecret {
            return postpone(request, credentials, requestID) {
                beginWithNewestSecret(request, client, requestID, $0)
            }
        } catch {
            request.receiver?.abandon()
            return refuse(request.head, credentials, requestID, error)
        }
        if let session = call.session {
            node.touch(session)
            // Another node may have opened the session a moment ago. Wait until this node knows it.
            guard node.served.read({ $0.timeout(of: session) != nil }) else {
                whenKnown(session, call) { _ in
                    self.continueOnQueue(call, Self.parsing) { self.resume(call) }
                }
                return nil
            }
        }
        if request.body.count > Self.shortWorkBytes,
            call.key != nil || call.match.traits.contains(.json)
                || ZnodeBody.isEnvelope(call.headers["Content-Type"])
        {
            // Parsing or hashing a long body takes long, and this thread also serves other
            // connections. So continue on another queue.
            continueOnQueue(call, Self.parsing) { self.resume(call) }
            return nil
        }
        return result(call) { () throws(Problem) in try dispatch(call) }
    }

    /// Like `admit`, and counts a refused request for `http.rate.max`. With `countsIfAdmitted`,
    /// also counts an admitted one.
    private func admit(
        _ head: HTTPRequestHead, _ credentials: inout Credentials, countsIfAdmitted: Bool
    ) throws(Problem) -> MatchedRequest {
        let match: MatchedRequest
        do {
            match = try admit(head, &credentials)
        } catch {
            try rateLimit?.admit(head, credentials)
            throw error
        }
        let isExempt =
            match.traits.contains(.essential) && head.headers.byteCount <= RequestBudget.smallBytes
        if countsIfAdmitted, !isExempt { try rateLimit?.admit(head, credentials) }
        return match
    }

    /// Begins a request again when this node has applied all acknowledged writes. The request's
    /// session token seems to be forged, but another node may have signed it with a secret that is
    /// new.
    private func beginWithNewestSecret(
        _ request: HTTPRequest, _ client: any Client, _ requestID: ArraySlice<UInt8>,
        _ reservation: RequestBudget.Reservation
    ) {
        node.linearize(timeout: options.requestTimeout) { outcome in
            Self.parsing.async {
                reservation.end()
                if outcome != .ready {
                    request.receiver?.abandon()
                    let problem = self.unconfirmed(outcome)
                    client.reply(self.refuse(request.head, Credentials(), requestID, problem))
                } else if let response = self.begin(request, client, hasNewestSecret: true) {
                    client.reply(response)
                }
                self.flush()
            }
        }
    }

    /// The answer to a request that is refused because of its head.
    private func refuse(
        _ head: HTTPRequestHead, _ credentials: Credentials, _ requestID: ArraySlice<UInt8>,
        _ problem: Problem
    ) -> HTTPResponse {
        var response = response(to: problem, requestID)
        metrics.count(nil, head.method, status: response.status, duration: nil)
        requestLog.add(head, requestID, refusedWith: problem.code)
        account(for: &response, problem.code, head, credentials)
        gate.allow(head.headers, to: &response)
        return response
    }

    /// Sends the queued answers.
    func flush() { server.withLock { $0.server }?.flush() }

    /// Continues a request that `begin` has moved to another queue.
    private func resume(_ call: Call) {
        complete(call) { () throws(Problem) in try dispatch(call) }
    }

    private func dispatch(_ call: Call) throws(Problem) -> HTTPResponse? {
        guard let operation = call.match.operation else { return try options(call) }
        if replayIfCopy(call) { return nil }
        guard let fence = call.fence else { return try run(operation, call) }
        return try answer(call, aside: isCrowded(fence.lock)) { () throws(Problem) in
            try self.fenced(by: fence, call) { () throws(Problem) in try self.run(operation, call) }
        }
    }

    private func run(
        _ operation: Resource.Operation, _ call: Call
    ) throws(Problem) -> HTTPResponse? {
        if !operation.traits.isDisjoint(with: [.json, .uploads]) {
            try ZnodeBody.checkEncoding(call.headers)
        }
        if operation.traits.contains(.unconditional) { try call.refuseConditions() }
        return try operation.run(self)(call)
    }

    // MARK: Answers

    /// Counts an answer in the metrics and in the audit log, compresses it, and adds the header
    /// fields that depend only on the request.
    private func finish(_ response: inout HTTPResponse, _ call: Call, problem: ProblemCode? = nil) {
        // If a request can wait for a change, do not measure its duration. This duration does not
        // depend on the speed of the server.
        let duration = call.wait == nil ? ContinuousClock.now - call.request.head.receivedAt : nil
        metrics.count(call.match.place, call.method, status: response.status, duration: duration)
        requestLog.add(call, status: response.status, problem, duration: duration)
        if let wait = call.wait {
            response.headers.add("Preference-Applied", WaitPreference.applied(wait))
        }
        if let age = call.age.withLock({ $0 }) {
            response.headers.add("Aviary-Age-Ms", String(age.milliseconds))
        }
        if call.wait == nil {
            response.compress(for: call.headers)
        } else if response.body.count > Self.shortWorkBytes, !compressedWaits.isUsedUp {
            // One thread makes the answers of most waits, perhaps thousands at once.
            compressedWaits.use(response.body.count)
            response.compress(for: call.headers)
        }
        account(
            for: &response, problem, call.request.head, call.credentials, as: auditKind(of: call))
        gate.allow(call.headers, to: &response)
    }

    /// Makes the answer to a request and sends it. If an operation calls this method, the operation
    /// itself must return nil, because a request is answered only once.
    ///
    /// - Parameters:
    ///   - call: The request.
    ///   - make: Makes the answer, or returns nil if the answer comes later.
    func complete(_ call: Call, _ make: () throws(Problem) -> HTTPResponse?) {
        if let response = result(call, make) { call.client.reply(response) }
    }

    /// The answer that `make` returns, or an answer with the problem that `make` throws. Nil if
    /// `make` returns nil.
    private func result(
        _ call: Call, _ make: () throws(Problem) -> HTTPResponse?
    ) -> HTTPResponse? {
        do throws(Problem) {
            guard var response = try make() else { return nil }
            finish(&response, call)
            return response
        } catch {
            if delayRefusal(error, call) { return nil }
            call.request.receiver?.abandon()
            var problem = error
            // A client that asks about a key wants to know the outcome of the key's write.
            if case .key = call.match.target, problem.outcome == .notApplied {
                problem.outcome = .unknown
            }
            var response = response(to: problem, call.requestID, isHeld: call.wait != nil)
            finish(&response, call, problem: error.code)
            return response
        }
    }

    /// Like `complete`, but answers with a problem.
    func fail(_ call: Call, _ problem: Problem) {
        complete(call) { () throws(Problem) in throw problem }
    }

    /// Like `complete`, but makes the answer on the waits thread, which also sends it. Use this on
    /// threads that do not call `flush`. `make` must be quick, because the waits thread answers all
    /// waiting requests.
    func completeLater(_ call: Call, _ make: @escaping AnswerMaker) {
        node.waits.perform { self.complete(call, make) }
    }

    /// The header fields that every answer carries.
    ///
    /// - Parameters:
    ///   - request: The value of `Request-Id`.
    ///   - zxid: The last transaction of the state that was read, or the transaction of a write.
    ///   - isHeld: Whether the request can wait for a change. If so, caches must not store the
    ///     answer.
    /// - Returns: The header fields, to which the resource adds its own.
    func headers(
        _ request: ArraySlice<UInt8>, zxid: Zxid, isHeld: Bool
    ) -> HTTPResponseHeaders {
        var headers = HTTPResponseHeaders(reservingBytes: 512)
        var digits: [UInt8] = []
        digits.append(hexadecimal: UInt64(bitPattern: zxid.rawValue))
        headers.add("Aviary-Zxid", bytes: digits)
        headers.add("Aviary-Node", bytes: nodeName)
        headers.add("Aviary-Role", node.standing.role.rawValue)
        headers.add("Request-Id", bytes: request)
        headers.add("Cache-Control", isHeld ? "no-store" : "private, no-cache")
        headers.add("Vary", "Accept, Accept-Encoding")
        return headers
    }

    /// The header fields that every answer to this request carries.
    func headers(_ call: Call, zxid: Zxid) -> HTTPResponseHeaders {
        headers(call.requestID, zxid: zxid, isHeld: call.wait != nil)
    }

    func response(
        _ call: Call, status: Int = 200, zxid: Zxid, tag: EntityTag? = nil,
        type: StaticString = "application/json", _ body: [UInt8]
    ) -> HTTPResponse {
        var headers = headers(call, zxid: zxid)
        headers.add("Content-Type", type)
        if let tag { headers.add("ETag", bytes: tag.text) }
        return HTTPResponse(status: status, headers: headers, body: body)
    }

    func json(
        _ call: Call, status: Int = 200, zxid: Zxid, tag: EntityTag? = nil,
        reserving capacity: Int = 256, _ members: (inout JSONWriter) -> Void
    ) -> HTTPResponse {
        var body = JSONWriter.line(reserving: capacity, members)
        // A slow client keeps the whole buffer, but only its content counts for `http.memory.max`.
        if body.capacity > 2 * body.count + 4_096 {
            body = body.withUnsafeBufferPointer { Array($0) }
        }
        return response(call, status: status, zxid: zxid, tag: tag, body)
    }

    /// An answer without a body.
    func done(_ call: Call, zxid: Zxid) -> HTTPResponse {
        HTTPResponse(status: 204, headers: headers(call, zxid: zxid))
    }

    func text(_ call: Call, status: Int = 200, zxid: Zxid, _ body: String) -> HTTPResponse {
        response(
            call, status: status, zxid: zxid, type: "text/plain; charset=utf-8", Array(body.utf8))
    }

    var servedZxid: Zxid { node.served.read { $0.lastApplied } }

    private func response(
        to problem: Problem, _ requestID: ArraySlice<UInt8>, isHeld: Bool = false
    ) -> HTTPResponse {
        problem.response(
            adding: headers(requestID, zxid: problem.zxid ?? servedZxid, isHeld: isHeld))
    }

    private func options(_ call: Call) throws(Problem) -> HTTPResponse {
        // HAProxy checks health with this method.
        if call.match.resource.address == "/readyz",
            !call.headers.contains("Access-Control-Request-Method")
        {
            _ = try ready(call)
        }
        var headers = headers(call, zxid: servedZxid)
        headers.add("Allow", call.match.resource.allow(call.match.target))
        return HTTPResponse(status: 204, headers: headers)
    }

    /// `GET /v1/problems/{code}`: the explanation of a problem code.
    func explainProblem(_ call: Call) throws(Problem) -> HTTPResponse {
        guard case .name(let name) = call.match.target, let code = ProblemCode.named(name)
        else { throw Problem(.noRoute) }
        return text(call, zxid: servedZxid, code.page)
    }
}

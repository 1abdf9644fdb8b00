package import APITypes
package import Access
import Basics
package import HTTPServer
package import Jute
import Node
package import Replica
package import Routes
import Synchronization
import Text

/// A request whose head has been parsed and checked. Only its `notes` change.
///
/// This is a class, because many closures keep the request. A struct would be copied into each
/// closure, and one copy takes longer than most steps of a request.
package final class Call: Sendable {
    package let context: GatewayContext
    package let request: HTTPRequest
    package let match: MatchedRequest
    /// The value of the answer's header `Request-Id`.
    package let requestID: RequestID
    package let credentials: Credentials
    /// The session whose token is in `Aviary-Session`.
    package let session: SessionID?
    /// The lock that the client must hold for its write (header `Aviary-Fence`). Nil if the request
    /// names no lock.
    let fence: Fence?
    /// The header `Idempotency-Key`.
    package let key: IdempotencyKey?
    let message: WriteMessage?
    /// The header `Aviary-Purpose`.
    package let statedPurpose: Purpose?
    /// The longest time that the request waits for a change. Nil if it must be answered
    /// immediately.
    package let wait: Duration?
    /// The time limit of the request, without its wait.
    private let timeout: Duration
    /// When the time is over that the client has allowed. Nil if the client has stated no limit, or
    /// if the request may wait. Each step of the request then has the whole `timeout`.
    private let deadline: Uptime?
    package let client: any HTTPClientHandle
    /// When the body was complete.
    package let receivedAt: Uptime
    let notes: CallNotes = CallNotes()
    /// Keeps the session alive until the request is over.
    private let use: SessionUse?
    private let share: RequestBudget.Share

    init(
        request: borrowing HTTPRequest, match: borrowing MatchedRequest,
        credentials: borrowing Credentials,
        requestID: RequestID, client: any HTTPClientHandle,
        context: GatewayContext, budget: borrowing RequestBudget
    ) throws(Problem) {
        share = try budget.share(
            for: request, of: credentials, parameters: match.query.count,
            traits: match.traits)
        let (headers, traits, query) = (request.head.headers, match.traits, match.query)
        self.context = context
        self.request = copy request
        self.requestID = requestID
        self.client = client
        self.match = copy match
        self.credentials = copy credentials
        receivedAt = request.head.contentLength == 0 ? request.head.receivedAt : .now
        // A client that has lost the role for sessions must not be able to keep its session alive.
        // And a request that is served above all limits must not wait for a session.
        let ignoresSession = credentials.role < .write || traits.contains(.essential)
        session = try ignoresSession ? nil : context.node.session(headers)
        fence = try Fence.parse(headers)
        if let fence { try credentials.require(.read, at: fence.lock) }
        key = try IdempotencyKey.parse(headers, credentials)
        message =
            request.head.method == .get
            ? nil : headers["Aviary-Message"].flatMap { WriteMessage($0, at: context.node) }
        statedPurpose = request.head.method == .get ? nil : try Call.purpose(headers, traits)
        wait =
            traits.contains(.waits)
            ? try WaitPreference.parse(
                headers: headers, query: query, maximum: context.options.maximumWait
            )
            : nil
        let stated = try Call.timeout(headers, query)
        timeout = min(stated ?? context.options.requestTimeout, context.options.requestTimeout)
        deadline = stated != nil && wait == nil ? receivedAt + timeout : nil
        use =
            session == nil
            ? nil : context.node.sessionUses.begin(session, silence: { client.peerSilence })
    }

    private static func purpose(_ headers: HTTPHeaders, _ traits: Resource.Traits) throws(Problem)
        -> Purpose?
    {
        guard traits.contains(.withPurpose) || traits.contains(.document),
            let text = headers["Aviary-Purpose"]
        else { return nil }
        if isSame(text, as: "edit") { return .edit }
        if isSame(text, as: "deploy"), traits.contains(.document) { return .apply }
        throw Problem(.badRequest, "Aviary-Purpose must be edit, or deploy for a document.")
    }

    /// Reads `?timeout=` or `Request-Timeout`.
    private static func timeout(_ headers: HTTPHeaders, _ query: Query) throws(Problem) -> Duration?
    {
        if let stated = try query.duration("timeout") { return stated }
        guard let text = headers["Request-Timeout"] else { return nil }
        guard
            let stated = parseMilliseconds(text)
                ?? String(ascii: text).flatMap({ Duration(parsing: $0) })
        else {
            throw Problem(.badRequest, "Request-Timeout must be a duration, such as 2s or 500ms.")
        }
        return stated
    }

    /// Reads `1000ms`, which the clients send with each request, without making a string.
    private static func parseMilliseconds(_ text: ArraySlice<UInt8>) -> Duration? {
        text.withUnsafeBufferPointer { text in
            let digits = text.dropLast(2)
            guard 1...9 ~= digits.count, digits.allSatisfy(isDigit),
                isSame(text.suffix(2), as: "ms")
            else { return nil }
            return .milliseconds(digits.reduce(0) { 10 * $0 + Int($1 - UInt8(ascii: "0")) })
        }
    }

    /// For how long the next step of the request may wait for other members. Even after the
    /// deadline, a step gets enough time to succeed in a healthy ensemble.
    package var timeLeft: Duration { max(.milliseconds(50), deadline.map { $0 - .now } ?? timeout) }

    /// Notes that the request now waits for other members, and returns the time.
    @discardableResult
    package func markQuorumWaitStart() -> Uptime {
        let now = Uptime.now
        notes.askedAt.withLock { $0 = $0 ?? now }
        return now
    }

    package var method: HTTPMethod { request.head.method }
    package var query: Query { match.query }
    package var headers: HTTPHeaders { request.head.headers }
    /// See `EntityTag.named`.
    package var ensemble: UInt32 { context.node.served.nameInTags }
    package var identities: [Identity] { credentials.identities }
    /// What the replica must know about the client for a write.
    package var caller: Caller {
        var caller = Caller(
            identities: identities, session: session, fence: fence?.path,
            hasLeft: { [client] in client.hasLeft })
        if request.wasJustConnected {
            caller.wasJustConnected =
                Uptime.now < request.head.receivedAt + .milliseconds(1)
        }
        if let principal = credentials.principal {
            caller.hasLostRights = credentials.areOutdated
            caller.subtrees = credentials.subtrees(with: .write)
            caller.identities.append(Identity(author: principal.name))
        }
        // The handlers of the routes with this parameter have refused a malformed one.
        if query.count > 0 { caller.mayRetype = (try? query.flag("retype")) == true }
        if case .kept(let text) = message { caller.identities.append(Identity(message: text)) }
        if let purpose { caller.identities.append(Identity(purpose: purpose)) }
        caller.key = key.map { ($0, fingerprint) }
        return caller
    }

    /// The purpose that the headers show. A stated one wins, so a deployment can run under a lock.
    package var purpose: Purpose? { statedPurpose ?? (fence == nil ? nil : .program) }

    /// `caller`, for a write as the client has sent it. Compiled requests have further conditions.
    package func caller(of write: Write) -> Caller {
        var caller = caller
        if purpose == nil, write.isOfProgram {
            caller.identities.append(Identity(purpose: .program))
        }
        return caller
    }

    /// Like `caller`, but ACLs do not apply (identity `super`), and the entries of locks may be
    /// written. Before you use this value, check that the client is allowed to do the write.
    package var administrator: Caller {
        var caller = caller
        caller.identities.append(Identity(scheme: "super", id: ""))
        caller.mayWriteEntries = true
        return caller
    }

    /// The answer to a write is always sent, so its memory is reserved before the write.
    func reserveAnswer(bytes: Int) throws(Problem) {
        // A request can be planned a second time.
        notes.answerMemory.withLock { $0 = .nothing }
        guard let memory = client.reserveAnswer(bytes: bytes) else {
            throw Problem(.overloaded, "The node has no memory for the answer to this transaction.")
        }
        notes.answerMemory.withLock { $0 = memory }
    }

    package func setAuditSubject(subtree: ZnodePath, movedFrom: ZnodePath? = nil, isDryRun: Bool) {
        notes.subject.withLock { $0 = (subtree, movedFrom, isDryRun) }
    }

    /// Ends a long request whose client has lost the rights with which the request began.
    func requireCurrentRights() throws(Problem) {
        try context.authenticator.requireCurrent(credentials)
    }

    /// Refuses a client that is not an administrator. For requests about a session or a lock that
    /// the client does not own.
    package func requireAdministrator() throws(Problem) {
        try credentials.require(.admin)
        notes.actsForOwner.store(true, ordering: .relaxed)
    }

    /// Refuses a request that has one of the headers `names`.
    ///
    /// These headers are conditions for a write. If a resource ignored a condition that it does not
    /// support, the client could overwrite a newer value.
    package func refuseConditions(_ names: [StaticString] = ["If-Match", "If-None-Match"])
        throws(Problem)
    {
        for name in names where headers.contains(name) {
            throw Problem(.badRequest, "This request does not support the header \(name).")
        }
    }
}

// The parameter in the path of the URL. Each resource has at most one, see `Resource.all`.
extension Call {
    package var path: ZnodePath {
        guard case .path(let path) = match.target else { preconditionFailure("no path") }
        return path
    }

    package var member: PeerID {
        guard case .member(let id) = match.target else { preconditionFailure("no member") }
        return id
    }

    /// The session in the path of the URL. The client's own session is `session`.
    package var sessionID: SessionID {
        guard case .session(let id) = match.target else { preconditionFailure("no session") }
        return id
    }
}

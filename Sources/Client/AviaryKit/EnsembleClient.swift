import Synchronization

/// Sends requests to whichever node can serve them.
///
/// A write goes to another node only if it certainly had no effect, if it has an idempotency key,
/// or if it is marked as repeatable.
public final class EnsembleClient: Sendable {
    /// The time after a limit in which a call may learn a write's outcome, or leave a queue.
    static let allowance: Duration = CallState.allowance

    /// The configured addresses, without the members that the client has learned.
    public let endpoints: [AviaryEndpoint]
    private let settings: ClientSettings
    private let memory: Mutex<ClientMemory>
    private let keySlots: KeySlots = KeySlots()
    let writes: WriteCount
    let spellings: NumberSpellings = NumberSpellings()
    let idleSessions: IdleSessions = IdleSessions()

    /// A client with a transport of your own. The module `AviaryClient` has a simpler initializer.
    ///
    /// - Parameters:
    ///   - endpoints: The addresses, in the order in which they are tried.
    ///   - token: The token, or `@FILE` for a file that is read again when it changes.
    ///   - transport: Sends single requests.
    ///   - timeout: The limit of a call. With zero, each address is asked once.
    ///   - keepsOrder: Subscriptions and registrations use this order too, and not a random one.
    ///   - values: The default of `values` for documents.
    ///   - onTrouble: Hears of outages that are waited out.
    /// - Throws: `usage` if the token file cannot be read.
    public convenience init(
        _ endpoints: [AviaryEndpoint], token: String?, transport: any AviaryTransport,
        timeout: Duration = .seconds(10), keepsOrder: Bool = false,
        values: DocumentValue.Form? = nil,
        onTrouble: @escaping @Sendable (String) -> Void
    ) throws(AviaryError) {
        let token = withoutBlanks(token ?? "")
        let file = token.hasPrefix("@") ? try TokenFile(String(token.dropFirst())) : nil
        let credentials = token.isEmpty || file != nil ? [:] : ["Authorization": "Bearer " + token]
        var settings = ClientSettings(
            endpoints, credentials: credentials, tokenFile: file, transport: transport,
            timeout: timeout, keepsOrder: keepsOrder, values: values, wording: nil,
            report: onTrouble)
        settings.nodes = SharedNodes(KnownNodes(endpoints, isVerified: true))
        self.init(settings)
    }

    package convenience init(_ settings: ClientSettings) {
        let nodes = settings.nodes.current
        let order = AddressOrder(settings.onlyNode.map { [$0] } ?? nodes.all, of: nodes)
        self.init(settings, order: order, writes: WriteCount())
    }

    private init(_ settings: ClientSettings, order: AddressOrder, writes: WriteCount) {
        self.settings = settings
        self.writes = writes
        endpoints = settings.endpoints
        memory = Mutex(ClientMemory(order: order))
    }

    /// A client for one subscription or registration. It shares the connections, and tries the nodes
    /// in a random order of its own.
    package func withRandomNodeOrder() -> EnsembleClient {
        if settings.keepsOrder || memory.withLock({ $0.order.isRandom }) { return self }
        var random = settings.environment.random()
        let nodes = knownNodes
        let order = AddressOrder(nodes.all.shuffled(using: &random), of: nodes, isRandom: true)
        return EnsembleClient(settings, order: order, writes: writes)
    }

    /// A client whose writes have this message.
    package func withWriteMessage(_ message: String) -> EnsembleClient {
        var settings = settings
        // A node stores less than this, and refuses a very long header.
        let beginning = String(message.unicodeScalars.prefix(300))
        settings.headers["Aviary-Message"] = Request.escaped(beginning.utf8)
        return EnsembleClient(settings)
    }

    /// A client for one node of any ensemble, perhaps with another token.
    package func pinned(_ endpoint: Endpoint, token: String? = nil) -> EnsembleClient {
        var settings = settings
        settings.nodes = SharedNodes(KnownNodes([endpoint], isVerified: false))
        if let token {
            settings.headers["Authorization"] = "Bearer " + token
            settings.tokenFile = nil
        }
        return Self.client(for: endpoint, settings)
    }

    /// A client that asks only this one of the ensemble's nodes.
    package func only(_ endpoint: Endpoint) -> EnsembleClient {
        Self.client(for: endpoint, settings)
    }

    private static func client(for node: Endpoint, _ settings: ClientSettings) -> EnsembleClient {
        var settings = settings
        (settings.endpoints, settings.onlyNode) = ([node], node)
        settings.statedTimeout = settings.timeout
        return EnsembleClient(settings)
    }

    package var knownNodes: KnownNodes { settings.nodes.current }

    /// Whether one of the addresses has turned out to belong to another ensemble.
    package var hasMetStranger: Bool { knownNodes.hasMetStranger }

    /// For how long a request is tried again.
    var timeout: Duration { settings.timeout }

    /// Hears of trouble that the client deals with by itself.
    var report: @Sendable (String) -> Void { settings.report }

    /// The file from which the token is read again.
    package var tokenPath: String? { settings.tokenFile?.changingPath }

    var hasTokenFile: Bool { settings.tokenFile?.reading.canChange == true }

    /// The nodes in a random order, unless the client keeps the given one.
    var spreadEndpoints: [Endpoint] {
        let nodes = knownNodes
        return settings.keepsOrder ? nodes.all : nodes.ranked(nodes.all.shuffled())
    }

    /// The node that the next request goes to.
    var preferredEndpoint: Endpoint? { memory.withLock { $0.order.first } }

    func valueForm(_ stated: DocumentValue.Form?) -> DocumentValue.Form {
        stated ?? settings.values ?? .exact
    }

    /// The parameter `values` of a write. A value that was read as text would lose its type.
    func formOfWrite(_ stated: DocumentValue.Form?) throws(AviaryError) -> String {
        guard valueForm(stated) == .exact else {
            throw AviaryError(
                .usage, code: .badParameter,
                "the view text is only for reading; write with values: .exact")
        }
        return DocumentValue.Form.exact.rawValue
    }

    /// Returns the first answer that is not a temporary failure.
    ///
    /// - Parameters:
    ///   - request: The request.
    ///   - limit: Replaces the timeout of the client. With zero, each address is asked once.
    /// - Returns: A node's answer with a status below 400.
    /// - Throws: The node's problem, or the reasons why no node could answer.
    public func send(_ request: AviaryRequest, within limit: Duration? = nil)
        async throws(AviaryError) -> AviaryAnswer
    {
        let persistence = Persistence(request, outlastsOutages: false, reportsOutage: false)
        return try await call(request, limit: limit, persistence: persistence)
    }

    /// Like `send`, for a write of znodes that gets an idempotency key, or the next write of a slot.
    package func sendOnce(_ request: Request, within limit: Duration? = nil)
        async throws(AviaryError) -> Answer
    {
        let now = settings.environment.now
        let slot = keySlots.take(token: settings.tokenFile?.reading.token, now: now())
        let answer = try await send(request.once(through: slot), within: limit)
        keySlots.keepIfOffered(slot, in: answer, now: now())
        return answer
    }

    /// Like `send`, but continues until a node answers, or until the request's deadline. Unless
    /// `isQuiet`, reports an outage once.
    package func sendUntilAnswered(_ request: Request, isQuiet: Bool = false)
        async throws(AviaryError) -> Answer
    {
        let persistence = Persistence(request, outlastsOutages: true, reportsOutage: !isQuiet)
        return try await call(request, limit: nil, persistence: persistence)
    }

    /// Performs the actions of a `CallState`.
    private func call(_ request: Request, limit: Duration?, persistence: Persistence)
        async throws(AviaryError) -> Answer
    {
        var state = CallState(
            request, limit: limit, persistence: persistence, settings: settings,
            now: settings.environment.now())
        var input = CallState.Input.begin
        while true {
            switch step(&state, input) {
            case .send(let request, let node, let timeout):
                input = .replied(
                    await settings.transport.send(request, to: node, patience: timeout))
            case .sleep(let duration):
                await settings.environment.sleep(duration)
                input = .awoke
            case .finish(let result):
                return try result.get()
            }
        }
    }

    private func step(_ state: inout CallState, _ input: CallState.Input) -> CallState.Action {
        let tokenFile = settings.tokenFile?.reading
        let (action, notes, newList) = memory.withLock { memory in
            settings.nodes.known.withLock { nodes in
                var context = CallContext(
                    now: settings.environment.now(), random: settings.environment.random(),
                    isCancelled: Task.isCancelled, tokenFile: tokenFile, memory: memory,
                    nodes: nodes)
                let action = state.step(input, &context)
                let isNew = context.nodes.tag != nodes.tag
                (memory, nodes) = (context.memory, context.nodes)
                return (action, context.notes, isNew ? nodes.list : nil)
            }
        }
        for note in notes { carryOut(note) }
        if let newList { settings.nodes.onList(newList) }
        return action
    }

    private func carryOut(_ note: CallContext.Note) {
        switch note {
        case .tokenAccepted:
            settings.tokenFile?.noteSuccess()
        case .awaitsReplacement(let token):
            guard let file = settings.tokenFile, file.isNewRefusal(of: token) else { return }
            report("the token in \(file.path) is refused; waiting 30 s for a new one")
        case .writeConfirmed:
            writes.add()
        case .report(let text):
            report(text)
        }
    }
}

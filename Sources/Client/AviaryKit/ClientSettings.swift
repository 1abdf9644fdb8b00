/// What a client is made of. A client that is derived from another one begins with a copy.
package struct ClientSettings: Sendable {
    /// The configured addresses.
    package internal(set) var endpoints: [Endpoint]
    package var nodes: SharedNodes
    /// If set, no other node is asked.
    var onlyNode: Endpoint?
    /// Added to every request that lacks them.
    var headers: [String: String]
    /// Its token replaces the one in `headers`.
    var tokenFile: TokenFile?
    package var transport: any AviaryTransport
    /// Nil for a command without `--timeout`.
    var statedTimeout: Duration?
    /// Whether subscriptions and registrations use the order of `endpoints`, and not a random one.
    let keepsOrder: Bool
    /// The default of `values` for documents; nil if none is set.
    let values: DocumentValue.Form?
    let wording: (any ErrorWording)?
    /// Hears of trouble that the client deals with by itself.
    let report: @Sendable (String) -> Void
    let environment: CallEnvironment

    /// The client learns no members, unless `nodes` is replaced.
    package init(
        _ endpoints: [Endpoint], credentials: [String: String], tokenFile: TokenFile? = nil,
        transport: any AviaryTransport, timeout: Duration?, keepsOrder: Bool = false,
        values: DocumentValue.Form? = nil, wording: (any ErrorWording)?,
        report: @escaping @Sendable (String) -> Void,
        environment: CallEnvironment = CallEnvironment()
    ) {
        self.endpoints = endpoints
        nodes = SharedNodes(KnownNodes(endpoints, isVerified: false))
        headers = credentials
        self.tokenFile = tokenFile
        self.transport = transport
        statedTimeout = timeout
        self.keepsOrder = keepsOrder
        self.values = values
        self.wording = wording
        self.report = report
        self.environment = environment
    }

    /// For how long a request is tried again.
    package var timeout: Duration { statedTimeout ?? .seconds(10) }
}

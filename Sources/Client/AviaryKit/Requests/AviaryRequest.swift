import Foundation

package typealias Request = AviaryRequest

/// A request of the HTTP interface.
public struct AviaryRequest: Sendable {
    // swift-format-ignore: AlwaysUseLowerCamelCase
    public enum Method: String, Sendable { case GET, HEAD, PUT, POST, PATCH, DELETE }

    public let method: Method
    /// The path and the query.
    public internal(set) var target: String
    public internal(set) var headers: [String: String] = [:]
    public private(set) var body: [UInt8] = []
    /// Whether the request may be sent again if its outcome is unknown.
    public private(set) var isRepeatable: Bool
    /// For how long the node may be silent. Nil for the client's default.
    public var patience: Duration?
    /// Ends the call even if the request has its own `patience`.
    var deadline: ContinuousClock.Instant?
    var backoff: Backoff = Backoff()
    /// If so, the caller has a better request for the second attempt.
    package var hasOneAttempt: Bool = false
    /// Picks the failures at a node after which the caller has a better request, or must not repeat it.
    package var isFinal: @Sendable (AviaryError, _ elapsed: Duration) -> Bool = { _, _ in false }
    /// Whether the idempotency key is that of another program, which may use it again. Such a key is
    /// never cancelled.
    package var hasBorrowedKey: Bool = false
    /// When the request's wait began, and how long it is. A later attempt waits only for the rest.
    package var timedWait: (start: ContinuousClock.Instant, length: Duration)?
    /// For how long the node may hold the first attempt. Later attempts do not wait.
    var firstWait: Duration?
    /// Replaces GET by a method that `Method` lacks, or whose answer needs no other treatment.
    package var readingMethod: String?
    /// Whether the transport may return before the body has arrived; see `Answer.stream`.
    package var streamsAnswer: Bool = false
    /// Whether it may poll slowly if a node has no capacity for its wait. A lock never does.
    private(set) var isOfSubscription: Bool = false
    /// Why the request must not be sent.
    var refusal: AviaryError?
    /// Replaces the body, and is read while it is sent. `onSent` gets the size of each piece.
    package var file: (descriptor: Int32, size: Int?, onSent: @Sendable (Int) -> Void)?
    /// Gets the body of an answer with status 200, piece by piece, instead of `Answer.body`.
    package var sink: (@Sendable ([UInt8]) -> Void)?
    /// Gets a function that ends the request with a reason, and returns one that is called at its end.
    package var supervise:
        (@Sendable (_ end: @escaping @Sendable (String) -> Void) -> @Sendable () -> Void)?
    /// The limit for the answer of a server that is no node.
    package var maxAnswerBytes: Int = .max

    /// Parameters whose value is nil are left out.
    public init(_ method: Method, _ target: String, query: KeyValuePairs<String, String?> = [:]) {
        let parameters = query.compactMap { name, value in
            value.map { "\(name)=\(Self.escaped($0.utf8))" }
        }
        self.method = method
        isRepeatable = method == .GET
        self.target = parameters.isEmpty ? target : target + "?" + parameters.joined(separator: "&")
    }

    /// A request for a znode. A proxy would resolve `..`, and an empty path would mean the root.
    init(
        _ method: Method, _ resource: String, at path: String,
        _ query: KeyValuePairs<String, String?> = [:]
    ) throws(AviaryError) {
        let escaped = Self.escaped(path.utf8)
        let names = escaped.split(separator: "/", omittingEmptySubsequences: false).dropFirst()
        guard
            escaped == "/"
                || escaped.hasPrefix("/")
                    && !names.contains(where: { $0.isEmpty || $0 == "." || $0 == ".." })
        else {
            throw AviaryError(
                .usage, code: .badPath,
                "'\(escaped)': a path begins with a slash, and no name in it is empty, . or ..")
        }
        self.init(method, "/v1/" + resource + escaped, query: query)
    }

    init(document path: String, _ values: DocumentValue.Form, isLocal: Bool = false)
        throws(AviaryError)
    {
        try self.init(
            .GET, "documents", at: path,
            ["consistency": Self.consistency(isLocal: isLocal), "values": values.rawValue])
    }

    /// The value of the parameter `consistency`.
    package static func consistency(isLocal: Bool) -> String { isLocal ? "local" : "linearizable" }

    /// Without a tag, the node answers at once.
    func awaitingChange(of tag: String?) -> Self {
        tag == nil ? self : with(header: "If-None-Match", tag).waitingAsSubscription()
    }

    /// Like `waiting`, for a subscription.
    package func waitingAsSubscription(_ wait: Duration = .seconds(10)) -> Self {
        var request = waiting(wait)
        request.isOfSubscription = true
        request.isFinal = { error, _ in error.knownCode == .busy }
        return request
    }

    /// Sessions are opened and renewed on their own connections, which no waiting read can take.
    package var isAboutSession: Bool { method == .POST && target.hasPrefix("/v1/sessions") }

    /// The idempotency key of a write.
    var key: String? { headers["Idempotency-Key"] }

    /// Returns a copy with this header field. A nil value changes nothing.
    public func with(header name: String, _ value: String?) -> Self {
        var request = self
        if let value { request.headers[name] = value }
        return request
    }

    /// Returns a copy with this body.
    public func with(body: [UInt8]) -> Self {
        var request = self
        request.body = body
        return request
    }

    /// Returns a copy with the value as its JSON body. Throws `usage` if it cannot be encoded.
    public func with(encoded value: some Encodable) throws(AviaryError) -> Self {
        with(body: try Self.json(value))
    }

    static func json(_ value: some Encodable) throws(AviaryError) -> [UInt8] {
        let encoder = JSONEncoder()
        // An array is stored as its text, which must be the same each time.
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        do {
            return Array(try encoder.encode(value))
        } catch {
            throw AviaryError(.usage, "the value is no JSON: \(error)")
        }
    }

    /// Lets the node hold the request until something changes.
    public func waiting(_ wait: Duration = .seconds(10)) -> Self {
        var request = with(header: "Prefer", "wait=\(wait.text)")
        request.patience = wait + .seconds(3)
        return request
    }

    func waitingForRest(now: ContinuousClock.Instant) -> Self {
        guard let (start, length) = timedWait, now - start >= .milliseconds(100) else {
            return self
        }
        // A wait of zero would mean that a contender does not queue.
        let rest = max(length - (now - start), .milliseconds(1))
        var request = with(parameter: "wait", nil).with(header: "Prefer", "wait=\(rest.text)")
        request.patience = patience.map { $0 - length + rest }
        return request
    }

    /// Replaces a parameter of the query. A nil value removes it.
    package func with(parameter name: String, _ value: String?) -> Self {
        let parts = target.split(separator: "?", maxSplits: 1)
        let others = parts.dropFirst().flatMap { $0.split(separator: "&") }
            .filter { $0.prefix { $0 != "=" } != name }
        let parameters = others + (value.map { ["\(name)=\(Self.escaped($0.utf8))"] } ?? [])
        var request = self
        request.target =
            (parts.first ?? "")
            + (parameters.isEmpty ? "" : "?" + parameters.joined(separator: "&"))
        return request
    }

    /// Adds a parameter once for each value.
    package func with(parameter name: String, each values: [String]) -> Self {
        var request = self
        for value in values {
            request.target +=
                "\(request.target.contains("?") ? "&" : "?")\(name)=\(Self.escaped(value.utf8))"
        }
        return request
    }

    /// Marks a write that has the same effect if it is sent twice.
    public func repeatable() -> Self {
        var request = self
        request.isRepeatable = true
        return request
    }

    /// Gives a write of znodes a new idempotency key, so that it can be sent several times.
    public func once() -> Self { with(header: "Idempotency-Key", Self.newKey()).repeatable() }

    /// Like `once`, with the next write of a slot.
    func once(through slot: KeySlots.Slot) -> Self {
        with(header: "Idempotency-Key", slot.newHeader()).repeatable()
    }

    /// Takes the headers that tell a node whose idempotency key is meant.
    func withCredentials(of write: Self) -> Self {
        var request = self
        for (name, value) in write.headers
        where ["authorization", "aviary-auth"].contains(name.lowercased()) {
            request.headers[name] = value
        }
        return request
    }

    static func newKey() -> String {
        let digits = String(UInt128.random(in: .min ... .max), radix: 16)
        return String(repeating: "0", count: 32 - digits.utf8.count) + digits
    }

    /// Whether the node may be silent for longer than during an ordinary wait.
    var isSlow: Bool { patience ?? .zero > .seconds(60) }

    /// Whether an attempt may outlast the client's timeout.
    var hasOwnPace: Bool { patience != nil || !isRepeatable || file != nil || sink != nil }

    /// Whether this is a write, or its dry run, that may go through a large subtree.
    var isPlanned: Bool {
        method != .GET
            && (target.contains("recursive=true")
                || ["/v1/documents", "/v1/copies", "/v1/undo", "/v1/forget"].contains(
                    where: target.hasPrefix))
    }

    package func ending(at deadline: ContinuousClock.Instant?) -> Self {
        var request = self
        request.deadline = deadline
        return request
    }

    func cappedAtDeadline(_ time: ContinuousClock.Instant) -> ContinuousClock.Instant {
        min(time, deadline ?? time)
    }

    /// For work that takes the longer the more data there are.
    package func withLongTimeout() -> Self {
        var request = self
        request.patience = .seconds(3_600)
        return request
    }

    /// Percent-encodes everything except letters, digits and `-._~/`.
    public static func escaped(_ bytes: some Sequence<UInt8>) -> String {
        var text: [UInt8] = []
        for byte in bytes {
            switch Unicode.Scalar(byte) {
            case "a"..."z", "A"..."Z", "0"..."9", "-", ".", "_", "~", "/": text.append(byte)
            default: text += ((byte < 16 ? "%0" : "%") + String(byte, radix: 16)).utf8
            }
        }
        return String(decoding: text, as: UTF8.self)
    }
}

extension Duration {
    /// The form for the HTTP interface.
    var text: String {
        "\(components.seconds * 1_000 + components.attoseconds / 1_000_000_000_000_000)ms"
    }
}

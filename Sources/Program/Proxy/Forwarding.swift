import APITypes
import AviaryKit
import Basics
import HTTPServer
import JSON
import Routes
import Text

/// How one request goes to the nodes, and whether it may go there again.
struct Forwarding: Sendable {
    enum Manner: Equatable {
        /// It changes nothing, so it is repeated.
        case read
        /// A write that gets a key of the proxy. A client without credentials of its own shares slots.
        case newKey(mayUseSlot: Bool)
        /// A write with its client's key.
        case ownKey
        /// A request about a session, or a release. A second copy does no harm.
        case harmless
        /// After a lost answer, its outcome is unknown.
        case once
    }

    /// These headers concern only the connection to the proxy, or other programs on loopback.
    private static let localHeaders: Set<String> = [
        "Aviary-Ensemble", "Aviary-Members", "Connection", "Content-Length", "Cookie", "Expect",
        "Host", "Keep-Alive",
        "Proxy-Authorization", "Proxy-Connection", "Te", "Trailer", "Transfer-Encoding", "Upgrade",
    ]

    let manner: Manner
    /// It lacks the body, the proxy's key and the login.
    private(set) var request: Request
    /// For how long the proxy looks for a node that serves the request.
    let limit: Duration
    /// Whether it is sent without the login if a node refuses that. The dashboard can then say why.
    let worksWithoutLogin: Bool
    private let isOfEvents: Bool

    /// Refuses what the proxy never passes on.
    static func check(
        _ head: HTTPRequestHead, _ route: RouteSummary, members: @autoclosure () -> [Endpoint]
    )
        throws(Problem)
    {
        // A web page can reach loopback under its own name (DNS rebinding).
        guard HostHeader.isLoopback(head.headers["Host"]) else {
            throw Problem(.misdirected, "The proxy accepts only 127.0.0.1 or localhost in Host.")
        }
        if head.method == .other {
            var problem = Problem(.methodNotAllowed)
            problem.allow = RouteSummary.allowedMethods(for: head) ?? "OPTIONS"
            throw problem
        }
        // The proxy does not say which node it asks.
        if route.isOfOneNode {
            let urls = members().map { "\($0)" }.joined(separator: ", ")
            throw Problem(
                .forbidden, "This concerns one node, so ask it without the proxy: \(urls).")
        }
    }

    /// `timeout` applies unless the client states its own. `isOfStranger` is true unless the request
    /// comes from the proxy's own user.
    init(
        _ head: HTTPRequestHead, _ route: RouteSummary, isOfStranger: Bool = false,
        timeout: Duration, now: ContinuousClock.Instant
    ) throws(Problem) {
        let query = try Query(head.rawQuery)
        let timeout = try Self.statedTimeout(head, query) ?? timeout
        manner = Self.manner(of: head, route, query)
        request = try Self.request(for: head)
        // A node on loopback would take the request for one of the proxy's user.
        if isOfStranger || head.isVersion10, request.headers["Via"] == nil {
            request = request.with(
                header: "Via", "\(head.isVersion10 ? "1.0" : "1.1") aviary-proxy")
        }
        // The answer is "ready" if any node is, and a health check must not wait for that.
        limit = route.isProbe ? .zero : timeout + (route.wait ?? .zero)
        worksWithoutLogin = route.isImpersonal
        isOfEvents = route.hasCursor
        // A node prefers the parameter to the header. It explains why a new session has none.
        if let stated = try query.text("timeout"), !route.opensSession {
            request = request.with(parameter: "timeout", nil).with(
                header: "Request-Timeout", stated)
        }
        if manner != .once { request = request.repeatable() }
        request.hasBorrowedKey = manner == .ownKey
        request.isFinal = { error, _ in Self.isAboutRequest(error) }
        if let wait = route.wait {
            request.timedWait = (now, wait)
            request.patience = wait + timeout + .seconds(1)
            // A second wait from "now" would skip the events during the first one. Only a node that
            // refuses at once has not begun to wait.
            if isOfEvents, try query.text("since") ?? "now" == "now" {
                request.isFinal = { error, elapsed in
                    error.response == nil || elapsed > .milliseconds(250)
                        || Self.isAboutRequest(error)
                }
            }
        } else if route.mayTakeLong || query.contains("recursive") {
            request = request.withLongTimeout()
        }
    }

    /// The request that continues a wait which a node may have ended early; nil if the answer has news,
    /// or if the time is over.
    func restOfWait(_ sent: Request, after answer: Answer, now: ContinuousClock.Instant) -> Request?
    {
        guard manner == .read, let (start, length) = sent.timedWait, now - start < length,
            answer.stream == nil
        else { return nil }
        guard isOfEvents else {
            // A missing znode is no news for a client that has the tag of one.
            return sent.headers["If-None-Match"] != nil && [304, 404].contains(answer.status)
                ? sent : nil
        }
        // Any other body, such as a problem, goes to the client as it is.
        guard let batch = try? JSONParser.parse(answer.body), batch["events"] == .array([]),
            let next = batch["next"]?.text
        else { return nil }
        return sent.with(parameter: "since", next)
    }

    /// Some refusals, such as `no-outcome`, may end later, but not at another node. The client decides
    /// whether it waits for that.
    private static func isAboutRequest(_ error: AviaryError) -> Bool {
        guard let status = error.response?.status else { return false }
        return status < 500 && status != 429 && error.knownCode != .sessionMoved
    }

    private static func manner(of head: HTTPRequestHead, _ route: RouteSummary, _ query: Query)
        -> Manner
    {
        if route.onlyReads { return .read }
        if route.acceptsKey, head.headers.contains("Idempotency-Key") { return .ownKey }
        // A deletion in steps has several transactions, and a node refuses a key for it.
        if route.acceptsKey, !query.contains("atomic") {
            let hasCredentials =
                head.headers.contains("Authorization") || head.headers.contains("Aviary-Auth")
            return .newKey(mayUseSlot: !hasCredentials)
        }
        // The client of a lock's POST must know of a lost copy, and confirm with another POST.
        return route.isRepeatable ? .harmless : .once
    }

    private static func statedTimeout(_ head: HTTPRequestHead, _ query: Query) throws(Problem)
        -> Duration?
    {
        var stated = try query.duration("timeout")
        if stated == nil, let text = head.headers["Request-Timeout"] {
            stated = String(ascii: text).flatMap { Duration(parsing: $0) }
            if stated == nil {
                throw Problem(
                    .badRequest, "Request-Timeout must be a duration, such as 2s or 500ms.")
            }
        }
        return stated.map { min($0, .seconds(86_400)) }
    }

    private static func request(for head: HTTPRequestHead) throws(Problem) -> Request {
        let isRead = [.get, .head, .options].contains(head.method)
        guard let target = String(ascii: head.rawTarget) else { throw Problem(.badPath) }
        var request = Request(isRead ? .GET : .init(rawValue: head.method.rawValue) ?? .GET, target)
        request.readingMethod = isRead ? head.method.rawValue : nil
        request.streamsAnswer = head.method == .get
        for (rawName, rawValue) in head.headers.namesAndValues {
            let name = capitalized(rawName)
            // A node would take the proxy's own pages for foreign ones.
            if localHeaders.contains(name) || name == "Origin" && head.hasOwnOrigin { continue }
            guard let value = String(validating: rawValue, as: UTF8.self) else {
                throw Problem(.badRequest, "The proxy passes on only headers in UTF-8.")
            }
            request = request.with(
                header: name, request.headers[name].map { $0 + ", " + value } ?? value)
        }
        return request
    }

    /// The spelling under which the client looks for a header, such as `Idempotency-Key`.
    private static func capitalized(_ name: ArraySlice<UInt8>) -> String {
        var isFirst = true
        let letters = name.map { byte in
            defer { isFirst = byte == UInt8(ascii: "-") }
            let isLetter = UInt8(ascii: "a")...UInt8(ascii: "z") ~= byte | 0x20
            return !isLetter ? byte : isFirst ? byte & ~0x20 : byte | 0x20
        }
        return String(decoding: letters, as: UTF8.self)
    }
}

package import APITypes
package import Access
import Glibc
package import HTTPServer
package import Jute
import Replica

/// A resource of the HTTP interface: a path of a URL, and its methods. `Resource.all` lists all
/// resources.
package final class Resource: Sendable {
    /// The path of the URL, as in the OpenAPI document, such as `/v1/znodes/{path}`.
    package let address: String
    /// The resource's label in the metrics.
    package let metric: String
    /// The methods, in the order of the header `Allow`. HEAD and OPTIONS are not in this list: a
    /// resource with GET also has HEAD, and every resource has OPTIONS.
    package let operations: [Operation]
    /// The traits of all operations together.
    let traits: Traits
    fileprivate let pattern: RoutePattern

    init(
        _ address: String, parameter: RoutePattern.Parameter? = nil, metric: String,
        _ operations: Operation...
    ) {
        self.address = address
        self.metric = metric
        self.operations = operations
        traits = operations.reduce([]) { $0.union($1.traits) }
        pattern = RoutePattern(address, parameter)
    }

    /// The value of `Allow`.
    func allowHeader(_ target: PathParameter) -> String {
        Self.allowHeader(operations.filter { $0.applies(to: target) })
    }

    static func allowHeader(_ operations: [Operation]) -> String {
        let names = operations.map {
            $0.method == .get ? "GET, HEAD" : $0.method.rawValue
        }
        return (names + ["OPTIONS"]).joined(separator: ", ")
    }

    /// Finds the resource for the path of a URL.
    ///
    /// - Returns: The resource's index in `all`, and where the parameter is in the URL's path.
    static func find(_ address: UnsafeBufferPointer<UInt8>) -> (place: Int, parameter: Range<Int>)?
    {
        for place in all.indices {
            if let parameter = all[place].pattern.match(address) { return (place, parameter) }
        }
        let slash = UInt8(ascii: "/")
        let hasLastSlash = address.last == slash && address.dropLast().last != slash
        return hasLastSlash ? find(.init(rebasing: address.dropLast())) : nil
    }

    /// The largest body of a request that is no upload.
    static func bodyLimit(for head: HTTPRequestHead, _ traits: Traits, extraBytes: Int) -> Int {
        // These requests need no body, or no role.
        if [.get, .head, .options].contains(head.method) || traits.contains(.open) {
            return 4 << 10
        }
        if traits.contains(.document) { return DocumentWrites.maxBodyBytes }
        let isJSON = traits.contains(.json) || ZnodeBody.isEnvelope(head.headers["Content-Type"])
        return isJSON ? ZnodeBody.maxJSONBytes + 2 * extraBytes : ZnodeSize.maxBytes + extraBytes
    }

    /// The traits of the operation that a request asks for; none if there is no such operation.
    static func traits(of head: HTTPRequestHead) -> Traits {
        guard let (place, _) = head.withRawPath(Resource.find) else { return [] }
        let method = head.method == .head ? .get : head.method
        return all[place].operations.first { $0.method == method }?.traits ?? []
    }
}

extension Resource {
    package final class Operation: Sendable {
        package let method: HTTPMethod
        package let name: Name
        /// The names of the query parameters that the operation accepts, besides `timeout`.
        package let parameters: [String]
        let traits: Traits
        fileprivate let allParameters: [String]

        private init(
            method: HTTPMethod, name: Name, parameters: [String], traits: Traits
        ) {
            self.method = method
            self.name = name
            self.parameters = parameters
            self.traits = traits
            allParameters = parameters + ["timeout"]
        }

        /// The lowest role that may use the operation.
        package var role: Role {
            if traits.contains(.administrative) {
                return traits.contains(.forOwners) ? .owner : .admin
            }
            if traits.contains(.open) { return .none }
            return method == .get || traits.contains(.onlyReads) ? .read : .write
        }

        func applies(to target: PathParameter) -> Bool {
            guard !traits.isDisjoint(with: [.onEntry, .onQueue]), case .path(let path) = target
            else { return true }
            return traits.contains(EntryName.isShared(path.name) == nil ? .onQueue : .onEntry)
        }

        static func get(
            _ name: Name, parameters: [String] = [], traits: Traits = []
        ) -> Self { Self(method: .get, name: name, parameters: parameters, traits: traits) }

        static func put(
            _ name: Name, parameters: [String] = [], traits: Traits = []
        ) -> Self { Self(method: .put, name: name, parameters: parameters, traits: traits) }

        static func post(
            _ name: Name, parameters: [String] = [], traits: Traits = []
        ) -> Self { Self(method: .post, name: name, parameters: parameters, traits: traits) }

        static func patch(
            _ name: Name, parameters: [String] = [], traits: Traits = []
        ) -> Self { Self(method: .patch, name: name, parameters: parameters, traits: traits) }

        static func delete(
            _ name: Name, parameters: [String] = [], traits: Traits = []
        ) -> Self { Self(method: .delete, name: name, parameters: parameters, traits: traits) }
    }

    struct Traits: OptionSet {
        let rawValue: Int
        /// For administrators only.
        static let administrative = Traits(rawValue: 1)
        /// A request can wait until something changes. The client asks for this with the parameter
        /// `wait` or the header `Prefer`.
        static let waits = Traits(rawValue: 2)
        /// The body is JSON, and may be longer than a znode. A long body is not parsed on the HTTP
        /// thread.
        static let json = Traits(rawValue: 4)
        /// The body is written to a file while it arrives.
        static let uploads = Traits(rawValue: 8)
        /// A write that can have the header `Idempotency-Key`.
        static let keyed: Traits = Traits(rawValue: 1 << 23)
        /// A write that can have the header `Aviary-Fence`.
        static let fenced = Traits(rawValue: 16)
        /// The query may have several `path` parameters.
        static let severalPaths = Traits(rawValue: 32)
        /// The headers `If-Match` and `If-None-Match` are refused, see `Call.refuseConditions`.
        static let unconditional = Traits(rawValue: 64)
        /// Needs no role.
        static let open = Traits(rawValue: 1 << 7)
        /// Changes nothing, although the method is not GET.
        static let onlyReads = Traits(rawValue: 1 << 8)
        /// Other members may use it without a role.
        static let forMembers = Traits(rawValue: 1 << 9)
        /// A managed member may use it as an administrator, for `aviary recovery rescue`.
        static let forRescues = Traits(rawValue: 1 << 21)
        /// Is served even above the limits of connections and of the request rate.
        static let essential = Traits(rawValue: 1 << 10)
        /// If an administrator uses it, it is written to the audit log. Administrative operations
        /// that change something do not need this trait.
        static let audited = Traits(rawValue: 1 << 11)
        /// Renews a session, so it is served even if too many other requests are unfinished.
        static let renews = Traits(rawValue: 1 << 12)
        /// Exists only if the path ends with the token of a lock's entry, or only if it does not.
        static let onEntry = Traits(rawValue: 1 << 13)
        static let onQueue = Traits(rawValue: 1 << 14)
        /// Although it is administrative, an owner may use it within its subtrees.
        static let forOwners = Traits(rawValue: 1 << 15)
        /// The node makes the transaction; see `EditRunner`.
        static let planned = Traits(rawValue: 1 << 16)
        /// The body is a document, which may be larger than other JSON.
        static let document = Traits(rawValue: 1 << 17)
        /// Has no data, and pages of every origin may read it.
        static let anyOrigin = Traits(rawValue: 1 << 18)
        /// Needs no role in a public subtree; see `PublicReads`.
        static let publishable: Traits = Traits(rawValue: 1 << 19)
        /// A file of the dashboard or of the JavaScript client. It has no data. Requests for it pass
        /// with any `Origin`, which a proxy may have made foreign, and count for no client.
        static let file: Traits = Traits(rawValue: 1 << 22)
        /// The query is meant for the page, and may have any parameters.
        static let ignoresQuery = Traits(rawValue: 1 << 20)
        /// A health check.
        static let probe: Traits = Traits(rawValue: 1 << 24)
        /// Tells whether the node is ready, also to OPTIONS, with which HAProxy checks health.
        static let readiness: Traits = Traits(rawValue: 1 << 25)
        /// Opens or ends a session.
        static let opensSession: Traits = Traits(rawValue: 1 << 26)
        static let endsSession: Traits = Traits(rawValue: 1 << 27)
        /// A write whose second copy does no harm.
        static let repeatable: Traits = Traits(rawValue: 1 << 28)
        /// A read that continues from the cursor in the parameter `since`, or else begins now.
        static let continues: Traits = Traits(rawValue: 1 << 29)
        /// A read whose work grows with the subtree.
        static let walks: Traits = Traits(rawValue: 1 << 30)
        /// Says `down` to a client whose token the node cannot check yet; see `UncheckedStatus`.
        static let tellsCondition: Traits = Traits(rawValue: 1 << 31)
    }
}

/// The parameter in the path of a URL.
package enum PathParameter: Equatable, Sendable {
    case nothing
    case path(ZnodePath)
    case session(SessionID)
    case snapshot(Zxid)
    case member(PeerID)
    /// An idempotency key.
    case key([UInt8])
    /// The name of a problem, a command, a file or a client.
    case name(String)
}

/// What a request asks for, according to its head: the resource, the method and the parameters.
package struct MatchedRequest: Sendable {
    /// The resource's index in `Resource.all`.
    let place: Int
    /// Nil for OPTIONS.
    let operation: Resource.Operation?
    package let target: PathParameter
    /// The query. `init` refuses unknown and repeated parameters. But `except` can be repeated, and
    /// so can `path` if the operation has the trait `severalPaths`.
    let query: Query

    package var resource: Resource { Resource.all[place] }
    private(set) var traits: Resource.Traits = []

    /// Finds the resource and the method of a request, and checks the parameters.
    ///
    /// - Throws: `no-route`, `method-not-allowed`, `bad-path`, `bad-parameter`.
    package init(_ head: HTTPRequestHead) throws(Problem) {
        guard let (place, parameter) = head.withRawPath(Resource.find) else {
            throw Problem(.noRoute, ErrorHints.routeHint(head.rawPath[...]))
        }
        let resource = Resource.all[place]
        self.place = place
        target = try resource.pattern.target(head.rawPath[parameter])
        guard head.method != .options else {
            operation = nil
            query = Query()
            return
        }
        let method: HTTPMethod = head.method == .head ? .get : head.method
        guard let operation = resource.operations.first(where: { $0.method == method }),
            operation.applies(to: target)
        else {
            var problem = Problem(.methodNotAllowed, ErrorHints.methodHint(method, of: resource))
            problem.allow = resource.allowHeader(target)
            throw problem
        }
        self.operation = operation
        traits = operation.traits
        query =
            operation.traits.contains(.ignoresQuery)
            ? Query() : try head.rawQuery.map(Query.init) ?? Query()
        if !query.isEmpty {
            try query.check(
                known: operation.allParameters,
                lists: operation.traits.contains(.severalPaths) ? ["path"] : ["except"])
        }
        if method != .get, case .path(let path) = target, !path.isRoot,
            head.rawPath.last == UInt8(ascii: "/") || isSame(head.rawPath.suffix(3), as: "%2f")
        {
            throw ZnodePath.trailingSlash
        }
        if !operation.traits.contains(.keyed) { try head.headers.refuse("Idempotency-Key") }
        if !operation.traits.contains(.fenced) { try head.headers.refuse("Aviary-Fence") }
        // The body would be stored as the whole value (RFC 9110, section 14.5).
        if method == .put, head.headers.contains("Content-Range") {
            throw Problem(
                .badRequest, "A PUT replaces the whole value, so it has no Content-Range.")
        }
    }
}

extension HTTPHeaders {
    /// For conditions that a resource does not support. If they were ignored, a client that relies on
    /// them could overwrite a newer value.
    @inline(__always) fileprivate func refuse(_ name: StaticString) throws(Problem) {
        if contains(name) {
            throw Problem(.badRequest, "This request does not support the header \(name).")
        }
    }
}

/// A pattern for the path of a URL, with at most one parameter. A parameter named `{path}` matches
/// the rest of the URL's path, which can be empty. `{key}` matches a rest that is not empty. A
/// parameter with another name matches one segment.
struct RoutePattern: Sendable {
    enum Parameter: String {
        case path, id, zxid, code, name, key, member
        /// A name that may have any character, percent-encoded.
        case text
    }

    private let head: [UInt8]
    private let parameter: Parameter?
    private let tail: [UInt8]

    /// Without `kind`, the name of the parameter says how it is parsed.
    init(_ text: String, _ kind: Parameter? = nil) {
        let parts = text.split(omittingEmptySubsequences: false) { $0 == "{" || $0 == "}" }
        parameter = parts.count == 1 ? nil : kind ?? Parameter(rawValue: String(parts[1]))
        precondition(parts.count == 1 || (parts.count == 3 && parameter != nil), text)
        // The slash before `{path}` belongs to the parameter. So `/v1/znodes`, without this slash,
        // also matches `/v1/znodes/{path}`.
        head = Array(parts[0].utf8.dropLast(parameter == .path ? 1 : 0))
        tail = parts.count == 1 ? [] : Array(parts[2].utf8)
    }

    /// Compares the path of a URL with this pattern.
    ///
    /// - Returns: The parameter, which is empty if the pattern has none. Nil if the pattern does
    ///   not match.
    func match(_ address: UnsafeBufferPointer<UInt8>) -> Range<Int>? {
        guard address.count >= head.count, let start = address.baseAddress,
            memcmp(start, head, head.count) == 0
        else { return nil }
        let rest = address.dropFirst(head.count)
        let whole = head.count..<address.count
        let slash = UInt8(ascii: "/")
        switch parameter {
        case nil: return rest.isEmpty ? whole : nil
        case .path: return rest.first ?? slash == slash ? whole : nil
        case .key: return rest.isEmpty ? nil : whole
        default:
            let end = rest.firstIndex(of: slash) ?? rest.endIndex
            return end > rest.startIndex && rest[end...].elementsEqual(tail)
                ? rest.startIndex..<end : nil
        }
    }

    /// Parses a parameter that `match` has returned.
    ///
    /// - Throws: `bad-path`, `bad-session`, `bad-zxid`, `no-member`.
    func target(_ text: ArraySlice<UInt8>) throws(Problem) -> PathParameter {
        switch parameter {
        case nil: return .nothing
        case .path: return .path(try ZnodePath(percentEncoded: text))
        case .code, .name: return .name(String(ascii: text) ?? "")
        case .text:
            return .name(
                String(
                    decoding: PercentEncoding.decode(text, plusIsSpace: false) ?? [], as: UTF8.self)
            )
        case .key: return .key(PercentEncoding.decode(text, plusIsSpace: false) ?? [])
        case .id:
            guard let id = String(ascii: text).flatMap({ SessionID(parsing: $0) }) else {
                throw Problem(.badSession, "A session id is 16 hex digits.")
            }
            return .session(id)
        case .member:
            guard let id = String(ascii: text).flatMap({ Int(decimal: $0) }) else {
                throw Problem(.noMember)
            }
            return .member(PeerID(id))
        case .zxid:
            guard let zxid = String(ascii: text).flatMap({ Zxid(parsing: $0) }) else {
                throw Problem(.badZxid)
            }
            return .snapshot(zxid)
        }
    }
}

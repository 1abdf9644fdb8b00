package import APITypes
import Glibc
package import HTTPServer
package import Jute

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
    package let place: Int
    /// Nil for OPTIONS.
    package let operation: Resource.Operation?
    package let target: PathParameter
    /// The query. `init` refuses unknown and repeated parameters. But `except` can be repeated, and
    /// so can `path` if the operation has the trait `severalPaths`.
    package let query: Query

    package var resource: Resource { Resource.all[place] }
    package private(set) var traits: Resource.Traits = []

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

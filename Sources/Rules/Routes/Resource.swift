package import Access
import Basics
import Glibc
package import HTTPServer
import Jute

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
    package let traits: Traits
    let pattern: RoutePattern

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
    package func allowHeader(_ target: PathParameter) -> String {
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
    package static func find(_ address: UnsafeBufferPointer<UInt8>) -> (
        place: Int, parameter: Range<Int>
    )? {
        for place in all.indices {
            if let parameter = all[place].pattern.match(address) { return (place, parameter) }
        }
        let slash = UInt8(ascii: "/")
        let hasLastSlash = address.last == slash && address.dropLast().last != slash
        return hasLastSlash ? find(.init(rebasing: address.dropLast())) : nil
    }

    /// The traits of the operation that a request asks for; none if there is no such operation.
    package static func traits(of head: HTTPRequestHead) -> Traits {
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
        package let traits: Traits
        let allParameters: [String]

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
            if traits.contains(.forReaders) { return .read }
            if traits.contains(.administrative) {
                return traits.contains(.forOwners) ? .owner : .admin
            }
            if traits.contains(.open) { return .none }
            return method == .get || traits.contains(.onlyReads) ? .read : .write
        }

        func applies(to target: PathParameter) -> Bool {
            guard traits.contains(.onEntry) || traits.contains(.onQueue),
                case .path(let path) = target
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
}

import COpenAPI
import GatewayTesting
import HTTPServer
import JSON
import Jute
import Pipeline
import TestSupport
import Testing

@testable import APITypes
@testable import Routes

@Suite struct RouterTests {
    @discardableResult
    private func match(
        _ method: HTTPMethod, _ target: String, _ pairs: (name: String, value: String)...
    ) throws -> MatchedRequest {
        try MatchedRequest(HTTPRequestHead(method: method, target: target, headers: pairs))
    }

    private static let id = SessionID(rawValue: 0x1_0000_0001)
    private static let zxid = Zxid(epoch: 1, counter: 1)

    @Test(
        arguments: [
            (.get, "/v1/znodes", "/v1/znodes/{path}", .path(.root)),
            (.head, "/v1/znodes/", "/v1/znodes/{path}", .path(.root)),
            (.put, "/v1/znodes/a/b%20c?parents&version=3", "/v1/znodes/{path}", .path("/a/b c")),
            (.options, "/v1/znodes/a", "/v1/znodes/{path}", .path("/a")),
            (.post, "/v1/transactions", "/v1/transactions", .nothing),
            (.post, "/v1/sessions", "/v1/sessions", .nothing),
            (.delete, "/v1/sessions/0000000100000001", "/v1/sessions/{id}", .session(id)),
            (
                .post, "/v1/sessions/0x100000001/keepalive", "/v1/sessions/{id}/keepalive",
                .session(id)
            ),
            (.get, "/v1/snapshots/0x100000001", "/v1/snapshots/{zxid}", .snapshot(zxid)),
            (.get, "/v1/problems/no-node", "/v1/problems/{code}", .name("no-node")),
            (.get, "/livez?verbose", "/livez", .nothing),
        ] as [(HTTPMethod, String, String, PathParameter)])
    func `what an address names`(
        method: HTTPMethod, target: String, resource: String, expected: PathParameter
    ) throws {
        let match = try match(method, target)
        #expect(match.resource.address == resource)
        #expect(match.target == expected)
    }

    /// Prometheus takes no page with two samples of the same labels.
    @Test func `each resource has a label of its own in the metrics`() {
        let labels = Resource.all.map(\.metric)
        #expect(Set(labels).count == labels.count)
    }

    @Test(arguments: Resource.Trait.allCases)
    func `each trait has a bit of its own`(trait: Resource.Trait) {
        let traits: Resource.Traits = [trait]
        #expect(Resource.Trait.allCases.filter(traits.contains) == [trait])
    }

    @Test func `each name has one operation, and is its operationId`() throws {
        let names = Resource.all.flatMap { $0.operations.map(\.name) }
        #expect(names == Resource.Operation.Name.allCases)
        let paths = try OpenAPIDocument().root["paths"]
        // One route is for members only.
        for resource in Resource.all where resource.address != "/v1/peer/history" {
            for operation in resource.operations {
                let path =
                    resource.address + (operation.traits.contains(.onEntry) ? "/{token}" : "")
                let described = paths?[path]?[operation.method.rawValue.lowercased()]
                #expect(described?["operationId"]?.string == "\(operation.name)")
            }
        }
    }

    @Test func `the routes are those of the OpenAPI document`() throws {
        var built: [String: Set<String>] = [:]
        for resource in Resource.all {
            for operation in resource.operations {
                built["\(operation.method.rawValue) \(resource.address)"] = Set(
                    operation.parameters)
            }
        }
        // Members only.
        built["GET /v1/peer/history"] = nil
        let told = try OpenAPIDocument().operations()
        #expect(built.keys.sorted() == told.keys.sorted())
        for (operation, parameters) in built {
            #expect(parameters == told[operation]?.subtracting(["timeout"]), "\(operation)")
        }
    }

    @Test(arguments: [
        "/v1", "/v1/", "/v2/znodes", "/v1/znodesx", "/v1/ZNODES", "/v1//znodes", "/v1/reads//",
        "/v1/node/1", "/v1/problems", "/v1/problems/", "/x", "/v1/sessions/0000000100000001/x",
    ])
    func `other addresses have nothing`(target: String) {
        #expect(problem { try match(.get, target) } == .noRoute)
    }

    @Test func `a method that a resource lacks is refused with those it has`() throws {
        do {
            try match(.patch, "/v1/acl/a")
            Issue.record("accepted")
        } catch let problem as Problem {
            #expect(problem.code == .methodNotAllowed)
            #expect(problem.response().headers["Allow"] == "GET, HEAD, PUT, OPTIONS")
        }
        #expect(problem { try match(.other, "/v1/znodes") } == .methodNotAllowed)
        #expect(problem { try match(.get, "/v1/transactions") } == .methodNotAllowed)
        #expect(problem { try match(.post, "/livez") } == .methodNotAllowed)
    }

    @Test func `conditions of writes are not ignored elsewhere`() {
        #expect(problem { try match(.get, "/v1/znodes/a", ("Prefer", "return=minimal")) } == nil)
        let key = ("Idempotency-Key", "k")
        #expect(problem { try match(.put, "/v1/znodes/a", key) } == nil)
        #expect(problem { try match(.post, "/v1/transactions", key) } == nil)
        for name in ["Idempotency-Key", "aviary-fence"] {
            #expect(problem { try match(.put, "/v1/public/a", (name, "k")) } == .badRequest)
            #expect(problem { try match(.get, "/v1/znodes/a", (name, "k")) } == .badRequest)
        }
    }

    @Test(arguments: [
        "/v1/znodes/a?Raw", "/v1/znodes/a?raw&raw", "/v1/znodes/a?version=1", "/v1/node?x=1",
        "/v1/acl/a?wait=1&x", "/metrics?a", "/v1/znodes/a?raw=%ff",
    ])
    func `parameters that mean nothing are refused`(target: String) {
        #expect(problem { try match(.get, target) } == .badParameter)
    }

    @Test func `bad paths and session ids are refused`() {
        #expect(problem { try match(.get, "/v1/znodes/a//b") } == .badPath)
        #expect(problem { try match(.get, "/v1/znodes/a%2F%2Fb") } == .badPath)
        #expect(problem { try match(.get, "/v1/sessions/1") } == .badSession)
    }

    @Test func `how fresh a read must be`() throws {
        func options(_ text: String, _ zxid: String? = nil) throws -> ReadOptions {
            try ReadOptions(
                headers: .init(zxid.map { [("Aviary-Min-Zxid", $0)] } ?? []), query: query(text))
        }
        #expect(try options("").consistency == .linearizable)
        #expect(try options("", "0x5").consistency == .linearizable)
        #expect(try options("maxStale=2s").consistency == .local)
        #expect(try options("consistency=local").acceptsAnyAge)
        #expect(try options("").minimum == nil)
        #expect(try options("consistency=linearizable").consistency == .linearizable)
        #expect(try options("", "0x5").minimum == Zxid(rawValue: 5))
        #expect(problem { try options("consistency=strong") } == .badParameter)
        #expect(problem { try options("", "5") } == .badZxid)
    }
}

/// What a node tells clients of itself.
private struct OpenAPIDocument {
    let root: JSONValue

    init() throws {
        var size = 0
        let start = aviary_openapi(&size)
        root = try JSONParser.parse(Array(UnsafeBufferPointer(start: start, count: size)))
    }

    /// The parameters of the query, by method and address.
    func operations() -> [String: Set<String>] {
        var operations: [String: Set<String>] = [:]
        for (path, resource) in members(root["paths"]) {
            // An entry of a lock has the lock's address and one segment more.
            let address = path.replacing("/{token}", with: "")
            // HEAD goes with GET.
            for (method, operation) in members(resource)
            where !["parameters", "head"].contains(method) {
                let parameters = (array(resource["parameters"]) + array(operation["parameters"]))
                    .map(resolved).filter { $0["in"]?.text == "query" }
                    .compactMap { $0["name"]?.text }
                operations["\(method.uppercased()) \(address)", default: []].formUnion(parameters)
            }
        }
        return operations
    }

    /// What `$ref` leads to.
    private func resolved(_ value: JSONValue) -> JSONValue {
        guard let reference = value["$ref"]?.text else { return value }
        return reference.split(separator: "/").dropFirst().reduce(root) { $0[String($1)] ?? .null }
    }

    private func array(_ value: JSONValue?) -> [JSONValue] {
        if case .array(let elements)? = value { elements } else { [] }
    }

    private func members(_ value: JSONValue?) -> [(name: String, value: JSONValue)] {
        guard case .object(let object)? = value else { return [] }
        return object.members.map { (String(decoding: $0.key, as: UTF8.self), $0.value) }
    }
}

extension JSONValue {
    fileprivate subscript(_ name: String) -> JSONValue? {
        guard case .object(let object) = self else { return nil }
        return object.members.first { $0.key.elementsEqual(name.utf8) }?.value
    }
}

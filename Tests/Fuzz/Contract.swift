import Foundation
import JSON
import Simulation

/// Makes requests that the OpenAPI document describes, and some that are nearly like those.
struct Contract: Sendable {
    private struct Operation: Sendable {
        var method: String
        var path: String
        var parameters: [JSONObject]
        /// Schemas by their media types.
        var bodies: [JSONObject.Member]
    }

    private let document: JSONObject
    private var operations: [Operation] = []

    private static let methods = ["get", "put", "post", "patch", "delete", "head"]
    private static let paths = [
        "a", "a/b", "a/b/c", "b", "e", "l", "q", "q/a", "", "a//b", "a/..", "zookeeper", "aviary",
        "zookeeper/quota/q/zookeeper_limits", "zookeeper/quota/q/zookeeper_stats",
        "zookeeper/config", "%00", "%F0%9F%90%A6", "a%2Fb",
    ]
    private static let words = [
        "", "*", "0", "1", "-1", "now", "oldest", "true", "x", "ä", "/a", "/", "1s", "0ms", "a:b",
        "8000000000000000", "7fffffffffffffff", "ffffffffffffffff", "0000000100000005", "0x1",
        "8000000000000000.0.00000000", "0000000100000005.999999999.00000000", "\"*\"", "W/\"1\"",
        "count=9223372036854775807,bytes=-9223372036854775808", "99999999999999999999",
    ]

    init(_ json: [UInt8]) throws {
        guard case .object(let document) = try JSONParser.parse(json),
            case .object(let paths)? = document["paths"]
        else { throw CocoaError(.coderReadCorrupt) }
        self.document = document
        for path in paths.members {
            guard case .object(let item) = path.value else { continue }
            for member in item.members {
                let method = String(decoding: member.key, as: UTF8.self)
                guard Contract.methods.contains(method), case .object(let operation) = member.value
                else { continue }
                let parameters = list(item["parameters"]) + list(operation["parameters"])
                let content = resolved(operation["requestBody"])?["content"]
                var bodies: [JSONObject.Member] = []
                if case .object(let content)? = content { bodies = content.members }
                operations.append(
                    Operation(
                        method: method.uppercased(),
                        path: String(decoding: path.key, as: UTF8.self),
                        parameters: parameters, bodies: bodies))
            }
        }
    }

    private func list(_ value: JSONValue?) -> [JSONObject] {
        guard case .array(let values)? = value else { return [] }
        return values.compactMap { resolved($0) }
    }

    /// The object itself, or what it refers to.
    private func resolved(_ value: JSONValue?) -> JSONObject? {
        guard case .object(let object)? = value else { return nil }
        guard let reference = object["$ref"]?.text else { return object }
        var found = JSONValue.object(document)
        for name in reference.split(separator: "/").dropFirst() {
            guard case .object(let object) = found,
                let member = object.members.first(where: { $0.key.elementsEqual(name.utf8) })
            else { return nil }
            found = member.value
        }
        return resolved(found)
    }

    // MARK: Requests

    func request(_ seen: SeenWords, using random: inout SeededGenerator) -> Request {
        guard let operation = operations.randomElement(using: &random) else {
            preconditionFailure("the document has no operations")
        }
        var path = operation.path
        var query: [String] = []
        var headers: [Header] = []
        for parameter in operation.parameters {
            guard let name = parameter["name"]?.text, let place = parameter["in"]?.text,
                name != "Aviary-Session"
            else { continue }
            if place == "path" {
                let value = pathSegment(name, parameter, seen, &random)
                path = path.replacing("{\(name)}", with: value)
                continue
            }
            guard parameter["required"] == .bool(true) || random.oneIn(12) else { continue }
            let value = word(parameter["schema"], seen, &random)
            switch place {
            case "query": query.append("\(name)=\(escaped(value))")
            default: headers.append(Header(name: name, value: Request.allowed(inHeader: value)))
            }
        }
        if !random.oneIn(3), let token = seen.token(using: &random) {
            headers.append(Header(name: "Aviary-Session", value: Request.allowed(inHeader: token)))
        }
        if random.oneIn(4) { headers += Roles.headers(using: &random) }
        var target = Array((path + (query.isEmpty ? "" : "?") + query.joined(separator: "&")).utf8)
        if random.oneIn(12) { target.mutate(using: &random) }
        // `Roles` expects that the paths of all other requests stay private.
        target.replace("/v1/public".utf8, with: "/v1/public/unread".utf8)
        var body = self.body(operation, seen, &headers, &random)
        if random.oneIn(12) { body.mutate(using: &random) }
        return Request(
            method: random.oneIn(30) ? "OPTIONS" : operation.method,
            target: Request.allowed(inTarget: target), headers: headers, body: Data(body))
    }

    private func pathSegment(
        _ name: String, _ parameter: JSONObject, _ seen: SeenWords,
        _ random: inout SeededGenerator
    ) -> String {
        if name == "path" { return Contract.paths.randomElement(using: &random) ?? "" }
        return escaped(word(parameter["schema"], seen, &random))
    }

    private func escaped(_ text: String) -> String {
        text.addingPercentEncoding(withAllowedCharacters: .alphanumerics) ?? ""
    }

    private func word(
        _ schema: JSONValue?, _ seen: SeenWords, _ random: inout SeededGenerator
    ) -> String {
        switch value(schema, 0, seen, &random) {
        case .string(let bytes): String(decoding: bytes, as: UTF8.self)
        case .integer(let number): "\(number)"
        case .bool(let flag): "\(flag)"
        default: Contract.words.randomElement(using: &random) ?? ""
        }
    }

    private func body(
        _ operation: Operation, _ seen: SeenWords, _ headers: inout [Header],
        _ random: inout SeededGenerator
    ) -> [UInt8] {
        guard let body = operation.bodies.randomElement(using: &random),
            case .object(let content) = body.value
        else { return random.oneIn(10) ? [0x7B, 0x7D] : [] }
        let type = String(decoding: body.key, as: UTF8.self)
        if !type.contains("*") { headers.append(Header(name: "Content-Type", value: type)) }
        guard type.contains("json") else {
            return Array((Contract.words.randomElement(using: &random) ?? "").utf8)
        }
        return Contract.text(of: value(content["schema"], 0, seen, &random))
    }

    // MARK: Values

    /// A value that the schema allows, most of the time.
    private func value(
        _ schema: JSONValue?, _ depth: Int, _ seen: SeenWords, _ random: inout SeededGenerator
    ) -> JSONValue {
        guard let schema = resolved(schema), depth < 8, !random.oneIn(40) else {
            return anything(seen, &random)
        }
        if case .array(let choices)? = schema["enum"],
            let one = choices.randomElement(using: &random)
        {
            return one
        }
        for name in ["oneOf", "anyOf", "allOf"] as [StaticString] {
            if case .array(let choices)? = schema[name] {
                return value(choices.randomElement(using: &random), depth + 1, seen, &random)
            }
        }
        switch schema["type"]?.text {
        case "boolean": return .bool(.random(using: &random))
        case "integer", "number":
            if random.oneIn(2) { return .integer(.random(in: 0...20, using: &random)) }
            return .integer(extremes.randomElement(using: &random) ?? 0)
        case "array":
            let count = Int.random(in: 0...4, using: &random)
            return .array(
                (0..<count).map { _ in value(schema["items"], depth + 1, seen, &random) })
        case "object":
            guard case .object(let properties)? = schema["properties"] else {
                return .object(.init())
            }
            var required: [JSONValue] = []
            if case .array(let names)? = schema["required"] { required = names }
            var object = JSONObject()
            for property in properties.members
            where required.contains(.string(property.key)) || random.oneIn(3) {
                object.members.append(
                    .init(
                        key: property.key,
                        value: value(property.value, depth + 1, seen, &random)))
            }
            return .object(object)
        default: return anything(seen, &random)
        }
    }

    private func anything(_ seen: SeenWords, _ random: inout SeededGenerator) -> JSONValue {
        switch Int.random(in: 0..<8, using: &random) {
        case 0: .null
        case 1: .integer(extremes.randomElement(using: &random) ?? 0)
        case 2: .array([])
        case 3, 4: .text(seen.random(using: &random) ?? "")
        case 5: .text("/" + (Contract.paths.randomElement(using: &random) ?? ""))
        default: .text(Contract.words.randomElement(using: &random) ?? "")
        }
    }

    private static func text(of value: JSONValue) -> [UInt8] {
        switch value {
        case .null: Array("null".utf8)
        case .bool(let flag): Array("\(flag)".utf8)
        case .integer(let number): Array("\(number)".utf8)
        case .number(let text): Array(text.utf8)
        case .string(let bytes): quoted(bytes)
        case .array(let values):
            [0x5B] + Array(values.map(text).joined(separator: [0x2C])) + [0x5D]
        case .object(let object):
            [0x7B]
                + Array(
                    object.members.map { quoted($0.key) + [0x3A] + text(of: $0.value) }
                        .joined(separator: [0x2C])) + [0x7D]
        }
    }

    private static func quoted(_ bytes: [UInt8]) -> [UInt8] {
        [0x22]
            + bytes.flatMap { byte in
                byte == 0x22 || byte == 0x5C
                    ? [0x5C, byte]
                    : byte < 0x20 ? Array("\\u00\(String(format: "%02x", byte))".utf8) : [byte]
            } + [0x22]
    }
}

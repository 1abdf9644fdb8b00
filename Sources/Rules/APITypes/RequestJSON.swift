import Basics
package import JSON
package import Jute
import Text

extension JSONValue {
    /// Parses the body of a request.
    ///
    /// - Parameter body: One JSON text.
    /// - Throws: `bad-request`, with the error and its position in the body.
    package init(body: [UInt8]) throws(Problem) {
        do throws(JSONError) {
            self = try JSONParser.parse(TextDecoder.utf8(of: body))
        } catch {
            throw Problem(encodingOf: body)
                ?? Problem(.badRequest, "The body cannot be read as JSON: \(error).")
        }
    }
}

extension Problem {
    /// The cause of a parser's error, if that is the body's encoding.
    package init?(encodingOf body: [UInt8]) {
        guard let error = EncodingError(in: TextDecoder.utf8(of: body)) else { return nil }
        self.init(.badRequest, "The body \(error).")
    }
}

extension JSONObject {
    /// Parses a body that must be an object.
    ///
    /// - Parameters:
    ///   - body: One JSON text.
    ///   - names: The members that the object may have.
    ///   - form: The error message for a body that is not an object.
    /// - Throws: `bad-request`.
    package init(_ body: [UInt8], _ names: Set<String>, else form: String) throws(Problem) {
        guard case .object(let object) = try JSONValue(body: body) else {
            throw Problem(.badRequest, form)
        }
        try object.checkNames(names)
        self = object
    }

    /// Parses an optional body of options. Generated clients send `null` if they have none.
    package init(options body: [UInt8], _ names: Set<String>, else form: String) throws(Problem) {
        if Self.isAbsent(body) { self.init() } else { try self.init(body, names, else: form) }
    }

    /// Whether a request has no body, or only `null`.
    package static func isAbsent(_ body: [UInt8]) -> Bool {
        body.isEmpty || body.count < 16 && body.split { $0 <= 0x20 } == [ArraySlice("null".utf8)]
    }

    /// The value of a member that is true or false. If the object does not have this member, the
    /// method returns the argument `default`.
    ///
    /// - Throws: `bad-request` if the member is not a boolean.
    package func flag(_ name: StaticString, default missing: Bool = false) throws(Problem) -> Bool {
        switch self[name] {
        case nil: missing
        case .bool(let flag)?: flag
        default: throw Problem(.badRequest, "\(name) must be true or false.")
        }
    }

    /// The member `path`, which must be a valid path of a znode.
    package func path() throws(Problem) -> ZnodePath {
        guard case .string(let text)? = self["path"] else {
            throw Problem(.badRequest, "path must be the path of a znode.")
        }
        return try ZnodePath.parse(text)
    }

    /// Refuses an object with unknown members. If an unknown member were ignored, a misspelt
    /// condition would have no effect, and the client would not notice this.
    package func checkNames(_ known: Set<String>) throws(Problem) {
        for member in members {
            guard let name = String(ascii: member.key), known.contains(name) else {
                throw Problem(
                    .badRequest,
                    "The body has an unknown member. "
                        + "Known are: \(known.sorted().joined(separator: ", ")).")
            }
        }
    }
}

extension JSONObject {
    /// Reads a member; nil if it is missing. If `read` returns nil, the request is refused with the
    /// text `allowed`.
    package func value<Value>(
        _ name: StaticString, _ allowed: String, read: (JSONValue) -> Value?
    ) throws(Problem) -> Value? {
        guard let given = self[name] else { return nil }
        guard let value = read(given) else {
            throw Problem(.badRequest, "\(name) must be \(allowed).")
        }
        return value
    }

    /// A member such as `"30d"`, in milliseconds.
    package func milliseconds(_ name: StaticString, atMostDays days: Int) throws(Problem) -> Int64?
    {
        try value(name, "a duration such as 1h, of at most \(days) days") { value in
            value.text.flatMap { Duration(lifetime: $0) }.flatMap {
                $0 <= .seconds(86_400 * days) ? $0.milliseconds : nil
            }
        }
    }
}

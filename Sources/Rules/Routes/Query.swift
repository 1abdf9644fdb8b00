package import APITypes
import Jute
import Text

/// The parameters of a query, which is form-encoded.
package struct Query: Sendable {
    /// The parameters in their order. A value is nil if its parameter has no equals sign.
    private let parameters: [(name: String, value: String?)]

    package var isEmpty: Bool { parameters.isEmpty }
    package var count: Int { parameters.count }

    /// Parses a query.
    ///
    /// - Parameter raw: The text after the question mark, as the client sent it.
    /// - Throws: `bad-parameter` for wrong percent-encoding and invalid UTF-8.
    package init(_ raw: ArraySlice<UInt8>?) throws(Problem) {
        self = try (raw ?? []).withUnsafeBufferPointer { text throws(Problem) in
            try Query(parsing: text[...])
        }
    }

    private typealias Bytes = Slice<UnsafeBufferPointer<UInt8>>

    private init(parsing raw: Bytes) throws(Problem) {
        var parameters: [(name: String, value: String?)] = []
        var rest = raw
        while !rest.isEmpty {
            let part = rest.prefix { $0 != UInt8(ascii: "&") }
            rest = rest[part.endIndex...].dropFirst()
            if part.isEmpty { continue }
            let equals = part.firstIndex(of: UInt8(ascii: "="))
            let name = try Query.decode(part[..<(equals ?? part.endIndex)])
            guard name.utf8.allSatisfy({ $0 < 0x80 }) else {
                throw Problem(.badParameter, "The query has an unknown parameter.")
            }
            var value: String?
            if let equals { value = try Query.decode(part[(equals + 1)...]) }
            parameters.append((name, value))
        }
        self.parameters = parameters
    }

    /// No parameters.
    init() { parameters = [] }

    private static func decode(_ text: Bytes) throws(Problem) -> String {
        if text.allSatisfy({ $0 < 0x80 && $0 != UInt8(ascii: "%") && $0 != UInt8(ascii: "+") }) {
            return String(decoding: UnsafeBufferPointer(rebasing: text), as: UTF8.self)
        }
        guard let bytes = PercentEncoding.decode(ArraySlice(text), plusIsSpace: true),
            let string = String(validating: bytes, as: UTF8.self)
        else { throw Problem(.badParameter, "The query is not percent-encoded UTF-8.") }
        return string
    }

    /// Refuses unknown and repeated parameters.
    ///
    /// - Parameters:
    ///   - known: The resource's parameters.
    ///   - lists: The parameters that may occur several times.
    /// - Throws: `bad-parameter`.
    package func check(known: [String], lists: [String] = []) throws(Problem) {
        for (index, parameter) in parameters.enumerated() where parameter.name != Self.cacheBuster {
            let name = parameter.name
            guard known.contains(name) else {
                let list = known.isEmpty ? "none" : known.joined(separator: ", ")
                throw Problem(
                    .badParameter,
                    "The query has an unknown parameter. Known are: \(list)." + Self.hint(name))
            }
            if !lists.contains(name), parameters[..<index].contains(where: { $0.name == name }) {
                throw Problem(.badParameter, "The query has the parameter \(name) twice.")
            }
        }
    }

    /// jQuery and other tools add this parameter to get past caches. It is ignored.
    private static let cacheBuster: String = "_"

    /// Advice about parameters that people know from other services.
    private static func hint(_ name: String) -> String {
        switch name {
        case "recurse", "recursive":
            " /v1/tree/{path} reads a subtree, and /v1/children/{path}?include=data one level."
        case "pretty": " To indent an answer, pipe it through jq."
        case "token", "access_token": " A token belongs in the header Authorization: Bearer."
        default: ""
        }
    }

    /// The parameters as `name=value`, in an order that does not depend on the client.
    package func canonical(without ignored: String) -> [[UInt8]] {
        var texts: [[UInt8]] = []
        for (name, value) in parameters where name != ignored && name != Self.cacheBuster {
            texts.append(
                [UInt8](reserving: name.utf8.count + 1 + (value?.utf8.count ?? 0)) { text in
                    text.put(utf8: name)
                    text.put("=")
                    text.put(utf8: value ?? "")
                })
        }
        if texts.count > 1 { texts.sort { $0.precede($1) } }
        return texts
    }

    @inline(__always) package func contains(_ name: String) -> Bool { index(of: name) != nil }

    package func has(_ name: String, _ value: String) -> Bool {
        index(of: name).map { parameters[$0].value == value } == true
    }

    /// Most requests have no parameters, and most names differ in length.
    @inline(__always) private func index(of name: String) -> Int? {
        parameters.indices.first {
            parameters[$0].name.utf8.count == name.utf8.count && parameters[$0].name == name
        }
    }

    /// All values of a parameter that may occur several times.
    ///
    /// - Throws: `bad-parameter` if the parameter occurs without a value.
    package func texts(_ name: String) throws(Problem) -> [String] {
        try parameters.filter { $0.name == name }.map { parameter throws(Problem) in
            guard let value = parameter.value, !value.isEmpty else {
                throw Problem(.badParameter, "The parameter \(name) needs a value.")
            }
            return value
        }
    }

    /// The value of a parameter; nil if the parameter is missing.
    ///
    /// - Parameters:
    ///   - name: The name of the parameter.
    ///   - isASCII: Whether the value must be ASCII. False for names of znodes.
    /// - Returns: The value.
    /// - Throws: `bad-parameter` if the value is empty, or not ASCII although it must be.
    package func text(_ name: String, isASCII: Bool = true) throws(Problem) -> String? {
        guard let index = index(of: name) else { return nil }
        guard let value = parameters[index].value, !value.isEmpty else {
            throw Problem(.badParameter, "The parameter \(name) needs a value.")
        }
        guard !isASCII || value.utf8.allSatisfy({ $0 < 0x80 }) else {
            throw Problem(.badParameter, "The parameter \(name) has a bad value.")
        }
        return value
    }

    /// A parameter that is true or false. `?name` and `?name=` mean true.
    package func flag(_ name: String, default missing: Bool = false) throws(Problem) -> Bool {
        guard let index = index(of: name) else { return missing }
        guard let value = parameters[index].value, !value.isEmpty else { return true }
        guard let flag = Bool(parsing: value) else {
            throw Problem(.badParameter, "The parameter \(name) must be true or false.")
        }
        return flag
    }

    /// The media type that `?raw=json` or `?raw=text` asks for. A browser runs neither.
    package var rawType: StaticString? {
        switch index(of: "raw").flatMap({ parameters[$0].value }) {
        case "json": "application/json"
        case "text": "text/plain; charset=utf-8"
        default: nil
        }
    }

    package func isRaw() throws(Problem) -> Bool {
        if rawType != nil { return true }
        do { return try flag("raw") } catch {
            throw Problem(.badParameter, "The parameter raw must be true, false, json or text.")
        }
    }

    package func integer(
        _ name: String, in range: ClosedRange<Int64>
    ) throws(Problem) -> Int64? {
        guard !isEmpty, let text = try text(name) else { return nil }
        guard let value = Int64(text), range.contains(value), text.first != "+" else {
            throw Problem(
                .badParameter,
                "The parameter \(name) must be from \(range.lowerBound) to \(range.upperBound)."
            )
        }
        return value
    }

    /// The version that the znode must have for a write. Nil if the parameter is missing or -1:
    /// both mean that there is no condition.
    package func version() throws(Problem) -> Int32? {
        let range = Int64(Int32.min)...Int64(Int32.max)
        guard let version = try integer("version", in: range), version != -1 else { return nil }
        return Int32(version)
    }

    /// How long something lives.
    package func lifetime(_ name: String) throws(Problem) -> Duration? {
        guard !isEmpty, let text = try text(name) else { return nil }
        guard let duration = Duration(lifetime: text) else {
            throw Problem(
                .badParameter,
                "The parameter \(name) must be a duration with a unit, such as 500ms, 30s or 7d.")
        }
        return duration
    }

    package func duration(_ name: String) throws(Problem) -> Duration? {
        guard !isEmpty, let text = try text(name) else { return nil }
        guard let duration = Duration(parsing: text) else {
            throw Problem(
                .badParameter,
                "The parameter \(name) must be a duration, such as 500ms, 30s, 1h30m or 7d.")
        }
        return duration
    }

    /// The value of a parameter that allows only the raw values of an enumeration. Nil if the
    /// parameter is missing.
    package func choice<Choice: RawRepresentable & CaseIterable>(
        _ name: String, _ type: Choice.Type
    ) throws(Problem) -> Choice? where Choice.RawValue == String {
        guard !isEmpty, let text = try text(name) else { return nil }
        guard let choice = Choice(rawValue: text) ?? Choice(anyCase: text) else {
            let list = Choice.allCases.map(\.rawValue).joined(separator: ", ")
            throw Problem(.badParameter, "The parameter \(name) must be one of \(list).")
        }
        return choice
    }
}

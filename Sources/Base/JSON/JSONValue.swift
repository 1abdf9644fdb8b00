import Basics
import Jute

package enum JSONValue: Equatable, Sendable {
    case null
    case bool(Bool)
    /// A number without fraction and exponent that fits into 64 bits.
    case integer(Int64)
    /// Any other number, as it is written in the text.
    case number(String)
    /// The bytes of a string, in valid UTF-8. They are not stored as a `String`, because ZooKeeper
    /// compares the names of znodes byte by byte, and two equal `String`s can have different bytes.
    case string([UInt8])
    case array([JSONValue])
    case object(JSONObject)

    package static func text(_ string: String) -> JSONValue { .string(Array(string.utf8)) }

    /// The text of an ASCII string; nil for anything else.
    package var text: String? {
        if case .string(let utf8) = self { String(ascii: utf8) } else { nil }
    }

    /// The text of a string; nil for anything else.
    package var string: String? {
        if case .string(let utf8) = self { String(decoding: utf8, as: UTF8.self) } else { nil }
    }

    /// The members of an object whose values are strings.
    package var strings: [String: String] {
        guard case .object(let object) = self else { return [:] }
        return object.members.reduce(into: [:]) {
            $0[String(decoding: $1.key, as: UTF8.self)] = $1.value.string
        }
    }

    /// The elements of a member that is an array.
    package subscript(all name: StaticString) -> [JSONValue] { self[name]?.array ?? [] }

    /// The value of an integer; nil for anything else.
    package var integer: Int64? { if case .integer(let number) = self { number } else { nil } }

    /// The elements of an array; nil for anything else.
    package var array: [JSONValue]? { if case .array(let values) = self { values } else { nil } }

    /// A member of an object; nil if it is missing, or if this value is not an object.
    package subscript(_ name: StaticString) -> JSONValue? {
        if case .object(let object) = self { object[name] } else { nil }
    }
}

/// The members of a JSON object in their order, without duplicate names.
package struct JSONObject: Equatable, Sendable {
    package struct Member: Equatable, Sendable {
        package var key: [UInt8]
        package var value: JSONValue

        package init(key: [UInt8], value: JSONValue) {
            self.key = key
            self.value = value
        }
    }

    package var members: [Member]

    package init(_ members: [Member] = []) {
        self.members = members
    }

    package subscript(_ name: StaticString) -> JSONValue? {
        name.withUTF8Buffer { wanted in
            members.firstIndex { $0.key.count == wanted.count && $0.key.elementsEqual(wanted) }.map
            { members[$0].value }
        }
    }
}

extension JSONValue {
    /// Whether two texts are arrays with the same content, whatever their blanks, escapes and the order of
    /// their objects' members.
    @export(interface)
    package static func areEqualArrays(_ one: [UInt8], _ other: [UInt8]) -> Bool {
        guard
            [one, other].allSatisfy({
                $0.first == UInt8(ascii: "[") && $0.last == UInt8(ascii: "]")
            }),
            // The items of a much longer array would only fill the memory.
            one.count(where: ",[{".utf8.contains) <= other.count,
            let first = try? JSONParser.parse(one), let second = try? JSONParser.parse(other)
        else { return false }
        return first.sorted == second.sorted
    }

    /// Whether two literals would be equal for a program that keeps its numbers as doubles.
    @export(interface)
    package static func areEqualAsDoubles(_ one: [UInt8], _ other: [UInt8]) -> Bool {
        func rounded(_ value: JSONValue) -> JSONValue {
            switch value {
            case .integer(let number): .number("\(Double(number) + 0)")
            case .number(let text): .number(Double(text).map { "\($0 + 0)" } ?? text)
            case .array(let items): .array(items.map(rounded))
            case .object(let object):
                .object(
                    JSONObject(object.members.map { .init(key: $0.key, value: rounded($0.value)) }))
            default: value
            }
        }
        // Text that is no JSON has no numbers.
        guard one.count(where: ",[{".utf8.contains) <= other.count,
            let first = try? JSONParser.parse(one), let second = try? JSONParser.parse(other)
        else { return false }
        return rounded(first).sorted == rounded(second).sorted
    }

    /// The same value, with the members of each object in the order of their names.
    package var sorted: JSONValue {
        switch self {
        case .array(let items): .array(items.map(\.sorted))
        case .object(let object):
            .object(
                JSONObject(
                    object.members.map { .init(key: $0.key, value: $0.value.sorted) }.sorted {
                        $0.key.precede($1.key)
                    }))
        default: self
        }
    }
}

extension JSONValue: JSONWritable {
    /// The recursion is safe, because the parser limits the depth.
    package func write(to json: inout JSONWriter) {
        switch self {
        case .null: json.null()
        case .bool(let value): value.write(to: &json)
        case .integer(let value): value.write(to: &json)
        case .number(let text): json.verbatim(Array(text.utf8))
        case .string(let utf8): json.string(utf8: utf8)
        case .array(let values): json.array { for value in values { value.write(to: &$0) } }
        case .object(let object):
            json.object { json in
                for member in object.members {
                    json.key(text: String(decoding: member.key, as: UTF8.self))
                    member.value.write(to: &json)
                }
            }
        }
    }
}

import Jute

/// Why a text is not valid JSON, or not the JSON that was expected.
package struct JSONError: Error, CustomStringConvertible {
    package var description: String
    /// Whether the text may be valid, but is beyond a limit.
    package var isLimit = false
}

/// Reads one JSON text (RFC 8259). The text must be valid UTF-8, with at most 32 levels of nesting.
/// An object must not have the same name twice. There must be no further text after the value.
package struct JSONParser {
    private let bytes: [UInt8]
    private var index = 0
    /// How many more members a document may have; nil for other texts. See `parseDocument`.
    private var membersLeft: Int?
    /// Whether the parser is inside a value of which only the text is needed.
    private var isSkipping = false

    private static let deepestLevel = 32
    /// For an object with this many members or more, the parser uses a set to find duplicate names.
    /// For a smaller object, it compares all names.
    private static let manyMembers = 16

    /// Parses a text that contains one JSON value.
    ///
    /// - Returns: The value.
    /// - Throws: An error with the position of the wrong byte.
    @export(interface)
    package static func parse(_ bytes: [UInt8]) throws(JSONError) -> JSONValue {
        try parseToEnd(JSONParser(bytes: bytes))
    }

    /// Like `parse`, but each number, boolean and array becomes a `.number` with its exact text.
    @export(interface)
    package static func parseDocument(_ bytes: [UInt8], maxMembers: Int) throws(JSONError)
        -> JSONValue
    {
        try parseToEnd(JSONParser(bytes: bytes, membersLeft: maxMembers))
    }

    /// Whether `parseDocument` makes exactly this text of a number, a boolean or an array.
    @export(interface)
    package static func isLiteral(_ text: [UInt8]) -> Bool {
        guard let first = text.first, beginsLiteral(first), text[text.count - 1] > 0x20 else {
            return false
        }
        var parser = JSONParser(bytes: text, isSkipping: true)
        return (try? parser.value(level: 0)) != nil && parser.index == text.count
    }

    package static func beginsLiteral(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "0"..."9", "-", "[", "t", "f": true
        default: false
        }
    }

    private static func parseToEnd(_ parser: consuming JSONParser) throws(JSONError) -> JSONValue {
        parser.skipBlanks()
        let value = try parser.value(level: 0)
        parser.skipBlanks()
        guard parser.index == parser.bytes.count else {
            throw parser.syntaxError("there is more after the value")
        }
        return value
    }

    private func syntaxError(_ what: String, isLimit: Bool = false) -> JSONError {
        guard membersLeft != nil, !isLimit else {
            return JSONError(description: "\(what), at byte \(index)", isLimit: isLimit)
        }
        // People write documents by hand.
        let before = bytes.prefix(index)
        var cause = what
        if next == UInt8(ascii: "/") || next == UInt8(ascii: "#") {
            cause = "JSON has no comments"
        } else if next.map("]}".utf8.contains) == true,
            before.last(where: { $0 > 0x20 }) == UInt8(ascii: ",")
        {
            cause = "JSON allows no comma after the last item"
        }
        return JSONError(
            description: "\(cause), in line \(before.count { $0 == 0x0A } + 1), at byte \(index)")
    }

    private var next: UInt8? { index < bytes.count ? bytes[index] : nil }

    private mutating func skipBlanks() {
        while let byte = next, byte == 0x20 || byte == 0x09 || byte == 0x0A || byte == 0x0D {
            index += 1
        }
    }

    /// `model` is the element before this one in an array. Its names are used again if they fit.
    private mutating func value(level: Int, like model: JSONValue = .null) throws(JSONError)
        -> JSONValue
    {
        guard level <= JSONParser.deepestLevel else {
            throw syntaxError("it is nested too deeply", isLimit: true)
        }
        if let left = membersLeft, !isSkipping {
            guard left >= 0 else { throw syntaxError("it has too many members", isLimit: true) }
            membersLeft = left - 1
            if next.map(Self.beginsLiteral) == true {
                let start = index
                isSkipping = true
                _ = try value(level: 0)
                isSkipping = false
                // An array is read with the blanks behind it.
                let last = bytes[start..<index].lastIndex { $0 > 0x20 } ?? start
                return .number(String(decoding: bytes[start...last], as: UTF8.self))
            }
        }
        switch next {
        case UInt8(ascii: "{"):
            guard case .object(let earlier) = model else {
                return .object(try object(level: level, like: []))
            }
            return .object(try object(level: level, like: earlier.members))
        case UInt8(ascii: "["): return .array(try array(level: level))
        case UInt8(ascii: "\""): return .string(try string())
        case UInt8(ascii: "t"): return try literal("true", .bool(true))
        case UInt8(ascii: "f"): return try literal("false", .bool(false))
        case UInt8(ascii: "n"): return try literal("null", .null)
        case .some(UInt8(ascii: "-")), .some(UInt8(ascii: "0")...UInt8(ascii: "9")):
            return try number()
        default: throw syntaxError("a value is missing")
        }
    }

    private mutating func literal(
        _ text: StaticString, _ value: JSONValue
    ) throws(JSONError) -> JSONValue {
        let matches = text.withUTF8Buffer { bytes[index...].starts(with: $0) }
        guard matches else { throw syntaxError("a value is missing") }
        index += text.utf8CodeUnitCount
        return value
    }

    private mutating func object(level: Int, like model: [JSONObject.Member]) throws(JSONError)
        -> JSONObject
    {
        var object = JSONObject()
        // As long as the names are those of the model, none of them can be there twice.
        var followsModel = !model.isEmpty && model.count < JSONParser.manyMembers && !isSkipping
        if followsModel { object.members.reserveCapacity(model.count) }
        var names: Set<[UInt8]> = []
        index += 1
        while try hasElement(before: UInt8(ascii: "}"), isFirst: object.members.isEmpty) {
            guard next == UInt8(ascii: "\"") else {
                throw syntaxError("a member's name is missing")
            }
            let place = object.members.count
            followsModel =
                followsModel && place < model.count && skipString(ifEqualTo: model[place].key)
            let key = followsModel ? model[place].key : try string()
            if isSkipping { object.members.removeAll() }
            if object.members.count == JSONParser.manyMembers {
                names = Set(object.members.map(\.key))
            }
            let isNew =
                object.members.count < JSONParser.manyMembers
                ? followsModel || !object.members.contains { $0.key == key }
                : names.insert(key).inserted
            guard isNew else { throw syntaxError("a member is there twice") }
            skipBlanks()
            guard next == UInt8(ascii: ":") else { throw syntaxError("a colon is missing") }
            index += 1
            skipBlanks()
            object.members.append(
                JSONObject.Member(
                    key: key,
                    value: try value(
                        level: level + 1, like: followsModel ? model[place].value : .null)))
        }
        return object
    }

    private mutating func array(level: Int) throws(JSONError) -> [JSONValue] {
        var elements: [JSONValue] = []
        index += 1
        while try hasElement(before: UInt8(ascii: "]"), isFirst: elements.isEmpty) {
            let element = try value(level: level + 1, like: elements.last ?? .null)
            if !isSkipping || elements.isEmpty { elements.append(element) }
        }
        return elements
    }

    /// Moves to the next element of an object or array. If there is none, skips the closing bracket
    /// and returns false.
    private mutating func hasElement(
        before bracket: UInt8, isFirst: Bool
    ) throws(JSONError) -> Bool {
        skipBlanks()
        if isFirst, next != bracket { return true }
        guard next == bracket || next == UInt8(ascii: ",") else {
            throw syntaxError("a comma or closing bracket is missing")
        }
        let isEnd = next == bracket
        index += 1
        skipBlanks()
        return !isEnd
    }
}

extension JSONParser {
    private mutating func number() throws(JSONError) -> JSONValue {
        let start = index
        if next == UInt8(ascii: "-") { index += 1 }
        let isZero = next == UInt8(ascii: "0")
        let integerDigits = skipDigits()
        guard integerDigits > 0, !isZero || integerDigits == 1 else {
            throw syntaxError("a number is malformed")
        }
        if integerDigits <= 18, next.map(".eE".utf8.contains) != true {
            let size = bytes[(index - integerDigits)..<index].reduce(Int64(0)) {
                10 &* $0 &+ Int64($1 &- 0x30)
            }
            return .integer(index - start > integerDigits ? -size : size)
        }
        if next == UInt8(ascii: ".") {
            index += 1
            guard skipDigits() > 0 else { throw syntaxError("a number is malformed") }
        }
        if next == UInt8(ascii: "e") || next == UInt8(ascii: "E") {
            index += 1
            if next == UInt8(ascii: "+") || next == UInt8(ascii: "-") { index += 1 }
            guard skipDigits() > 0 else { throw syntaxError("a number is malformed") }
        }
        let text = String(decoding: bytes[start..<index], as: UTF8.self)
        if let value = Int64(text) { return .integer(value) }
        return .number(text)
    }

    private mutating func skipDigits() -> Int {
        let start = index
        while let byte = next, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) {
            index += 1
        }
        return index - start
    }

    private mutating func string() throws(JSONError) -> [UInt8] {
        index += 1
        var text: [UInt8] = []
        var isASCII = true
        while true {
            let start = index
            if !skipPlainText() { isASCII = false }
            text.append(contentsOf: bytes[start..<index])
            switch next {
            case nil:
                throw syntaxError("a string has no end")
            case UInt8(ascii: "\""):
                index += 1
                guard isASCII || String(validating: text, as: UTF8.self) != nil else {
                    throw syntaxError("a string is not valid UTF-8")
                }
                return text
            case UInt8(ascii: "\\"):
                index += 1
                text.append(contentsOf: String(try parseEscape()).utf8)
            default:
                throw syntaxError("a string has a control character")
            }
        }
    }

    /// Skips the next string if it has exactly these bytes, without an escape.
    private mutating func skipString(ifEqualTo text: [UInt8]) -> Bool {
        let (start, end) = (index + 1, index + 1 + text.count)
        guard end < bytes.count, bytes[end] == UInt8(ascii: "\"") else { return false }
        for offset in text.indices {
            let byte = text[offset]
            guard bytes[start + offset] == byte, byte >= 0x20, byte != UInt8(ascii: "\""),
                byte != UInt8(ascii: "\\")
            else { return false }
        }
        index = end + 1
        return true
    }

    /// Skips characters of a string up to an escape, a control character or the end.
    ///
    /// - Returns: Whether all skipped characters are ASCII. If so, they are also valid UTF-8.
    private mutating func skipPlainText() -> Bool {
        var seen: UInt8 = 0
        var end = index
        while end < bytes.count {
            let byte = bytes[end]
            if byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") || byte < 0x20 { break }
            seen |= byte
            end += 1
        }
        index = end
        return seen < 0x80
    }

    private mutating func parseEscape() throws(JSONError) -> Unicode.Scalar {
        guard let byte = next else { throw syntaxError("a string has no end") }
        index += 1
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"):
            return Unicode.Scalar(byte)
        case UInt8(ascii: "b"): return "\u{08}"
        case UInt8(ascii: "f"): return "\u{0C}"
        case UInt8(ascii: "n"): return "\n"
        case UInt8(ascii: "r"): return "\r"
        case UInt8(ascii: "t"): return "\t"
        case UInt8(ascii: "u"): break
        default: throw syntaxError("an escape is unknown")
        }
        let unit = try parseHexCodeUnit()
        if let scalar = Unicode.Scalar(unit) { return scalar }
        // The escape is one half of a UTF-16 surrogate pair. The other half must follow.
        guard (0xD800..<0xDC00).contains(unit), bytes[index...].starts(with: [0x5C, 0x75]) else {
            throw syntaxError("half a surrogate pair")
        }
        index += 2
        let second = try parseHexCodeUnit()
        guard (0xDC00..<0xE000).contains(second),
            let scalar = Unicode.Scalar(
                0x10000 + (UInt32(unit) - 0xD800) << 10 + (UInt32(second) - 0xDC00))
        else { throw syntaxError("half a surrogate pair") }
        return scalar
    }

    private mutating func parseHexCodeUnit() throws(JSONError) -> UInt16 {
        guard index + 4 <= bytes.count else { throw syntaxError("a string has no end") }
        var unit: UInt16 = 0
        for _ in 0..<4 {
            guard let digit = hexValue(bytes[index]) else {
                throw syntaxError("an escape is malformed")
            }
            unit = unit << 4 | UInt16(digit)
            index += 1
        }
        return unit
    }
}

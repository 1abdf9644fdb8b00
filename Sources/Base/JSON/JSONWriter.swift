package import Jute

/// Writes JSON as bytes, in one pass, without intermediate values.
///
/// The caller must write a key before each value of an object. The writer adds the commas.
package struct JSONWriter: Sendable {
    package private(set) var bytes: [UInt8] = []
    private var needsComma = false

    package init(reserving capacity: Int = 256) {
        bytes.reserveCapacity(capacity)
    }

    /// The text of one object.
    package static func object(
        reserving capacity: Int = 256, _ members: (inout JSONWriter) -> Void
    ) -> [UInt8] {
        var json = JSONWriter(reserving: capacity)
        json.object(members)
        return json.bytes
    }

    /// Like `object`, with a newline at the end. So a shell's prompt begins on a new line.
    package static func line(
        reserving capacity: Int = 256, _ members: (inout JSONWriter) -> Void
    ) -> [UInt8] {
        var bytes = object(reserving: capacity, members)
        bytes.append(UInt8(ascii: "\n"))
        return bytes
    }

    package mutating func object(_ members: (inout JSONWriter) -> Void) {
        begin(UInt8(ascii: "{"))
        members(&self)
        end(UInt8(ascii: "}"))
    }

    package mutating func array(_ elements: (inout JSONWriter) -> Void) {
        begin(UInt8(ascii: "["))
        elements(&self)
        end(UInt8(ascii: "]"))
    }

    /// Writes the name of a member. The name must not contain characters that need escaping.
    @inline(__always) package mutating func key(_ name: StaticString) {
        let needsComma = exchange(&needsComma, with: false)
        bytes.append(reserving: name.utf8CodeUnitCount + 4) { text in
            needsComma ? text.put(",\"") : text.put("\"")
            text.put(name)
            text.put("\":")
        }
    }

    package mutating func key(text: String) {
        string(text)
        endKey()
    }

    package mutating func key(utf8: UnsafeBufferPointer<UInt8>) {
        string(utf8: utf8)
        endKey()
    }

    package mutating func null() { literal("null") }

    package mutating func string(_ text: String) {
        var text = text
        text.withUTF8 { string(utf8: $0) }
    }

    /// Writes a string from bytes, which must be valid UTF-8.
    package mutating func string(utf8: [UInt8]) {
        utf8.withUnsafeBufferPointer { string(utf8: $0) }
    }

    package mutating func string(utf8: UnsafeBufferPointer<UInt8>) {
        writeCommaIfNeeded()
        var index = plainBlockBytes(atStartOf: utf8)
        if !utf8[index...].contains(where: mustBeEscaped) {
            return bytes.append(reserving: utf8.count + 2) { text in
                text.put("\"")
                text.put(UnsafeRawBufferPointer(utf8))
                text.put("\"")
            }
        }
        bytes.append(UInt8(ascii: "\""))
        var written = 0
        while index < utf8.count {
            guard mustBeEscaped(utf8[index]) else {
                index += 1
                continue
            }
            bytes.append(contentsOf: UnsafeBufferPointer(rebasing: utf8[written..<index]))
            written = min(index + JSONWriter.escapedAtOnce, utf8.count)
            append(escaping: UnsafeBufferPointer(rebasing: utf8[index..<written]))
            index =
                written
                + plainBlockBytes(atStartOf: UnsafeBufferPointer(rebasing: utf8[written...]))
        }
        bytes.append(bytes: UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: utf8[written...])))
        bytes.append(UInt8(ascii: "\""))
    }

    // MARK: Members

    @inlinable
    package mutating func member(_ name: StaticString, _ value: some JSONWritable) {
        key(name)
        value.write(to: &self)
    }

    /// Leaves the member out if `value` is nil, instead of writing null.
    @inlinable
    package mutating func member(_ name: StaticString, ifPresent value: (some JSONWritable)?) {
        if let value { member(name, value) }
    }

    /// Writes a string member from bytes, which must be valid UTF-8. Writes null if `utf8` is nil.
    package mutating func member(_ name: StaticString, utf8: [UInt8]?) {
        key(name)
        if let utf8 { string(utf8: utf8) } else { null() }
    }

    package mutating func object(_ name: StaticString, _ members: (inout JSONWriter) -> Void) {
        key(name)
        object(members)
    }

    package mutating func array(_ name: StaticString, _ elements: (inout JSONWriter) -> Void) {
        key(name)
        array(elements)
    }

    /// Writes an array with an object for each element.
    @inlinable
    package mutating func objects<Element>(
        _ name: StaticString, elements: some Sequence<Element>,
        members: (inout JSONWriter, Element) -> Void
    ) {
        array(name) { json in
            for element in elements { json.object { members(&$0, element) } }
        }
    }

    package mutating func base64(_ data: [UInt8]) {
        writeCommaIfNeeded()
        bytes.append(UInt8(ascii: "\""))
        bytes.append(contentsOf: Base64.encodedBytes(data))
        bytes.append(UInt8(ascii: "\""))
    }

    /// Writes bytes that are already JSON.
    package mutating func verbatim(_ text: [UInt8]) {
        writeCommaIfNeeded()
        bytes.append(contentsOf: text)
    }

    /// Writes a value of at most `count` bytes. The caller makes sure that it is JSON.
    package mutating func verbatim(reserving count: Int, _ parts: (inout ByteCursor) -> Void) {
        writeCommaIfNeeded()
        bytes.append(reserving: count, parts)
    }
}

extension JSONWriter {
    /// Writes a comma if one is needed. Called before each key and value.
    private mutating func writeCommaIfNeeded() {
        if needsComma { bytes.append(UInt8(ascii: ",")) }
        needsComma = true
    }

    private mutating func endKey() {
        bytes.append(UInt8(ascii: ":"))
        needsComma = false
    }

    private mutating func begin(_ bracket: UInt8) {
        writeCommaIfNeeded()
        bytes.append(bracket)
        needsComma = false
    }

    private mutating func end(_ bracket: UInt8) {
        bytes.append(bracket)
        needsComma = true
    }

    fileprivate mutating func integer(_ value: Int64) {
        writeCommaIfNeeded()
        bytes.append(decimal: value)
    }

    fileprivate mutating func literal(_ text: StaticString) {
        writeCommaIfNeeded()
        text.withUTF8Buffer { bytes.append(bytes: UnsafeRawBufferPointer($0)) }
    }

    /// Writes 16 hex digits in quotes.
    fileprivate mutating func hexadecimal(_ value: Int64) {
        writeCommaIfNeeded()
        bytes.append(UInt8(ascii: "\""))
        bytes.append(hexadecimal: UInt64(bitPattern: value))
        bytes.append(UInt8(ascii: "\""))
    }

    /// How many bytes are escaped in one step. A long value can consist of control characters only,
    /// and it would take too long to append their escapes one by one.
    private static let escapedAtOnce = 128

    /// Appends at most `escapedAtOnce` bytes of a string.
    private mutating func append(escaping part: UnsafeBufferPointer<UInt8>) {
        // An escape has 6 bytes at most.
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 6 * JSONWriter.escapedAtOnce) {
            text in
            var count = 0
            for byte in part {
                if mustBeEscaped(byte) {
                    text[count] = UInt8(ascii: "\\")
                    count += 1
                }
                switch byte {
                case UInt8(ascii: "\n"): text[count] = UInt8(ascii: "n")
                case UInt8(ascii: "\r"): text[count] = UInt8(ascii: "r")
                case UInt8(ascii: "\t"): text[count] = UInt8(ascii: "t")
                case 0..<0x20:
                    text[count] = UInt8(ascii: "u")
                    text[count + 1] = UInt8(ascii: "0")
                    text[count + 2] = UInt8(ascii: "0")
                    text[count + 3] = hexDigit(byte >> 4)
                    text[count + 4] = hexDigit(byte & 15)
                    count += 4
                default: text[count] = byte
                }
                count += 1
            }
            bytes.append(contentsOf: UnsafeMutableBufferPointer(rebasing: text[..<count]))
        }
    }
}

/// A type that is always written to JSON in the same form.
package protocol JSONWritable {
    func write(to json: inout JSONWriter)
}

extension Int: JSONWritable {
    package func write(to json: inout JSONWriter) { json.integer(Int64(self)) }
}
extension Int32: JSONWritable {
    package func write(to json: inout JSONWriter) { json.integer(Int64(self)) }
}
extension Int64: JSONWritable {
    package func write(to json: inout JSONWriter) { json.integer(self) }
}

extension Bool: JSONWritable {
    package func write(to json: inout JSONWriter) { json.literal(self ? "true" : "false") }
}
extension String: JSONWritable {
    package func write(to json: inout JSONWriter) { json.string(self) }
}
extension StaticString: JSONWritable {
    package func write(to json: inout JSONWriter) { withUTF8Buffer { json.string(utf8: $0) } }
}
extension Zxid: JSONWritable {
    package func write(to json: inout JSONWriter) { json.hexadecimal(rawValue) }
}
extension SessionID: JSONWritable {
    /// Writes null for `.none`.
    package func write(to json: inout JSONWriter) {
        if self == .none { json.null() } else { json.hexadecimal(rawValue) }
    }
}
extension ZnodePath: JSONWritable {
    package func write(to json: inout JSONWriter) { json.string(utf8: bytes) }
}
extension Optional: JSONWritable where Wrapped: JSONWritable {
    package func write(to json: inout JSONWriter) {
        if let self { self.write(to: &json) } else { json.null() }
    }
}
extension Array: JSONWritable where Element: JSONWritable {
    package func write(to json: inout JSONWriter) {
        json.array { json in
            for element in self { element.write(to: &json) }
        }
    }
}

extension [UInt8] {
    package mutating func append(decimal value: Int64) {
        if 0...9 ~= value { return append(UInt8(ascii: "0") + UInt8(value)) }
        // A sign and 19 digits at most.
        append(reserving: 20) { $0.put(decimal: value) }
    }
}

/// Most strings have nothing to escape, so they are tested in blocks of eight bytes.
///
/// - Returns: The size of all whole blocks before the first one that needs an escape.
private func plainBlockBytes(atStartOf utf8: UnsafeBufferPointer<UInt8>) -> Int {
    func eightTimes(_ byte: UInt8) -> UInt64 { 0x0101_0101_0101_0101 &* UInt64(byte) }
    // The subtraction sets the highest bit of a byte below `limit`. Bytes that already had this bit
    // do not count, so `limit` must be at most 0x80.
    func hasByte(_ block: UInt64, below limit: UInt8) -> Bool {
        (block &- eightTimes(limit)) & ~block & eightTimes(0x80) != 0
    }
    func has(_ block: UInt64, _ character: Unicode.Scalar) -> Bool {
        hasByte(block ^ eightTimes(UInt8(ascii: character)), below: 1)
    }
    let raw = UnsafeRawBufferPointer(utf8)
    var index = 0
    while index + 8 <= raw.count {
        let block = raw.loadUnaligned(fromByteOffset: index, as: UInt64.self)
        // Without the second bit, a quote is the character after the control characters.
        if hasByte(block ^ eightTimes(2), below: 0x21) || has(block, "\\") { break }
        index += 8
    }
    return index
}

private func mustBeEscaped(_ byte: UInt8) -> Bool {
    byte < 0x20 || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\")
}

extension JSONWriter {
    /// Writes an object of strings, in the order of their names.
    @export(interface)
    package mutating func member(_ name: StaticString, strings: [String: String]) {
        object(name) { json in
            for (key, value) in strings.sorted(by: <) {
                json.key(text: key)
                json.string(value)
            }
        }
    }
}

import Glibc

/// The parts of a request's head, in libmicrohttpd's memory. Valid only during the callback in
/// which this value was made.
struct RawHead {
    struct Field {
        var name: UnsafeBufferPointer<UInt8>
        var value: UnsafeBufferPointer<UInt8>

        func isNamed(_ wanted: StaticString) -> Bool { isSame(name, as: wanted) }
    }

    var method: UnsafeBufferPointer<UInt8>
    /// The whole target, with the query. `accessHandlerCallback` gets only the part before the
    /// question mark.
    var target: [UInt8]
    /// Where the target begins in memory.
    var targetAddress: UInt
    var version: UnsafeBufferPointer<UInt8>
    var fields: [Field]
    /// The size of the head, from the first byte of the method to the end of the empty line.
    var sizeBytes: Int

    var isVersion11: Bool { version.is("HTTP/1.1") }

    var knownMethod: HTTPMethod {
        if method.is("GET") { return .get }
        if method.is("PUT") { return .put }
        return HTTPMethod(rawValue: String(decoding: method, as: UTF8.self)) ?? .other
    }

    var hasPlainPath: Bool { target.first == UInt8(ascii: "/") }

    /// The parts of a target such as `http://host/path`; nil for any other target. Its host replaces
    /// the field `Host` (RFC 9112, section 3.2.2).
    var absoluteTarget: (host: [UInt8], rest: [UInt8])? {
        let slash = UInt8(ascii: "/")
        guard target.first != slash else { return nil }
        let isPlain = isSame(target.prefix(7), as: "http://")
        guard isPlain || isSame(target.prefix(8), as: "https://") else { return nil }
        let host = target.dropFirst(isPlain ? 7 : 8).prefix {
            $0 != slash && $0 != UInt8(ascii: "?")
        }
        guard !host.isEmpty, !host.contains(UInt8(ascii: "@")) else { return nil }
        let rest = Array(target[host.endIndex...])
        return (Array(host), rest.first == slash ? rest : [slash] + rest)
    }

    var asksToClose: Bool {
        fields.contains { field in
            field.isNamed("connection")
                && field.value.split(separator: UInt8(ascii: ",")).contains {
                    isSame(trimmed($0), as: "close")
                }
        }
    }

    /// The size of the header fields with their line ends, without the empty line.
    var fieldSizeBytes: Int {
        max(0, sizeBytes - method.count - target.count - version.count - 6)
    }

    /// Whether the parts of the head are separated only by single spaces, colons, blanks before
    /// values, and CRLF.
    ///
    /// libmicrohttpd accepts some wrong heads without an error. It accepts a line feed without CR
    /// as a line end, cuts a value at NUL, ignores the second part of a folded line, and skips
    /// extra spaces. But it leaves all parts at their places in memory. So in such a head, the
    /// distance between two parts is too large or too small.
    var isContiguous: Bool {
        var next = address(method) + UInt(method.count) + 1
        guard targetAddress == next else { return false }
        next += UInt(target.count) + 1
        guard address(version) == next else { return false }
        next += UInt(version.count) + 2
        for field in fields {
            guard address(field.name) == next else { return false }
            next += UInt(field.name.count) + 1
            let value = address(field.value)
            guard value >= next, value - next <= UInt(sizeBytes) else { return false }
            let blanks = UnsafeBufferPointer(
                start: field.value.baseAddress?.advanced(by: -Int(value - next)),
                count: Int(value - next))
            guard blanks.allSatisfy(isBlank) else { return false }
            next = value + UInt(field.value.count) + 2
        }
        return next + 2 == address(method) + UInt(sizeBytes)
    }

    private func address(_ bytes: UnsafeBufferPointer<UInt8>) -> UInt {
        UInt(bitPattern: bytes.baseAddress)
    }

    /// Whether everything but the method and the path is as in an earlier request.
    func matchesEarlierRequest(_ context: RequestContext) -> Bool {
        hasPlainPath && isVersion11 != context.isVersion10
            && context.headers.equalsRawFields(fields)
    }

    /// Copies the fields from libmicrohttpd's memory into one block.
    var headers: HTTPHeaders {
        let absolute = absoluteTarget
        var headers = HTTPHeaders(reservingBytes: fieldSizeBytes, fields: fields.count)
        for field in fields where absolute == nil || !field.isNamed("host") {
            headers.add(field.name, UnsafeBufferPointer(rebasing: trimmed(field.value[...])))
        }
        if let absolute { headers.add(Array("Host".utf8), absolute.host) }
        return headers
    }
}

extension UnsafeBufferPointer<UInt8> {
    @inline(__always) func `is`(_ text: StaticString) -> Bool {
        guard count == text.utf8CodeUnitCount, let baseAddress else { return false }
        return memcmp(baseAddress, text.utf8Start, text.utf8CodeUnitCount) == 0
    }
}

private func isBlank(_ byte: UInt8) -> Bool {
    byte == UInt8(ascii: " ") || byte == UInt8(ascii: "\t")
}

/// The text without blanks at its start and end.
package func trimmed<Text: BidirectionalCollection<UInt8>>(_ text: Text) -> Text
where Text.SubSequence == Text {
    var text = text.drop(while: isBlank)
    while let last = text.last, isBlank(last) { text.removeLast() }
    return text
}

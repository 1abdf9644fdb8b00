import Basics
internal import Jute

/// Checks the head of a request, before the body is read. Refuses the request if two parsers could
/// disagree about its length.
///
/// libmicrohttpd's parser accepts some wrong requests. A proxy in front of this server might
/// understand the same bytes differently. For example, the proxy reads some bytes as a body, and
/// this server reads them as the next request. An attacker could use this to send a request that
/// the proxy does not check.
///
/// - Source: RFC 9112, sections 6.3 and 11.2.
struct FramingCheck: Sendable {
    var limits: (headLimitBytes: Int, headerFieldLimit: Int)
    /// Whether the parts of a head stay at the addresses in memory where libmicrohttpd received
    /// them. This is true in version 0.9, which also accepts malformed heads.
    /// `RawHead.isContiguous` uses these addresses to detect malformed heads. Later versions refuse
    /// malformed heads themselves.
    var keepsLayout: Bool

    /// - Parameters:
    ///   - head: The head.
    ///   - checked: The context of an earlier head with the same fields; nil if there is none.
    /// - Returns: The length of the body; nil for a chunked body.
    /// - Throws: The refusal. The connection must be closed after the refusal is sent.
    func check(_ head: borrowing RawHead, like checked: RequestContext?) throws(HTTPRefusal) -> Int?
    {
        guard head.target.count <= limits.headLimitBytes else { throw .targetTooLong }
        guard head.fields.count <= limits.headerFieldLimit,
            head.target.count + head.fieldSizeBytes + cookieBytes(head) <= limits.headLimitBytes
        else { throw .headersTooLarge }
        guard head.isVersion11 || head.version.elementsEqual("HTTP/1.0".utf8) else {
            throw .version
        }
        guard (1...32).contains(head.method.count), head.method.allSatisfy(isTokenCharacter)
        else { throw .badFraming("The method is not a token.") }
        if keepsLayout && !head.isContiguous {
            throw .badFraming("A line of the head is folded, or does not end with CRLF.")
        }
        if checked == nil { try checkFields(head) }
        try checkTarget(head)
        if let checked { return checked.contentLength }
        return try bodyLength(head)
    }

    /// The memory that libmicrohttpd needs for its copy of the cookies, and for its list of them.
    private func cookieBytes(_ head: RawHead) -> Int {
        var bytes = 0
        for field in head.fields where field.name.count == 6 && field.isNamed("cookie") {
            let count = 1 + field.value.count { $0 == UInt8(ascii: ";") }
            bytes += field.value.count + 64 * count
        }
        return bytes
    }

    private func checkFields(_ head: RawHead) throws(HTTPRefusal) {
        for field in head.fields {
            guard !field.name.isEmpty, field.name.allSatisfy(isTokenCharacter) else {
                throw .badFraming("A header name has an invalid character.")
            }
            // Without an early exit, the compiler tests many bytes at once.
            let isPrintable = field.value.reduce(UInt8.zero) { max($0, $1 &- 0x20) } < 0x5F
            guard
                isPrintable
                    || field.value.allSatisfy({
                        $0 >= 0x20 && $0 != 0x7F || $0 == UInt8(ascii: "\t")
                    })
            else { throw .badFraming("A header value has a control character.") }
        }
        let hosts = head.fields.count { $0.isNamed("host") }
        guard hosts == 1 || (hosts == 0 && !head.isVersion11) else {
            throw .badFraming("A request must have exactly one Host header.")
        }
        for field in head.fields where field.isNamed("expect") {
            guard isSame(field.value, as: "100-continue") else { throw .expectation }
        }
    }

    private func bodyLength(_ head: RawHead) throws(HTTPRefusal) -> Int? {
        var length: Int? = 0
        var statements = 0
        for field in head.fields {
            if field.isNamed("content-length") {
                statements += 1
                guard !field.value.isEmpty, field.value.allSatisfy(isDigit) else {
                    throw .badFraming("Content-Length is not a number.")
                }
                // A number that is too large for `Int` exceeds every limit too.
                length = Int(String(decoding: field.value, as: UTF8.self)) ?? Int.max
            } else if field.isNamed("transfer-encoding") {
                statements += 1
                guard isSame(field.value, as: "chunked") else {
                    throw .badFraming("The only supported Transfer-Encoding is chunked.")
                }
                length = nil
            }
        }
        guard statements <= 1 else {
            throw .badFraming("The length of the body is stated more than once.")
        }
        guard length != nil || head.isVersion11 else {
            throw .badFraming("HTTP/1.0 has no Transfer-Encoding.")
        }
        return length
    }

    /// Accepts the asterisk of `OPTIONS *`, a path, or a URL. These are printable ASCII without `#`
    /// and `\`.
    private func checkTarget(_ head: RawHead) throws(HTTPRefusal) {
        let target = head.target
        if target.count == 1, target[0] == UInt8(ascii: "*"),
            head.method.elementsEqual("OPTIONS".utf8)
        {
            return
        }
        guard target.first == UInt8(ascii: "/") || head.absoluteTarget != nil else {
            throw .badTarget("The request target does not begin with a slash.")
        }
        // Letters, digits and slashes come after all characters with a rule, except for the backslash.
        if target.allSatisfy({ $0 &- 0x26 <= 0x58 && $0 != 0x5C }) { return }
        for (index, byte) in target.enumerated() {
            if byte == UInt8(ascii: "%") {
                guard index + 2 < target.count, isHexDigit(target[index + 1]),
                    isHexDigit(target[index + 2])
                else { throw .badTarget("A percent sign lacks its two hex digits.") }
            } else if !(0x21...0x7E).contains(byte) || byte == UInt8(ascii: "#")
                || byte == UInt8(ascii: "\\")
            {
                throw .badTarget("The request target has a character that must be percent-encoded.")
            }
        }
    }
}

private func isHexDigit(_ byte: UInt8) -> Bool {
    isDigit(byte) || (UInt8(ascii: "a")...UInt8(ascii: "f")).contains(lowercased(byte))
}

/// Whether a byte may be in a token (RFC 9110, section 5.6.2).
private func isTokenCharacter(_ byte: UInt8) -> Bool {
    (byte | 0x20) &- UInt8(ascii: "a") < 26 || byte == UInt8(ascii: "-") || isDigit(byte)
        || "!#$%&'*+.^_`|~".utf8.contains(byte)
}

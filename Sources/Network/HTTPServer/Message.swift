internal import Glibc

extension HTTPResponse {
    /// The head of the answer, for answers that libmicrohttpd does not send.
    ///
    /// - Parameters:
    ///   - framing: The header line that says where the body ends. Empty if there is no body, or if
    ///     the end of the connection is the end of the body.
    ///   - endsConnection: Whether to add `Connection: close`.
    /// - Returns: The head with the empty line at its end.
    func head(framing: String, endsConnection: Bool) -> [UInt8] {
        var head: [UInt8] = []
        head.reserveCapacity(192 + headers.block.count)
        head.append(contentsOf: "HTTP/1.1 \(status) ".utf8)
        head.append(contentsOf: reasonPhrase(status).utf8)
        head.append(contentsOf: "\r\nDate: ".utf8)
        appendDate(to: &head)
        head.append(contentsOf: "\r\n".utf8)
        if endsConnection { head.append(contentsOf: "Connection: close\r\n".utf8) }
        headers.forEachField { name, value in
            head.append(contentsOf: UnsafeRawBufferPointer(name))
            head.append(contentsOf: ": ".utf8)
            head.append(contentsOf: UnsafeRawBufferPointer(value))
            head.append(contentsOf: "\r\n".utf8)
        }
        head.append(contentsOf: framing.utf8)
        head.append(contentsOf: "\r\n".utf8)
        return head
    }

    /// The header line with the length of the body. Status 204 must not have one.
    func lengthField(_ length: Int) -> String {
        status == 204 || status == 304 ? "" : "Content-Length: \(length)\r\n"
    }

    /// The whole answer as bytes, with `Connection: close` in its head.
    func serializedWithClose(withBody: Bool = true) -> [UInt8] {
        let framing = lengthField(body.count)
        let head = head(framing: framing, endsConnection: true)
        return withBody ? head + body : head
    }
}

/// Appends the present time as in RFC 9110, section 5.6.7: `Sun, 06 Nov 1994 08:49:37 GMT`.
func appendDate(to bytes: inout [UInt8]) {
    var now = time(nil)
    var parts = tm()
    gmtime_r(&now, &parts)
    // The names of days and months are English, because the process never sets a locale.
    withUnsafeTemporaryAllocation(of: CChar.self, capacity: 32) { text in
        guard let start = text.baseAddress else { preconditionFailure("the buffer is not empty") }
        let count = strftime(start, text.count, "%a, %d %b %Y %H:%M:%S GMT", &parts)
        bytes.append(contentsOf: UnsafeRawBufferPointer(text).prefix(count))
    }
}

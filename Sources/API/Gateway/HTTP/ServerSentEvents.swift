package import HTTPServer

extension HTTPRequestHead {
    /// What a request for Server-Sent Events gets instead of 503: a stream that ends at once. A browser's
    /// `EventSource` connects again after that, but never after an error status.
    ///
    /// - Returns: Nil for any other request or status.
    package func endedEventStream(insteadOf status: Int, adding common: HTTPResponseHeaders)
        -> HTTPResponse?
    {
        guard status == 503, method == .get,
            AcceptHeader(headers).listsExplicitly("text/event-stream")
        else { return nil }
        var fields = common
        fields.add("Content-Type", "text/event-stream")
        let comment = ": The stream is not available now. Connect again.\n\n"
        return HTTPResponse(status: 200, headers: fields, body: Array(comment.utf8))
    }
}

extension [UInt8] {
    /// Appends a message of `text/event-stream`.
    ///
    /// - Source: WHATWG HTML, section 9.2 (Server-sent events).
    /// - Parameters:
    ///   - name: The value of the field `event`.
    ///   - id: The value of the field `id`; nil for none. When a client reconnects, it sends the
    ///     header `Last-Event-ID` with the last id that it has received.
    ///   - data: The value of the field `data`: JSON without line breaks.
    mutating func append(event name: String, id: String? = nil, data: [UInt8]) {
        if let id { append(contentsOf: "id: \(id)\n".utf8) }
        append(contentsOf: "event: \(name)\ndata: ".utf8)
        append(contentsOf: data)
        append(contentsOf: "\n\n".utf8)
    }
}

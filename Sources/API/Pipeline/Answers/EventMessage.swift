extension [UInt8] {
    /// Appends a message of `text/event-stream`.
    ///
    /// - Source: WHATWG HTML, section 9.2 (Server-sent events).
    /// - Parameters:
    ///   - name: The value of the field `event`.
    ///   - id: The value of the field `id`; nil for none. When a client reconnects, it sends the
    ///     header `Last-Event-ID` with the last id that it has received.
    ///   - data: The value of the field `data`: JSON without line breaks.
    package mutating func append(event name: String, id: String? = nil, data: [UInt8]) {
        if let id { append(contentsOf: "id: \(id)\n".utf8) }
        append(contentsOf: "event: \(name)\ndata: ".utf8)
        append(contentsOf: data)
        append(contentsOf: "\n\n".utf8)
    }
}

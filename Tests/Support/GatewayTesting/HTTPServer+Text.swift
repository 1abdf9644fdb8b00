package import HTTPServer

// Requests are made from text, and header fields of answers are read as text.

extension HTTPHeaders {
    package init(_ pairs: [(name: String, value: String)]) {
        self.init()
        for pair in pairs { add(pair.name.utf8, pair.value.utf8) }
    }
}

extension HTTPRequestHead {
    package convenience init(
        method: HTTPMethod, target: String, headers: [(name: String, value: String)] = [],
        peerAddress: String = "127.0.0.1", contentLength: Int? = 0, peerUser: UInt32? = 0
    ) {
        self.init(
            method: method, target: Array(target.utf8),
            context: RequestContext(
                headers: HTTPHeaders(headers), peerAddress: peerAddress,
                contentLength: contentLength, peerUser: peerUser))
    }
}

extension HTTPResponseHeaders {
    /// The first value of that name, without regard to case.
    package subscript(_ name: String) -> String? {
        let parts = block.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
        let place = stride(from: 0, to: parts.count, by: 2)
            .first { parts[$0].lowercased() == name.lowercased() }
        return place.map { parts[$0 + 1] }
    }
}

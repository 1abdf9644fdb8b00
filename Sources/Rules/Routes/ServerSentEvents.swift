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

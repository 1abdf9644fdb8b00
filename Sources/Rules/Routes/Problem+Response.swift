import APITypes
package import HTTPServer

extension Problem {
    /// The problem for a request that the HTTP server refused before the gateway got it.
    package init(_ refusal: HTTPRefusal) {
        self.init(ProblemCode.named(refusal.code) ?? .internalError, refusal.detail)
    }

    /// Makes the response.
    ///
    /// - Parameter common: The header fields that every answer carries.
    /// - Returns: A response with these header fields, and with the header fields that its status
    ///   requires.
    package func response(adding common: HTTPResponseHeaders = HTTPResponseHeaders())
        -> HTTPResponse
    {
        var headers = common
        headers.add("Content-Type", "application/problem+json")
        switch status {
        case 401: headers.add("WWW-Authenticate", #"Basic realm="aviary", Bearer realm="aviary""#)
        case 429, 503: headers.add("Retry-After", "1")
        default: break
        }
        if let allow { headers.add("Allow", allow) }
        if let etag { headers.add("ETag", bytes: etag.text) }
        var response = HTTPResponse(status: status, headers: headers, body: body)
        // The body can repeat a path of several megabytes.
        response.isRepeatable = outcome == .notApplied
        return response
    }
}

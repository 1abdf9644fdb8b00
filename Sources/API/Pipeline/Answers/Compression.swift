import APITypes
package import HTTPServer
import Routes

extension HTTPResponse {
    /// Shorter bodies fit into one packet anyway.
    private static let maxUncompressedBytes = 1 << 10

    /// Compresses a long JSON body with gzip, if the client accepts this.
    package mutating func compress(
        for request: HTTPHeaders, with gzip: ([UInt8]) -> [UInt8]? = gzip
    ) {
        guard body.count > Self.maxUncompressedBytes, request.acceptsGzip,
            headers.value(of: "Content-Encoding") == nil,
            headers.value(of: "Content-Type")?.hasSuffix("json") == true,
            let compressed = gzip(body)
        else { return }
        body = compressed
        headers.add("Content-Encoding", "gzip")
    }
}

extension HTTPHeaders {
    package var acceptsGzip: Bool { AcceptHeader(self, "Accept-Encoding").listsExplicitly("gzip") }
}

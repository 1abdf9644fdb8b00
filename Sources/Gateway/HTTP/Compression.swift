private import CDeflate
import HTTPServer

extension HTTPResponse {
    /// Shorter bodies fit into one packet anyway.
    private static let longestPlainBody = 1 << 10

    /// Compresses a long JSON body with gzip, if the client accepts this.
    mutating func compress(for request: HTTPHeaders, with gzip: ([UInt8]) -> [UInt8]? = gzip) {
        guard body.count > Self.longestPlainBody, request.acceptsGzip,
            headers.value(of: "Content-Encoding") == nil,
            headers.value(of: "Content-Type")?.hasSuffix("json") == true,
            let compressed = gzip(body)
        else { return }
        body = compressed
        headers.add("Content-Encoding", "gzip")
    }
}

extension HTTPHeaders {
    var acceptsGzip: Bool { Accept(self, "Accept-Encoding").names("gzip") }
}

/// Compresses at the fastest level. Nil if the result is not shorter.
package func gzip(_ plain: [UInt8]) -> [UInt8]? {
    guard let compressor = libdeflate_alloc_compressor(1) else { return nil }
    defer { libdeflate_free_compressor(compressor) }
    let compressed = [UInt8](unsafeUninitializedCapacity: plain.count) { buffer, count in
        count = libdeflate_gzip_compress(
            compressor, plain, plain.count, buffer.baseAddress, plain.count - 1)
    }
    // The copy needs less memory, and a slow client may keep it for long.
    return compressed.isEmpty ? nil : compressed.withUnsafeBufferPointer { Array($0) }
}

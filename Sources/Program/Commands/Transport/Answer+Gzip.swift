import AviaryKit
import CDeflate

extension Answer {
    /// More than the JSON of the largest document.
    private static let maxBytes: Int = 256 << 20

    func decompressed() -> Result<Answer, TransportFailure> {
        guard header("Content-Encoding") == "gzip", !body.isEmpty else { return .success(self) }
        let failure = TransportFailure(stage: .sent, reason: "its answer cannot be decompressed")
        // gzip ends with the size of its content.
        let size = body.suffix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
        guard size <= Self.maxBytes, let decompressor = libdeflate_alloc_decompressor() else {
            return .failure(failure)
        }
        defer { libdeflate_free_decompressor(decompressor) }
        var plain = self
        plain.body = [UInt8](repeating: 0, count: size)
        let result = libdeflate_gzip_decompress(
            decompressor, body, body.count, &plain.body, size, nil)
        return result == LIBDEFLATE_SUCCESS ? .success(plain) : .failure(failure)
    }
}

private import CDeflate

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

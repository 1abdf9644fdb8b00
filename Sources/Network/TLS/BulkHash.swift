internal import CGnuTLS

/// SHA-256 of a long text. GnuTLS has vector code for processors without SHA instructions, which
/// Nettle lacks. Nil if the library refuses, as after a failed self-test.
package func bulkSHA256(_ bytes: [UInt8]) -> [UInt8]? {
    withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 32) { hash in
        let status = gnutls_hash_fast(GNUTLS_DIG_SHA256, bytes, bytes.count, hash.baseAddress)
        return status == 0 ? Array(UnsafeBufferPointer(hash)) : nil
    }
}

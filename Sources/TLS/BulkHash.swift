internal import CGnuTLS

/// SHA-256 of a long text. GnuTLS has vector code for processors without SHA instructions, which
/// Nettle lacks. Nil if the library refuses, as after a failed self-test.
package func bulkSHA256(_ bytes: [UInt8]) -> [UInt8]? {
    var hash = [UInt8](repeating: 0, count: 32)
    return gnutls_hash_fast(GNUTLS_DIG_SHA256, bytes, bytes.count, &hash) == 0 ? hash : nil
}

internal import CGnuTLS

/// Why a file cannot be used, or why a connection has failed: one line for the operator.
package struct TLSError: Error, Equatable, Sendable, CustomStringConvertible {
    /// How the description of a received alert begins.
    package static let refusalByPeer: String = "the other side refuses TLS"

    package let description: String
    /// Whether the other side, which has proven its identity, refuses this side's key as revoked.
    package internal(set) var isOwnKeyRevoked: Bool = false
    /// Whether this side refuses the other side's key as revoked.
    var isPeerRevoked: Bool = false

    /// The text may contain the name in an untrusted certificate. So it is cut, and control
    /// characters are left out. Otherwise anybody could forge lines of the node's output.
    package init(_ description: String) {
        let printable = description.utf8.filter { $0 >= 0x20 && $0 != 0x7F }
        self.description = String(decoding: printable.prefix(1_000), as: UTF8.self)
    }

    /// An error code of GnuTLS, and what caused it.
    init(_ code: Int32, _ subject: String) {
        self.init("\(subject): \(String(cString: gnutls_strerror(code)))")
    }
}

/// Like `check`, for a function that reads a file with a password.
func check(_ code: Int32, decrypting path: String) throws(TLSError) {
    guard code == GNUTLS_E_MAC_VERIFY_FAILED || code == GNUTLS_E_DECRYPTION_FAILED else {
        return try check(code, path)
    }
    throw TLSError(
        """
        \(path): the password is missing or wrong; a node takes it from http.tls.password, or from \
        the password of its key store
        """)
}

/// Throws if the result of a GnuTLS function is an error code.
func check(_ code: Int32, _ subject: @autoclosure () -> String) throws(TLSError) {
    if code < 0 { throw TLSError(code, subject()) }
}

/// The version of GnuTLS that is loaded.
package var gnutlsVersion: String { String(cString: gnutls_check_version(nil)) }

extension [UInt8] {
    /// Copies and frees bytes that GnuTLS has allocated.
    init(taking datum: gnutls_datum_t) {
        self.init(UnsafeBufferPointer(start: datum.data, count: Int(datum.size)))
        CGnuTLSFree(datum.data)
    }

    /// Calls a GnuTLS function that reads these bytes.
    func withDatum(_ body: (UnsafePointer<gnutls_datum_t>) -> Int32) -> Int32 {
        var copy = self
        return copy.withUnsafeMutableBufferPointer { bytes in
            var datum = gnutls_datum_t(data: bytes.baseAddress, size: UInt32(bytes.count))
            return body(&datum)
        }
    }
}

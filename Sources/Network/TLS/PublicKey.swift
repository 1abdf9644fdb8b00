internal import CGnuTLS

/// A key that checks signatures with SHA-256. Its numbers are unsigned and big-endian.
package enum PublicKey: Hashable, Sendable {
    case rsa(modulus: [UInt8], exponent: [UInt8])
    case p256(x: [UInt8], y: [UInt8])

    /// An RSA signature has the padding of PKCS #1 v1.5. An ECDSA signature is `r` and `s`, with 32 bytes each.
    package func hasSigned(_ message: [UInt8], with signature: [UInt8]) -> Bool {
        var key: gnutls_pubkey_t?
        guard gnutls_pubkey_init(&key) == 0 else { return false }
        defer { gnutls_pubkey_deinit(key) }
        switch self {
        case .rsa(let modulus, let exponent):
            return signature.count == modulus.count
                && callSucceeds(modulus, second: exponent) {
                    gnutls_pubkey_import_rsa_raw(key, $0, $1)
                }
                && callSucceeds(message, second: signature) {
                    gnutls_pubkey_verify_data2(key, GNUTLS_SIGN_RSA_SHA256, 0, $0, $1)
                }
        case .p256(let x, let y):
            var encoded = gnutls_datum_t()
            return signature.count == 64
                && callSucceeds(x, second: y) {
                    gnutls_pubkey_import_ecc_raw(key, GNUTLS_ECC_CURVE_SECP256R1, $0, $1)
                }
                && callSucceeds(
                    withoutLeadingZeros(signature[..<32]),
                    second: withoutLeadingZeros(signature[32...])
                ) {
                    gnutls_encode_rs_value(&encoded, $0, $1)
                }
                && callSucceeds(message, second: [UInt8](taking: encoded)) {
                    gnutls_pubkey_verify_data2(key, GNUTLS_SIGN_ECDSA_SHA256, 0, $0, $1)
                }
        }
    }

    /// A number without leading zeros, as DER demands.
    private func withoutLeadingZeros(_ number: ArraySlice<UInt8>) -> [UInt8] {
        Array(number.dropLast().drop { $0 == 0 } + number.suffix(1))
    }

    private func callSucceeds(
        _ first: [UInt8], second: [UInt8],
        for call: (UnsafePointer<gnutls_datum_t>, UnsafePointer<gnutls_datum_t>) -> Int32
    ) -> Bool {
        first.withDatum { first in second.withDatum { call(first, $0) } } >= 0
    }
}

import CNettle

/// The result of a cryptographic hash function.
package struct Digest: Hashable, Sendable {
    package let bytes: [UInt8]

    /// The bytes as text, with two lower-case hex digits for each byte.
    package var hexadecimal: String {
        var digits: [UInt8] = []
        for byte in bytes {
            digits.append(hexDigit(byte >> 4))
            digits.append(hexDigit(byte & 15))
        }
        return String(decoding: digits, as: UTF8.self)
    }

    /// Compares in constant time, so that an attacker cannot find the right bytes one by one.
    package static func == (one: Digest, other: Digest) -> Bool {
        isEqualInConstantTime(one.bytes, other.bytes)
    }

    /// The SHA-1 hash of `bytes`. ZooKeeper's `digest` scheme needs it. SHA-1 is not secure, so
    /// nothing else should use it.
    package static func sha1(_ bytes: [UInt8]) -> Digest {
        var state = sha1_ctx()
        nettle_sha1_init(&state)
        nettle_sha1_update(&state, bytes.count, bytes)
        return Digest(count: Int(SHA1_DIGEST_SIZE)) { nettle_sha1_digest(&state, $0, $1) }
    }

    /// The MD5 hash of `bytes`, for SASL's DIGEST-MD5. Nothing else should use it.
    package static func md5(_ bytes: [UInt8]) -> Digest {
        var state = md5_ctx()
        nettle_md5_init(&state)
        nettle_md5_update(&state, bytes.count, bytes)
        return Digest(count: Int(MD5_DIGEST_SIZE)) { nettle_md5_digest(&state, $0, $1) }
    }

    package static func sha256(_ bytes: [UInt8]) -> Digest {
        var hash = SHA256()
        hash.update(bytes)
        return hash.finish()
    }

    /// HMAC-SHA256 of a message.
    package static func hmac(of message: [UInt8], key: [UInt8]) -> Digest {
        var state = hmac_sha256_ctx()
        nettle_hmac_sha256_set_key(&state, key.count, key)
        nettle_hmac_sha256_update(&state, message.count, message)
        return Digest(count: Int(SHA256_DIGEST_SIZE)) {
            nettle_hmac_sha256_digest(&state, $0, $1)
        }
    }

    /// Reads a SHA-256 hash from its 64 hex digits; nil for any other text.
    package init?(sha256 text: [UInt8]) {
        let digits = text.compactMap(hexValue)
        guard text.count == 64, digits.count == 64 else { return nil }
        bytes = stride(from: 0, to: 64, by: 2).map { digits[$0] << 4 | digits[$0 + 1] }
    }

    fileprivate init(count: Int, _ write: (Int, UnsafeMutablePointer<UInt8>?) -> Void) {
        bytes = withUnsafeTemporaryAllocation(of: UInt8.self, capacity: count) { hash in
            write(count, hash.baseAddress)
            return [UInt8](reserving: count) {
                $0.put(UnsafeRawBufferPointer(start: hash.baseAddress, count: count))
            }
        }
    }
}

/// SHA-256 of data that comes in pieces.
package struct SHA256 {
    private var state = sha256_ctx()

    package init() { nettle_sha256_init(&state) }

    package mutating func update(_ bytes: [UInt8]) {
        nettle_sha256_update(&state, bytes.count, bytes)
    }

    package mutating func update(slice: ArraySlice<UInt8>) {
        slice.withUnsafeBufferPointer { nettle_sha256_update(&state, $0.count, $0.baseAddress) }
    }

    /// Adds the length in decimal, a colon, and the bytes. So the hash differs for each way to divide
    /// the same bytes into parts.
    package mutating func update(part: [UInt8]) {
        withUnsafeTemporaryAllocation(byteCount: 24, alignment: 1) { space in
            var length = ByteCursor(space)
            length.put(decimal: Int64(part.count))
            length.put(":")
            nettle_sha256_update(
                &state, length.count, space.assumingMemoryBound(to: UInt8.self).baseAddress)
        }
        if !part.isEmpty { update(part) }
    }

    package consuming func finish() -> Digest {
        Digest(count: Int(SHA256_DIGEST_SIZE)) { nettle_sha256_digest(&state, $0, $1) }
    }
}

/// Compares secrets. For secrets of equal length, the duration does not depend on their content.
package func isEqualInConstantTime(_ one: [UInt8], _ other: [UInt8]) -> Bool {
    one.count == other.count && nettle_memeql_sec(one, other, one.count) != 0
}

package var nettleVersion: String { "\(nettle_version_major()).\(nettle_version_minor())" }

import CNettle

/// Base64 of RFC 4648. The decoder is strict: the text must have padding and no spaces, and the
/// unused bits of the last digit must be 0.
package enum Base64 {
    static func encodedBytes(_ data: [UInt8]) -> [UInt8] {
        var digits = [UInt8](repeating: 0, count: (data.count + 2) / 3 * 4)
        digits.withUnsafeMutableBytes { nettle_base64_encode_raw($0.baseAddress, data.count, data) }
        return digits
    }

    package static func encode(_ data: [UInt8]) -> String {
        String(decoding: encodedBytes(data), as: UTF8.self)
    }

    /// The data, or nil if the text is not exactly what `encode` would write.
    package static func decode(_ text: some Collection<UInt8>) -> [UInt8]? {
        let text = Array(text)
        var state = base64_decode_ctx()
        nettle_base64_decode_init(&state)
        var (data, count) = ([UInt8](repeating: 0, count: text.count), 0)
        guard nettle_base64_decode_update(&state, &count, &data, text.count, text) != 0 else {
            return nil
        }
        data.removeLast(data.count - count)
        // Nettle also accepts spaces and an incomplete end.
        return encodedBytes(data) == text ? data : nil
    }
}

/// Saved text that is not UTF-8.
package struct EncodingError: Error, Equatable, Sendable, CustomStringConvertible {
    /// Its subject comes before it, such as the name of a file.
    package let description: String

    package static let invalid: EncodingError = EncodingError("is not UTF-8; save it as UTF-8")
    /// UTF-32, and UTF-16 without a byte-order mark, look so.
    package static let zeroBytes: EncodingError = EncodingError(
        "has zero bytes, so it is no text, or is in UTF-16 or UTF-32; save it as UTF-8")

    private init(_ description: String) { self.description = description }

    /// Nil for UTF-8 without zero bytes.
    package init?(in bytes: some Sequence<UInt8>) {
        if bytes.contains(0) {
            self = .zeroBytes
        } else if String(validating: bytes, as: UTF8.self) == nil {
            self = .invalid
        } else {
            return nil
        }
    }
}

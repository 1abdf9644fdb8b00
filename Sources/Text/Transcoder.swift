/// Turns saved text into UTF-8 without a byte-order mark, piece by piece.
///
/// It reads UTF-8, UTF-16 and UTF-32. What is not valid stays invalid, so that the caller can ignore
/// it in a comment, and name its line anywhere else.
struct Transcoder {
    struct Encoding {
        let unitBytes: Int
        let isBigEndian: Bool
        let markBytes: Int

        /// Without a mark, the zeros of the first character show the encoding: all formats begin
        /// with ASCII.
        init(beginning text: [UInt8]) {
            func byte(_ index: Int) -> Int { index < text.count ? Int(text[index]) : -1 }
            (unitBytes, isBigEndian, markBytes) =
                switch (byte(0), byte(1), byte(2), byte(3)) {
                case (0xEF, 0xBB, 0xBF, _): (1, false, 3)
                case (0xFF, 0xFE, 0, 0): (4, false, 4)
                case (0, 0, 0xFE, 0xFF): (4, true, 4)
                case (0xFF, 0xFE, _, _): (2, false, 2)
                case (0xFE, 0xFF, _, _): (2, true, 2)
                case (1...0x7F, 0, 0, 0): (4, false, 0)
                case (0, 0, 0, 1...0x7F): (4, true, 0)
                case (1...0x7F, 0, _, _): (2, false, 0)
                case (0, 1...0x7F, _, _): (2, true, 0)
                default: (1, false, 0)
                }
        }
    }

    /// This byte occurs in no valid UTF-8.
    private static let invalid: UInt8 = 0xFF

    private var encoding: Encoding?
    /// The beginning of a character, or of a text whose encoding is not known yet.
    private var rest: [UInt8] = []

    mutating func utf8(of piece: [UInt8], isLast: Bool) -> [UInt8] {
        var bytes = rest.isEmpty ? piece : exchange(&rest, with: []) + piece
        if encoding == nil, bytes.count >= 4 || isLast {
            let found = Encoding(beginning: bytes)
            bytes.removeFirst(found.markBytes)
            encoding = found
        }
        guard let encoding else {
            rest = bytes
            return []
        }
        if encoding.unitBytes == 1 { return bytes }
        var (text, index) = ([UInt8](), 0)
        while let (value, length) = Self.character(in: bytes, at: index, encoding) {
            if let scalar = Unicode.Scalar(value) {
                text += scalar.utf8
            } else {
                text.append(Self.invalid)
            }
            index += length
        }
        rest = Array(bytes[index...])
        return isLast && !rest.isEmpty ? text + [Self.invalid] : text
    }

    /// Nil if the bytes end before the character does.
    private static func character(
        in bytes: [UInt8], at index: Int, _ encoding: Encoding
    ) -> (value: UInt32, length: Int)? {
        let size = encoding.unitBytes
        func unit(at start: Int) -> UInt32? {
            guard start + size <= bytes.count else { return nil }
            return (0..<size).reduce(0) {
                $0 << 8 | UInt32(bytes[start + (encoding.isBigEndian ? $1 : size - 1 - $1)])
            }
        }
        guard let first = unit(at: index) else { return nil }
        guard size == 2, 0xD800...0xDBFF ~= first else { return (first, size) }
        guard let second = unit(at: index + 2) else { return nil }
        guard 0xDC00...0xDFFF ~= second else { return (first, 2) }
        return (0x10000 + (first - 0xD800) << 10 + (second - 0xDC00), 4)
    }
}

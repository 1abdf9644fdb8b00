import Jute
import Testing

@Suite struct ByteCursorTests {
    @Test func `numbers have the digits that the standard library gives them`() {
        let powers = sequence(first: Int64(1)) { $0 > .max / 10 ? nil : $0 * 10 }
        for value in powers.flatMap({ [$0, $0 - 1, -$0] }) + [.min, .max, 0x0123_4567_89AB_CDEF] {
            var bytes: [UInt8] = []
            bytes.append(reserving: 36) { text in
                text.put(decimal: value)
                text.put(hexadecimal: UInt64(bitPattern: value))
            }
            let digits =
                String(repeating: "0", count: 16) + String(UInt64(bitPattern: value), radix: 16)
            #expect(String(decoding: bytes, as: UTF8.self) == "\(value)\(digits.suffix(16))")
        }
    }
}

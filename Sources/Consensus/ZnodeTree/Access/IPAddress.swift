import Glibc
import Jute

/// An IPv4 or IPv6 address. It is read from text in the form that Java writes.
struct IPAddress: Equatable, Sendable {
    let value: UInt128
    /// The number of bits: 32 for IPv4, 128 for IPv6.
    let width: Int

    /// Reads `127.0.0.1`, `0:0:0:0:0:0:0:1` or `::1`. A zone after `%` is ignored.
    init?(_ text: String) {
        var text = text
        let address = text.withUTF8 { bytes in
            IPAddress(bytes.prefix { $0 != UInt8(ascii: "%") })
        }
        guard let address else { return nil }
        self = address
    }

    /// Reads an address without allocating memory. This must be fast, because each access to a
    /// znode reads every entry of its ACL, and an ACL may have many entries.
    fileprivate init?(_ text: Slice<UnsafeBufferPointer<UInt8>>) {
        let isVersion6 = text.contains(UInt8(ascii: ":"))
        guard let value = isVersion6 ? Self.parseIPv6(text) : Self.parseIPv4(text) else {
            return nil
        }
        self.value = value
        width = isVersion6 ? 128 : 32
    }

    /// Reads four decimal numbers, separated by dots.
    private static func parseIPv4(_ text: Slice<UnsafeBufferPointer<UInt8>>) -> UInt128? {
        var (value, number): (UInt32, UInt32) = (0, 0)
        var (digits, dots) = (0, 0)
        for byte in text {
            if byte == UInt8(ascii: ".") {
                guard digits > 0, dots < 3 else { return nil }
                value = value << 8 | number
                (number, digits, dots) = (0, 0, dots + 1)
            } else {
                guard let digit = hexValue(byte), digit < 10, digits < 3 else { return nil }
                number = number * 10 + UInt32(digit)
                digits += 1
                guard number < 256 else { return nil }
            }
        }
        guard digits > 0, dots == 3 else { return nil }
        return UInt128(value << 8 | number)
    }

    /// Reads eight groups of up to four hexadecimal digits, separated by colons. Two colons in a
    /// row stand for one or more groups that are zero.
    private static func parseIPv6(_ text: Slice<UnsafeBufferPointer<UInt8>>) -> UInt128? {
        // `inet_pton` would also accept an IPv4 address at the end, as in `::1.2.3.4`.
        guard text.allSatisfy({ $0 == UInt8(ascii: ":") || hexValue($0) != nil }) else {
            return nil
        }
        // `inet_pton` needs a zero byte after the text. So the text is copied to the stack.
        return withUnsafeTemporaryAllocation(of: CChar.self, capacity: text.count + 1) { copy in
            for (index, byte) in text.enumerated() { copy[index] = CChar(bitPattern: byte) }
            copy[text.count] = 0
            var address = in6_addr()
            guard inet_pton(AF_INET6, copy.baseAddress, &address) == 1 else { return nil }
            return withUnsafeBytes(of: address) {
                UInt128(bigEndian: $0.loadUnaligned(as: UInt128.self))
            }
        }
    }
}

/// An `ip` entry of an ACL: an address, and how many of its first bits are compared.
struct IPRange: Equatable, Sendable {
    let address: IPAddress
    let bits: Int

    /// Reads `address` or `address/bits`.
    init?(_ text: String) {
        var text = text
        guard let range = text.withUTF8({ IPRange($0) }) else { return nil }
        self = range
    }

    private init?(_ text: UnsafeBufferPointer<UInt8>) {
        // A longer text is never valid. Without this check, a client could store a long text in an
        // ACL, and each access would read it.
        guard text.count <= 64 else { return nil }
        let slash = text.firstIndex(of: UInt8(ascii: "/"))
        guard let address = IPAddress(text[..<(slash ?? text.endIndex)]) else { return nil }
        self.address = address
        guard let slash else {
            bits = address.width
            return
        }
        var bits = 0
        for byte in text[(slash + 1)...] {
            guard byte >= UInt8(ascii: "0"), byte <= UInt8(ascii: "9") else { return nil }
            bits = bits * 10 + Int(byte - UInt8(ascii: "0"))
            guard bits <= address.width else { return nil }
        }
        guard slash + 1 < text.endIndex else { return nil }
        self.bits = bits
    }

    func contains(_ other: IPAddress) -> Bool {
        guard other.width == address.width else { return false }
        return (other.value ^ address.value) >> (address.width - bits) == 0
    }
}

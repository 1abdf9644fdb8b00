internal import CGnuTLS

extension Certificate {
    /// Java has a keyword only for these types of attributes.
    private static let keywords = [
        "2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET",
        "2.5.4.10": "O", "2.5.4.11": "OU", "0.9.2342.19200300.100.1.1": "UID",
        "0.9.2342.19200300.100.1.25": "DC",
    ]
    /// UTF8String, PrintableString and IA5String. In other strings, the same bytes are other text.
    private static let textTags: [UInt] = [12, 19, 22]
    private static let maxSubjectBytes = 4_096

    /// The subject as Java writes it, and so as ZooKeeper's ACLs have it. Nil if the subject is very
    /// long or cannot be read.
    package var subjectInJava: String? { Self.javaSubjectString(rawSubject) }

    package static func javaSubjectString(_ rawSubject: [UInt8]) -> String? {
        var name = gnutls_x509_dn_t?.none
        guard rawSubject.count <= Self.maxSubjectBytes, gnutls_x509_dn_init(&name) == 0 else {
            return nil
        }
        defer { gnutls_x509_dn_deinit(name) }
        guard rawSubject.withDatum({ gnutls_x509_dn_import(name, $0) }) == 0 else { return nil }
        var parts: [String] = []
        for part in 0..<partCount(of: rawSubject) {
            var attributes: [String] = []
            var attribute = gnutls_x509_ava_st()
            var code: Int32
            repeat {
                code = gnutls_x509_dn_get_rdn_ava(name, part, Int32(attributes.count), &attribute)
                if code == 0 { attributes.append(Self.text(of: attribute)) }
            } while code == 0
            // If something were left out, the rest could be the subject of another client.
            guard code == GNUTLS_E_ASN1_ELEMENT_NOT_FOUND, !attributes.isEmpty else { return nil }
            parts.append(attributes.joined(separator: "+"))
        }
        return parts.reversed().joined(separator: ",")
    }

    /// The number of the subject's parts. GnuTLS does not tell an empty part from the end.
    private static func partCount(of rawSubject: [UInt8]) -> Int32 {
        var rest = rawSubject[...]
        // Skips the tag and the length of an element, and returns the length.
        func takeHeader() -> Int {
            rest = rest.dropFirst()
            let first = Int(rest.popFirst() ?? 0)
            guard first >= 0x80 else { return first }
            defer { rest = rest.dropFirst(first - 0x80) }
            return rest.prefix(first - 0x80).reduce(0) { min($0 << 8 | Int($1), rawSubject.count) }
        }
        var count: Int32 = 0
        _ = takeHeader()
        while !rest.isEmpty {
            let length = takeHeader()
            rest = rest.dropFirst(length)
            count += 1
        }
        return count
    }

    private static func text(of attribute: gnutls_x509_ava_st) -> String {
        let digits = UnsafeBufferPointer(start: attribute.oid.data, count: Int(attribute.oid.size))
        let type = String(decoding: digits.prefix { $0 != 0 }, as: UTF8.self)
        let count = Int(attribute.value.size)
        let value = Array(UnsafeBufferPointer(start: attribute.value.data, count: count))
        guard let keyword = keywords[type], textTags.contains(attribute.value_tag),
            String(validating: value, as: UTF8.self) != nil
        else {
            let length =
                count < 128 ? [count] : count < 256 ? [0x81, count] : [0x82, count >> 8, count]
            let encoded = [Int(attribute.value_tag)] + length + value.map(Int.init)
            return type + "=#"
                + encoded.map { String($0 & 0xFF | 0x100, radix: 16).dropFirst() }.joined()
        }
        let space = UInt8(ascii: " ")
        let inner =
            (value.firstIndex { $0 != space } ?? 0)..<(value.lastIndex { $0 != space } ?? -1) + 1
        var escaped: [UInt8] = []
        for (index, byte) in value.enumerated() {
            if byte == 0 || !inner.contains(index) || #",=+<>#;"\"#.utf8.contains(byte) {
                escaped.append(UInt8(ascii: "\\"))
            }
            escaped += byte == 0 ? Array("00".utf8) : [byte]
        }
        return keyword + "=" + String(decoding: escaped, as: UTF8.self)
    }
}

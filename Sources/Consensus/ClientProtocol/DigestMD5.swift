import Basics
import Jute

/// The server's side of the SASL mechanism DIGEST-MD5, without integrity or encryption.
///
/// - Source: RFC 2831.
enum DigestMD5 {
    /// The server's first message.
    struct Challenge {
        let nonce: String
        /// The name that ZooKeeper's clients use for every server.
        var realm = "zk-sasl-md5"

        var token: [UInt8] {
            let fields = #"realm="\#(realm)",nonce="\#(nonce)",qop="auth""#
            return Array((fields + ",charset=utf-8,algorithm=md5-sess").utf8)
        }

        /// Checks the client's response.
        ///
        /// - Returns: The user, and the server's last message; nil if the response is wrong.
        func check(
            response token: [UInt8], passwords: [[UInt8]: [UInt8]]
        ) -> (user: String, proof: [UInt8])? {
            guard let fields = DigestMD5.fields(of: token), let user = fields["username"],
                let password = passwords[user], let clientNonce = fields["cnonce"],
                let uri = fields["digest-uri"], let response = fields["response"],
                fields["authzid"] ?? user == user
            else { return nil }
            // The hash is made from this challenge, so a response to another one is wrong.
            let (nonce, realm) = (Array(nonce.utf8), Array(realm.utf8))
            func proof(method: String, _ user: [UInt8], _ password: [UInt8]) -> [UInt8] {
                let key = Digest.md5(joined(user, realm, password)).bytes
                let secret = hash(joined(key, nonce, clientNonce, fields["authzid"]))
                let request = hash(joined(Array(method.utf8), uri))
                let (count, quality) = (Array("00000001".utf8), Array("auth".utf8))
                return hash(joined(secret, nonce, count, clientNonce, quality, request))
            }
            // The RFC asks for ISO 8859-1 where it is possible. Some clients always use UTF-8.
            for (name, password) in [(latin1(user), latin1(password)), (user, password)]
            where isEqualInConstantTime(proof(method: "AUTHENTICATE", name, password), response) {
                let last = "rspauth=".utf8 + proof(method: "", name, password)
                return (String(decoding: user, as: UTF8.self), Array(last))
            }
            return nil
        }

        /// The text in ISO 8859-1; unchanged if it has other characters.
        private func latin1(_ text: [UInt8]) -> [UInt8] {
            let scalars = String(decoding: text, as: UTF8.self).unicodeScalars
            let bytes = scalars.compactMap { UInt8(exactly: $0.value) }
            return bytes.count == scalars.count ? bytes : text
        }

        private func joined(_ parts: [UInt8]?...) -> [UInt8] {
            Array(parts.compactMap(\.self).joined(separator: ":".utf8))
        }

        private func hash(_ bytes: [UInt8]) -> [UInt8] { Array(Digest.md5(bytes).hexadecimal.utf8) }
    }

    /// Reads `name=value,name="value"`. Nil if the text is malformed or longer than the RFC allows.
    private static func fields(of token: [UInt8]) -> [String: [UInt8]]? {
        guard token.count < 4_096 else { return nil }
        var items: [[UInt8]] = [[]]
        var (isQuoted, isEscaped) = (false, false)
        for byte in token {
            switch Unicode.Scalar(byte) {
            case _ where exchange(&isEscaped, with: false): items[items.count - 1].append(byte)
            case "\\" where isQuoted: isEscaped = true
            case "\"": isQuoted.toggle()
            case "," where !isQuoted: items.append([])
            case _ where isQuoted || byte > 0x20: items[items.count - 1].append(byte)
            default: break
            }
        }
        var fields: [String: [UInt8]] = [:]
        for item in items where !item.isEmpty {
            guard let equals = item.firstIndex(of: UInt8(ascii: "=")),
                let name = String(ascii: item[..<equals])
            else { return nil }
            fields[name.lowercased()] = Array(item[(equals + 1)...])
        }
        return fields
    }
}

extension DigestMD5.Challenge {
    init(using random: inout some RandomNumberGenerator) {
        self.init(nonce: hexadecimal(random.next()) + hexadecimal(random.next()))
    }
}

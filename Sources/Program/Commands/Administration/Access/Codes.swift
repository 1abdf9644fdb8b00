package import AviaryKit
import Foundation
import JSON
import JWT
import Jute
import Text

/// Several values as one word that a person can paste: a prefix, and Base64 for URLs with a checksum.
enum PastableCode: String, CaseIterable {
    case invitation = "avyjoin_"
    case login = "avylogin_"

    private var command: String { self == .invitation ? "aviary join" : "aviary login" }

    /// Each field has less than 64 KiB.
    func text(_ fields: [[UInt8]]) -> String {
        let body = fields.flatMap { [UInt8($0.count >> 8 & 0xFF), UInt8($0.count & 0xFF)] + $0 }
        return rawValue + Base64URL.encode(body + Digest.sha256(body).bytes.prefix(3))
    }

    /// Reads the code in an argument, in `@FILE`, or for `-` in the standard input.
    func read(_ argument: String) throws(AviaryError) -> [[UInt8]] {
        guard argument == "-", isatty(STDIN_FILENO) == 1 else {
            let text = try readInput(argument, as: TextDecoder.utf8WithoutZeros)
            return try fields(in: String(decoding: text, as: UTF8.self))
        }
        printNotice("paste the code, and press Enter")
        return try fields(in: readLine() ?? "")
    }

    /// The text may be the whole line that a command has printed.
    func fields(in text: String) throws(AviaryError) -> [[UInt8]] {
        guard let start = text.firstRange(of: rawValue) else {
            let other = Self.allCases.first { text.contains($0.rawValue) }
            throw AviaryError(
                .usage,
                other.map { "this code is for `\($0.command)`" }
                    ?? "`\(command)` needs a code that begins with \(rawValue)")
        }
        let word = text[start.upperBound...].prefix {
            $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0))
        }
        guard let bytes = Base64URL.decode(word.utf8),
            bytes.suffix(3) == Digest.sha256(bytes.dropLast(3)).bytes.prefix(3)
        else { throw Self.damaged }
        var (rest, fields) = (bytes.dropLast(3), [[UInt8]]())
        while let high = rest.popFirst(), let low = rest.popFirst() {
            fields.append(Array(rest.prefix(Int(high) << 8 | Int(low))))
            rest = rest.dropFirst(Int(high) << 8 | Int(low))
        }
        guard fields.count >= 3 else { throw Self.damaged }
        return fields
    }

    private static let damaged = AviaryError(
        .usage, "the code is incomplete or was changed; copy all of it, without line breaks")
}

/// What `aviary invite` prints.
package struct InvitationCode: Sendable {
    let nodes: String
    /// The SHA-256 of the CA certificate.
    let fingerprint: [UInt8]
    let secret: String

    var text: String {
        PastableCode.invitation.text([Array(nodes.utf8), fingerprint, Array(secret.utf8)])
    }

    /// Tells invitations apart, and is no secret.
    package var name: String { String(Digest.sha256(Array(secret.utf8)).hexadecimal.prefix(16)) }

    /// Whether an argument is meant as a code, and not as a URL.
    package static func looksLikeCode(by argument: String) -> Bool {
        argument == "-" || argument.hasPrefix("@")
            || PastableCode.allCases.contains { argument.contains($0.rawValue) }
    }
}

extension InvitationCode {
    package init(argument: String) throws(AviaryError) {
        let fields = try PastableCode.invitation.read(argument)
        self.init(
            nodes: String(decoding: fields[0], as: UTF8.self), fingerprint: fields[1],
            secret: String(decoding: fields[2], as: UTF8.self))
    }
}

/// What `aviary access add --login` prints.
struct LoginCode {
    /// The proposed name of the context.
    let ensemble: String
    let nodes: String
    var token: String = ""
    /// The CA certificates in the format DER; empty for those of the system.
    let authorities: [[UInt8]]

    var text: String {
        PastableCode.login.text([ensemble, nodes, token].map { Array($0.utf8) } + authorities)
    }
}

extension LoginCode {
    init(argument: String) throws(AviaryError) {
        let fields = try PastableCode.login.read(argument)
        let texts = fields.prefix(3).map { String(decoding: $0, as: UTF8.self) }
        self.init(
            ensemble: texts[0], nodes: texts[1], token: texts[2],
            authorities: Array(fields.dropFirst(3)))
        // In a context, such a token would name a file of this user, which the code's author would get.
        guard !token.hasPrefix("@") else {
            throw AviaryError(.usage, "the code has no valid token")
        }
    }
}

/// Converts certificates between the formats PEM and DER.
package enum PEM {
    private static let (head, tail): (String, String) = (
        "-----BEGIN CERTIFICATE-----", "-----END CERTIFICATE-----"
    )

    /// Leaves out everything else, such as keys.
    static func certificates(in file: [UInt8]) -> [[UInt8]] {
        String(decoding: TextDecoder.utf8(of: file), as: UTF8.self).components(separatedBy: head)
            .dropFirst().compactMap {
                Base64.decode($0.utf8.prefix { $0 != UInt8(ascii: "-") }.filter { $0 > 0x20 })
            }
    }

    /// The file without its keys, so that it can be published.
    package static func publicPart(of file: [UInt8]) -> [UInt8] {
        certificates(in: file).flatMap(text)
    }

    static func text(_ certificate: [UInt8]) -> [UInt8] {
        let digits = Data(certificate).base64EncodedString(options: [
            .lineLength64Characters, .endLineWithLineFeed,
        ])
        return Array("\(head)\n\(digits)\n\(tail)\n".utf8)
    }
}

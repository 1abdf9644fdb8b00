/// The words, quoted texts and signs of a JAAS file, without its comments.
struct JAASTokenizer {
    private enum Word: Equatable {
        case text(String)
        case sign(UInt8)
    }

    private let path: String
    private let lastLine: Int
    private var words: ArraySlice<(word: Word, line: Int)> = []

    init(_ path: String, lines: [[UInt8]]) throws(ConfigurationError) {
        self.path = path
        lastLine = lines.count
        var isInComment = false
        for (number, line) in zip(1..., lines) {
            var rest = line.drop { $0 <= 0x20 }
            if !isInComment, rest.first == UInt8(ascii: "#") { continue }
            while let first = rest.first, isInComment || !rest.starts(with: "//".utf8) {
                if rest.starts(with: (isInComment ? "*/" : "/*").utf8) {
                    isInComment.toggle()
                    rest.removeFirst(2)
                } else if isInComment || first <= 0x20 {
                    rest.removeFirst()
                } else {
                    do throws(BadValue) {
                        words.append((try Self.readWord(&rest), number))
                    } catch {
                        throw ConfigurationError(
                            origin: "\(path):\(number)", problem: error.problem)
                    }
                }
            }
        }
    }

    var isAtEnd: Bool { words.isEmpty }
    /// The line of the next word.
    var line: Int { words.first?.line ?? lastLine }

    func isNext(_ sign: Unicode.Scalar) -> Bool { words.first?.word == .sign(UInt8(ascii: sign)) }

    /// Whether `key=` follows.
    var isAtOption: Bool { words.dropFirst().first?.word == .sign(UInt8(ascii: "=")) }

    mutating func skip(_ sign: Unicode.Scalar) -> Bool { isNext(sign) && words.popFirst() != nil }

    mutating func require(_ sign: Unicode.Scalar) throws(ConfigurationError) {
        guard skip(sign) else { throw syntaxError("\(sign)") }
    }

    mutating func text(
        _ expected: String, where fits: (String) -> Bool = { _ in true }
    ) throws(ConfigurationError) -> String {
        guard case .text(let text)? = words.first?.word, fits(text) else {
            throw syntaxError(expected)
        }
        words.removeFirst()
        return text
    }

    private func syntaxError(_ expected: String) -> ConfigurationError {
        ConfigurationError(origin: "\(path):\(line)", problem: "expected \(expected)")
    }

    private static func readWord(_ rest: inout ArraySlice<UInt8>) throws(BadValue) -> Word {
        let plain = rest.prefix {
            $0 >= 0x80 || 0x61...0x7A ~= $0 | 0x20 || "0123456789.$_-*@".utf8.contains($0)
        }
        if !plain.isEmpty {
            rest = rest[plain.endIndex...]
            let word = try decodeUTF8(Array(plain))
            let isPasted = word.unicodeScalars.contains {
                $0.properties.isQuotationMark || $0.properties.isWhitespace
            }
            if isPasted {
                throw BadValue(#"has typographic quotes or spaces: use " and plain ones"#)
            }
            return .text(word)
        }
        let first = rest.removeFirst()
        switch Unicode.Scalar(first) {
        case "{", "}", "=", ";": return .sign(first)
        case "\"": return .text(try decodeUTF8(readQuoted(&rest)))
        case "'": throw BadValue("has single quotes, but a value needs double quotes")
        default: throw BadValue("has a sign that needs double quotes; a comment begins with //")
        }
    }

    private static let escapes: [Unicode.Scalar: UInt8] = [
        "a": 7, "b": 8, "t": 9, "n": 10, "v": 11, "f": 12, "r": 13,
    ]

    /// Reads up to the closing quote, with the escapes of Java's `StreamTokenizer`.
    private static func readQuoted(_ rest: inout ArraySlice<UInt8>) throws(BadValue) -> [UInt8] {
        var text: [UInt8] = []
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "\"") { return text }
            guard byte == UInt8(ascii: "\\"), let next = rest.first else {
                text.append(byte)
                continue
            }
            let octal = rest.prefix(next <= 0x33 ? 3 : 2).prefix { 0x30...0x37 ~= $0 }
            if octal.isEmpty {
                text.append(escapes[Unicode.Scalar(next)] ?? next)
            } else {
                text += Unicode.Scalar(octal.reduce(UInt8.zero) { $0 * 8 + ($1 - 0x30) }).utf8
            }
            rest.removeFirst(max(1, octal.count))
        }
        throw BadValue("a closing quote is missing")
    }

    private static func decodeUTF8(_ bytes: [UInt8]) throws(BadValue) -> String {
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw BadValue("is not valid UTF-8; save the file as UTF-8")
        }
        return text
    }
}

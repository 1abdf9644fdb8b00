/// The types of texts that people and programs write without a type.
///
/// - Source: docs/reference/documents.md, "Types of text".
extension Document {
    /// A number, a boolean or a list if the text spells one, and else a string.
    package init(asLiteral text: [UInt8]) {
        self.init(text, kind: JSONParser.isLiteral(text) ? .literal : .string)
    }

    /// The same without the line end that `echo` and editors add.
    package init(asLiteralLine text: [UInt8]) {
        let lineEnd = text.reversed().prefix { $0 == 0x0A || $0 == 0x0D }.count
        self.init(asLiteral: Array(text.dropLast(lineEnd)))
    }

    /// The value of a new key. A number that most programs would read differently, such as `1.10`, `1e5`
    /// or twenty digits, is more often a version, a hash or an id. So it stays a string.
    package init(spelledBy text: [UInt8]) {
        self.init(asLiteral: text)
        if isOddNumber { kind = .string }
    }

    /// The value that a text gives a key. Nil if the key would change its type.
    ///
    /// - Parameters:
    ///   - text: A number, a boolean or a list loses its line end.
    ///   - old: The key's value. It has no children, and is nil for a new key.
    package init?(typing text: [UInt8], over old: Document?) {
        if old?.isObject == false, old?.kind == .string {
            self.init(text)
            return
        }
        let literal = Document(asLiteralLine: text)
        guard let old, !old.isObject, old.kind == .literal else {
            self = literal.kind == .literal && !literal.isOddNumber ? literal : Document(text)
            return
        }
        guard literal.typeName == old.typeName, !literal.isOddNumber || old.isOddNumber else {
            return nil
        }
        self = literal
    }

    /// A znode without keys, as a read shows it. See `DocumentNote.Entry.typeName`.
    package init(leaf text: [UInt8], _ entry: DocumentNote.Entry, isEmptied: Bool) {
        switch entry.typeName(of: text, isEmptied: isEmptied) {
        case "object": self.init(children: [])
        case "null": self.init([], kind: .null)
        case "string": self.init(text)
        default: self.init(text, kind: .literal)
        }
    }

    /// The JSON type, as messages name it.
    package var typeName: String {
        if isObject { return "object" }
        return switch kind {
        case .null: "null"
        case .string: "string"
        case .literal: DocumentNote.Entry.typeName(ofLiteral: value ?? [])
        }
    }

    package var isOddNumber: Bool {
        guard typeName == "number" else { return false }
        let number = String(decoding: value ?? [], as: UTF8.self)
        // A double keeps 15 digits, although it is printed with an exponent below 0.0001.
        let digits = number.drop { "-0.".contains($0) }
        if number.drop(while: { $0 == "-" }).hasPrefix("0."), 1...15 ~= digits.count,
            digits.allSatisfy(\.isNumber), digits.last != "0"
        {
            return false
        }
        let comesBack =
            Int64(number).map { $0.magnitude <= 1 << 53 && "\($0)" == number }
            ?? (Double(number)?.description == number && !number.contains("e"))
        return !comesBack
    }
}

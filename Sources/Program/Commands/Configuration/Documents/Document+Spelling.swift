import JSON

// The types of texts that people type.
extension Document {
    /// A number, a boolean or a list if the text spells one, and else a string.
    init(asLiteral text: [UInt8]) {
        self.init(text, kind: JSONParser.isLiteral(text) ? .literal : .string)
    }

    /// The value of a new key. A number that most programs would read differently, such as `1.10`, `1e5`
    /// or twenty digits, is more often a version, a hash or an id. So it stays a string.
    init(spelledBy text: [UInt8]) {
        self.init(asLiteral: text)
        guard kind == .literal, DocumentNote.Entry().typeName(of: text) == "number" else { return }
        let number = String(decoding: text, as: UTF8.self)
        let comesBack =
            Int64(number).map { $0.magnitude <= 1 << 53 && "\($0)" == number }
            ?? (Double(number)?.description == number && !number.contains("e"))
        if !comesBack { kind = .string }
    }

    /// This state of the text view, with the types that its texts spell.
    var withSpelledTypes: Document {
        let own = value.map(Document.init(asLiteral:))
        guard isObject else { return own ?? self }
        return Document(
            value: value, kind: own?.kind ?? kind,
            children: children.map { Child($0.name, $0.content?.withSpelledTypes) })
    }
}

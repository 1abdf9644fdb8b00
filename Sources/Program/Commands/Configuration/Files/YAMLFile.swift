import AviaryKit
import JSON

/// Reads YAML as a document, with the types of YAML 1.2.
struct YAMLFile {
    private enum Doubt: String, CaseIterable {
        case boolean =
            "yes, no, on and off are booleans for some readers of YAML, and text for others; write true or false, or add quotes"
        case number =
            "a value such as 0644, 1_000, 61e9540 or .inf is a number for some readers of YAML, and text for others; write a decimal number, or add quotes"
    }

    private var budget = DocumentBudget()
    /// The lines whose scalars some readers of YAML take for text, and others give a type.
    private var doubtful: [Doubt: Set<Int>] = [:]
    private var lines: [[[UInt8]]: Int] = [:]
    private var emptyKeys: Set<[[UInt8]]> = []
    private var names: NameChanges = NameChanges()
    /// The numbers that stand before a colon, without quotes.
    private var numbers: Set<[UInt8]> = []

    /// `number` chooses one of several documents, from 1.
    static func read(
        _ text: String, number: Int? = nil, layer: SourceLayer = .only
    ) throws(AviaryError)
        -> ParsedSource
    {
        let numbered = try YAMLComposer.documents(in: text)
        let filled = numbered.count { !$0.isEmpty }
        if layer == .later, filled == 0 { return ParsedSource(Document(children: [])) }
        let number = layer == .only || numbered.count > 1 ? number : nil
        let all = numbered.filter { number != nil || !$0.isEmpty }
        guard all.count <= 1 || number != nil else {
            throw all[1].syntaxError(
                "a second document begins here; choose one of the \(numbered.count) with --document N"
            )
        }
        if let number, !(number >= 1 && number <= all.count) {
            throw AviaryError(.usage, "it has no document \(number), only \(all.count)")
        }
        guard let top = all.dropFirst((number ?? 1) - 1).first, case .mapping = top.content else {
            throw AviaryError(
                .usage,
                "it must have lines such as `name: value`, or {} for no keys; `aviary set PATH @FILE` stores any file in one znode"
            )
        }
        var file = YAMLFile()
        for line in text.utf8.split(separator: 0x0A) {
            let start = line.drop { $0 == 0x20 }
            let digits = start.prefix { 0x30...0x39 ~= $0 }
            if !digits.isEmpty, start[digits.endIndex...].first == UInt8(ascii: ":") {
                file.numbers.insert(Array(digits))
            }
        }
        var reading = ParsedSource(try file.document(top, at: []))
        reading.isOneOfSeveral = numbered.count > 1
        reading.emptyKeys = file.emptyKeys
        reading.lines = file.lines
        let doubts = Doubt.allCases.compactMap { doubt in
            file.doubtful[doubt].map {
                "line \(shortList($0.sorted().map(String.init))): \(doubt.rawValue)"
            }
        }
        guard doubts.isEmpty else { throw AviaryError(.usage, doubts.joined(separator: "\n")) }
        reading.remarks = file.names.remarks
        return reading
    }

    private mutating func document(_ node: YAMLNode, at key: [[UInt8]]) throws(AviaryError)
        -> Document
    {
        if node.isEmpty { emptyKeys.insert(key) }
        lines[key] = node.line
        switch node.content {
        case .mapping(let members):
            names.check(members.map { $0.0 }, numbers: numbers)
            return Document(
                members: try members.map { name, value throws(AviaryError) in
                    try budget.count(bytes: name.count, level: key.count + 1)
                    return Document.Child(name, try document(value, at: key + [name]))
                })
        case .sequence: return Document(try json(node).encoded, kind: .literal)
        case .scalar(let text, _) where node.tag == "binary":
            guard let bytes = Base64.decode(text.utf8.filter { $0 > 0x20 }) else {
                throw node.syntaxError("!!binary needs Base64")
            }
            return Document(bytes)
        case .scalar(let text, _):
            switch try json(node) {
            case .null: return Document([], kind: .null)
            case .number(let literal): return Document(Array(literal.utf8), kind: .literal)
            default: return Document(Array(text.utf8))
            }
        }
    }

    /// Numbers and booleans are `.number`, with their text in JSON.
    private mutating func json(_ node: YAMLNode) throws(AviaryError) -> JSONValue {
        switch node.content {
        case .sequence(let items):
            return .array(try items.map { item throws(AviaryError) in try json(item) })
        case .mapping(let members):
            return .object(
                JSONObject(
                    try members.map { name, value throws(AviaryError) in
                        .init(key: name, value: try json(value))
                    }))
        case .scalar(let text, let isPlain):
            if node.tag == "binary" {
                throw node.syntaxError(
                    "a list is stored as JSON, which has no bytes; remove !!binary to keep the Base64 text"
                )
            }
            guard node.tag.map(["int", "float", "bool", "null"].contains) ?? isPlain else {
                return .text(text)
            }
            if ["", "~", "null", "Null", "NULL"].contains(text) { return .null }
            if ["true", "True", "TRUE", "false", "False", "FALSE"].contains(text) {
                return .number(text.lowercased())
            }
            if node.tag == nil, Self.mayBeHash(text) {
                doubtful[.number, default: []].insert(node.line)
            }
            if JSONParser.isLiteral(Array(text.utf8)) { return .number(text) }
            if let number = Self.decimal(text) { return .number(number) }
            if let doubt = Self.doubt(about: text) {
                doubtful[doubt, default: []].insert(node.line)
            }
            return .text(text)
        }
    }

    /// Whether the text has the form of `61e9540` or `0o17`. Only YAML 1.2 takes these for numbers, and
    /// their authors rarely do.
    private static func mayBeHash(_ text: String) -> Bool {
        let parts = text.utf8.split(omittingEmptySubsequences: false) { !(0x30...0x39 ~= $0) }
        guard parts.count == 2, !parts.contains(where: \.isEmpty) else { return false }
        return text.utf8[parts[0].endIndex] | 0x20 == UInt8(ascii: "e") || text.hasPrefix("0o")
    }

    /// JSON's form of `0x1F`, `0o17`, `+1`, `.5` or `5.`; nil for any other text.
    private static func decimal(_ text: String) -> String? {
        for (prefix, radix) in [("0x", 16), ("0o", 8)]
        where text.hasPrefix(prefix) && text.dropFirst(2).allSatisfy(\.isHexDigit) {
            return UInt64(text.dropFirst(2), radix: radix).map(String.init)
        }
        let digits = text.dropFirst("+-".contains(text.first ?? " ") ? 1 : 0)
        let number =
            (text.first == "-" ? "-" : "") + (digits.first == "." ? "0" : "") + digits
            + (digits.last == "." ? "0" : "")
        return digits.drop { $0 == "." }.first?.isNumber == true
            && JSONParser.isLiteral(Array(number.utf8)) ? number : nil
    }

    private static func doubt(about text: String) -> Doubt? {
        guard text.utf8.count < 40 else { return nil }
        if ["yes", "no", "on", "off"].contains(text.lowercased()) { return .boolean }
        let bare = text.lowercased().dropFirst("+-".contains(text.first ?? " ") ? 1 : 0)
        let digits = bare.filter { $0 != "_" }
        let isNumber =
            [".inf", ".nan"].contains(bare)
            || digits.hasPrefix("0b") && UInt64(digits.dropFirst(2), radix: 2) != nil
            || bare.first?.isNumber == true && Double(digits) != nil
        return isNumber ? .number : nil
    }
}

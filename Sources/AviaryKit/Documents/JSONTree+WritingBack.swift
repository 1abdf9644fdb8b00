// Reading a document and writing it back must change no number and no name.
extension JSONTree {
    /// What becomes of a number that a `DocumentValue` would write differently, such as `1.10`.
    enum InexactNumbers { case rounded, asText, refused }

    func value(_ numbers: InexactNumbers) throws -> DocumentValue {
        switch self {
        case .string(let text): return .text(text)
        case .object: return .object(try (members ?? [:]).mapValues { try $0.value(numbers) })
        case .array(let items):
            // An array is stored as JSON, so quotes would change it.
            return .array(try items.map { try $0.value(numbers == .asText ? .refused : numbers) })
        case .literal(let text):
            let nearest = Self.nearest(to: text)
            if numbers == .rounded || nearest.description == text { return nearest }
            if numbers == .asText { return .text(text) }
            throw AviaryError(
                .usage, code: "inexact-document",
                "the number \(text) would be written back as \(nearest); use updateDocument, a type of your own, or values: .text"
            )
        }
    }

    /// Gives each number that is unchanged since `old` its former text.
    func keepingNumbers(of old: JSONTree?) -> JSONTree {
        switch (self, old) {
        case (.object(let members), let old?):
            let former = old.members
            return .object(members.map { ($0.name, $0.value.keepingNumbers(of: former?[$0.name])) })
        case (.array(let items), .array(let former)?):
            return .array(
                items.enumerated().map { $1.keepingNumbers(of: former.dropFirst($0).first) })
        case (_, .literal(let text)?) where json == Self.nearest(to: text).description:
            return .literal(text)
        default: return self
        }
    }

    func requireDistinctNames() throws(AviaryError) {
        switch self {
        case .literal, .string: break
        case .array(let items): for item in items { try item.requireDistinctNames() }
        case .object(let members):
            var names: Set<String> = []
            for (name, value) in members {
                guard names.insert(name).inserted else {
                    throw AviaryError(
                        .usage, code: "inexact-document",
                        "the document has two spellings of '\(name)' that Swift cannot tell apart; use children(of:) and get"
                    )
                }
                try value.requireDistinctNames()
            }
        }
    }

    private static func nearest(to literal: String) -> DocumentValue {
        if literal == "null" { return .null }
        if let bool = Bool(literal) { return .bool(bool) }
        if let integer = Int64(literal) { return .integer(integer) }
        guard let number = Double(literal), number.isFinite else { return .text(literal) }
        return Int64(exactly: number).map { .integer($0) } ?? .number(number)
    }
}

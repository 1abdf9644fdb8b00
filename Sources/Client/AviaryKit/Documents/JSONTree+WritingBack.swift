// Reading a document and writing it back must change no number and no name.
extension JSONTree {
    /// With the nearest number for one that Swift cannot hold.
    var value: DocumentValue {
        switch self {
        case .string(let text): .text(text)
        case .object: .object((members ?? [:]).mapValues(\.value))
        case .array(let items): .array(items.map(\.value))
        case .literal(let text): Self.nearestValue(to: text)
        }
    }

    /// Whether Swift would write one of the numbers differently, such as `1.10`.
    var hasInexactNumber: Bool {
        switch self {
        case .string: false
        case .object(let members): members.contains(where: \.value.hasInexactNumber)
        case .array(let items): items.contains(where: \.hasInexactNumber)
        case .literal(let text): Self.nearestValue(to: text).description != text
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
        case (_, .literal(let text)?) where json == Self.nearestValue(to: text).description:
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
                        .usage, code: .inexactDocument,
                        "the document has two spellings of '\(name)' that Swift cannot tell apart; use children(of:) and get"
                    )
                }
                try value.requireDistinctNames()
            }
        }
    }

    private static func nearestValue(to literal: String) -> DocumentValue {
        if literal == "null" { return .null }
        if let bool = Bool(literal) { return .bool(bool) }
        if let integer = Int64(literal) { return .integer(integer) }
        guard let number = Double(literal), number.isFinite else { return .text(literal) }
        return Int64(exactly: number).map { .integer($0) } ?? .number(number)
    }
}

/// Where a template for HTML or XML has come to. Entities are decoded only in some places.
enum MarkupPlace: Sendable {
    case text
    /// Between `<` and `>`.
    case tag(opensScript: Bool)
    /// Inside a script or a style sheet.
    case script
    case cdata

    /// Goes past some text of the template.
    mutating func pass(_ passed: Substring) {
        var rest = passed.lowercased()[...]
        while let start = rest.firstIndex(where: "<>]".contains) {
            rest = rest[start...]
            let isElement = rest.first == "<" && rest.dropFirst().first?.isLetter == true
            switch self {
            case .text where rest.hasPrefix("<![cdata["): self = .cdata
            case .text where isElement:
                self = .tag(opensScript: ["<script", "<style"].contains { Self.names($0, rest) })
            case .tag(let opensScript) where rest.first == ">": self = opensScript ? .script : .text
            case .script where rest.hasPrefix("</script") || rest.hasPrefix("</style"),
                .cdata where rest.hasPrefix("]]>"):
                self = .text
            default: break
            }
            rest = rest.dropFirst()
        }
    }

    private static func names(_ element: String, _ text: Substring) -> Bool {
        text.hasPrefix(element) && text.dropFirst(element.count).first?.isLetter != true
    }

    /// The text for a value in this place; nil if the value would end the place.
    func fitting(_ value: String, isJSON: Bool, isQuoted: Bool) -> String? {
        func replacing(_ table: [Unicode.Scalar: String]) -> String {
            value.unicodeScalars.map { table[$0] ?? String($0) }.joined()
        }
        func has(_ part: String) -> Bool { value.utf8.contains(part.utf8) }
        return switch self {
        case .tag where !isQuoted && value.utf8.contains(where: { $0 <= 0x20 }): nil
        case .text, .tag: replacing(Self.entities)
        case .script where isJSON, .cdata where isJSON: replacing(Self.escapesOfJSON)
        case .script: has("</") || has("<!--") ? nil : value
        case .cdata: has("]]>") ? nil : value
        }
    }

    private static let entities: [Unicode.Scalar: String] = [
        "<": "&lt;", ">": "&gt;", "&": "&amp;", "\"": "&quot;", "'": "&#39;",
    ]
    /// JSON has these characters only inside its strings.
    private static let escapesOfJSON: [Unicode.Scalar: String] = ["<": #"\u003c"#, ">": #"\u003e"#]
}

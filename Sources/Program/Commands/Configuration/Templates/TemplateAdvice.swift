/// Knows the habits from confd, consul-template, Helm, Prometheus and Handlebars, and says what to write
/// in their place. Each text follows the tag in a message.
struct TemplateAdvice {
    /// A tag that can be rendered, but hardly as its writer meant.
    struct Doubt: Sendable {
        let text: String
        /// If the document has a key of this name, the tag is right.
        var key: String?
        /// False for a likely name of a key, which may only be absent at present.
        var failsStrict: Bool = true
    }

    /// The present delimiters.
    var start: Substring = "{{"
    var end: Substring = "}}"

    func tag(_ content: some StringProtocol) -> String { "\(start)\(content)\(end)" }

    /// For a tag that is meant for the program that reads the output.
    var keepingAsText: String {
        start == "{{"
            ? "to keep it as text, begin the template with {{=<% %>=}} and write your own tags as <%name%>"
            : "to keep it as text, choose other delimiters"
    }

    /// `section` is the innermost open section.
    func replacingElse(in section: TemplateTags.Section?) -> String {
        let name = section?.expression ?? "NAME"
        let opposite = section?.sign == "^" ? "#" : "^"
        return "write \(tag("/" + name))\(tag(opposite + name)) in its place"
    }

    /// For a tag of several words.
    func replacing(words: [Substring], in section: TemplateTags.Section?) -> String {
        let words = words.filter { $0 != "-" && $0 != "~" }
        // Alone, consul-template's `key` is an ordinary name.
        let keyword = words.first == "key" ? "getv" : String(words.first ?? "")
        let isPlain = words.count == 2 && words[1].allSatisfy { $0.isLetter || $0.isNumber }
        let remedy = replacing(
            keyword: keyword, name: isPlain ? String(words[1]) : "NAME",
            in: section)
        return remedy ?? "write a value as \(tag("db.host")), and a function as \(tag("json(db)"))"
    }

    /// `section` is the innermost section around the tag.
    func doubt(about tag: TemplateTags.Tag, in section: TemplateTags.Section?) -> Doubt? {
        if let unknown = tag.functions.first(where: { !TemplateScope.functions.contains($0) }) {
            let known = TemplateScope.functions.joined(separator: ", ")
            return Doubt(text: "has the unknown function \(unknown)(); use one of \(known)")
        }
        if tag.name.hasPrefix("../") {
            return Doubt(text: "has no value; leave out ../, because outer names are found too")
        }
        guard let key = tag.name.split(separator: ".").first.map(String.init) else { return nil }
        if let sign = key.first, "#^/!&>=~".contains(sign) {
            let remedy = sign == "~" ? "remove each ~" : "remove the blank before \(sign)"
            return Doubt(text: "is read as the name of a key; \(remedy)", key: key)
        }
        // A section is the way to ask whether a key exists.
        guard !tag.isSection else { return nil }
        let isForeign =
            key.first == "$" || tag.name.first == "." && key.first?.isUppercase == true
        let remedy = isForeign ? keepingAsText : replacing(keyword: key, name: "NAME", in: section)
        return remedy.map {
            Doubt(
                text: "is read as the name of a key, and there is none; \($0)", key: key,
                failsStrict: ["else", "this"].contains(key) || key.first == "@")
        }
    }

    private func replacing(keyword: String, name: String, in section: TemplateTags.Section?)
        -> String?
    {
        func enclosing(_ sign: String, _ name: String) -> String {
            "\(tag(sign + name))…\(tag("/" + name))"
        }
        return switch keyword {
        case "if", "with": "write a condition as \(enclosing("#", name))"
        case "unless": "write a negation as \(enclosing("^", name))"
        case "range", "each": "write a loop as \(enclosing("#", name + "._children"))"
        case "else": replacingElse(in: section)
        case "end": "close a section with \(tag("/" + (section?.expression ?? "NAME")))"
        case "getv", "keyOrDefault":
            "write the path below the subtree with dots, as in \(tag("db.host"))"
        case "this": "write the present value as \(tag(".")), and its members by their names"
        case "@key": "write \(tag("_name"))"
        case "@index", "@first", "@last": "write \(tag(keyword.dropFirst() + "()"))"
        default: nil
        }
    }
}

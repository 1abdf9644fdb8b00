import JSON
import Mustache

/// Evaluates the tags inside one section, or at the top of a template.
struct TemplateScope: MustacheParent {
    enum Trouble: String {
        case missing = "has no value"
        case listAsText =
            "is a list, but counts as one text; without --values text, a section loops over it"
        case listWithLineEnd =
            "is a list with a final newline, so it counts as one text; its _children loop over it"
        case falseAsText = "is a string, so it counts as true; write false without quotes"
        case notText = "is not text in UTF-8, so it would be damaged"
        case lineBreak =
            "has a line break, which would add a line. Put the tag on a line of its own, or use json() or three braces"
        case leavesQuotes =
            "has a quote or a backslash, which can have a meaning between these quotes. In JSON, YAML or JavaScript, write json() without the quotes. Three braces insert it as it is"
        case leavesMarkup =
            "would end its attribute, script or CDATA. Put an attribute in quotes, and use json() in a script"

        /// Whether the text is wrong even if gaps are allowed.
        var isError: Bool { [.notText, .lineBreak, .leavesQuotes, .leavesMarkup].contains(self) }
    }

    /// `json`, and what the library has for texts, lists, numbers and the position in a loop.
    static let functions: [String] = [
        "capitalized", "count", "empty", "equalzero", "even", "first", "index", "json", "last",
        "lowercased", "minusone", "odd", "plusone", "reversed", "uppercased",
    ]

    /// A `TemplateValue`, or the result of a function.
    let value: Any
    /// The values of the enclosing sections. The innermost one is first.
    let outer: [TemplateValue]
    let tags: [TemplateTags.Tag]
    /// Gets the number of a tag, and what is wrong with it.
    let report: (Int, Trouble) -> Void

    private var own: [TemplateValue] { (value as? TemplateValue).map { [$0] } ?? [] }

    /// The library asks with the number of a tag.
    func child(named name: String) -> Any? {
        guard let number = Int(name), tags.indices.contains(number) else { return nil }
        let tag = tags[number]
        let argument = find(tag.name)
        guard let result = tag.functions.reduce(argument, Self.apply) else {
            // A section is the way to ask whether a name or a first item exists.
            let isQuestion =
                tag.isSection
                && (argument == nil || tag.functions.contains(where: ["first", "last"].contains))
            if !isQuestion { report(number, .missing) }
            return tag.isSection ? false : ""
        }
        if let found = argument as? TemplateValue, found.isBinary, tag.functions.first != "json",
            !tag.isSection || !tag.functions.isEmpty
        {
            report(number, .notText)
        }
        if tag.isSection { return section(result, number) }
        let found = result as? TemplateValue
        if found?.isBinary == true { report(number, .notText) }
        if found?.hasText == false { report(number, .missing) }
        let text =
            (result as? [TemplateValue]).map(TemplateValue.json) ?? found?.text ?? "\(result)"
        return tag.isVerbatim ? text : fitting(text, into: number)
    }

    /// Keeps a value in the place of its tag.
    private func fitting(_ value: String, into number: Int) -> String {
        let tag = tags[number]
        let quotes = tag.surroundings.quotes.compactMap(\.asciiValue)
        var text = value.last == "\n" || value.last == "\r\n" ? String(value.dropLast()) : value
        if let markup = tag.markup {
            let fitted = markup.fitting(text, isJSON: tag.givesJSON, isQuoted: !quotes.isEmpty)
            if fitted == nil { report(number, .leavesMarkup) }
            text = fitted ?? text
            // A script has the usual rules for lines and quotes.
            guard case .script = markup else { return text }
        }
        if tag.givesJSON { return text }
        if !quotes.isEmpty, text.utf8.contains(where: { $0 == 0x5C || quotes.contains($0) }) {
            report(number, .leavesQuotes)
        }
        guard text.utf8.contains(where: "\r\n".utf8.contains) else { return text }
        guard let indentation = tag.surroundings.indentation else {
            report(number, .lineBreak)
            return text
        }
        // In YAML, a line with less indentation would end the value.
        return text.map {
            $0.utf8.allSatisfy("\r\n".utf8.contains) ? "\($0)\(indentation)" : "\($0)"
        }
        .joined()
    }

    private func section(_ result: Any, _ number: Int) -> Any {
        if type(of: result) == Bool.self { return result }
        if let list = result as? [TemplateValue] { return list.map(entering) }
        guard let found = result as? TemplateValue else { return entering(result) }
        if let list = found.list { return list.map(entering) }
        if found.isFalse { return false }
        if found.isListWithLineEnd {
            report(number, .listWithLineEnd)
        } else if found.isCapitalFalse {
            report(number, .falseAsText)
        } else if found.values == .text, found.items != nil {
            report(number, .listAsText)
        }
        return entering(found)
    }

    private func entering(_ inner: Any) -> TemplateScope {
        TemplateScope(value: inner, outer: own + outer, tags: tags, report: report)
    }

    /// The innermost value that has the first part of a name hides the outer ones.
    private func find(_ name: String) -> Any? {
        let parts = name.split(separator: ".")[...]
        guard let first = parts.first else { return value }
        let stack = name.first == "." ? own : own + outer
        let owner = stack.firstIndex { $0.member(String(first)) != nil }
        if let owner, let found = stack[owner].find(parts) { return found }
        for candidate in stack[..<(owner ?? stack.count)] {
            if let found = candidate.find(parts) { return found }
        }
        return nil
    }

    private static func apply(to argument: Any?, _ function: String) -> Any? {
        guard let argument else { return nil }
        let found = argument as? TemplateValue
        if let found, function == "json" { return found.json }
        if let list = found?.list ?? argument as? [TemplateValue] {
            switch function {
            case "json": return TemplateValue.json(of: list)
            case "reversed": return Array(list.reversed())
            default: return list.transform(function)
            }
        }
        if let found { return found.applying(function) }
        return (argument as? any MustacheTransformable)?.transform(function)
    }
}

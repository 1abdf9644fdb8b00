import AviaryKit

/// Finds the mistakes of a template, and replaces the expression in each tag by its number.
///
/// The Mustache library has no limits, knows few characters in names, and does not say which name
/// is missing. So it only lays out the text, and asks a `TemplateScope` for each number.
struct TemplateTags: Sendable {
    struct Tag: Sendable {
        /// As it is written, such as `json(db.host)`.
        let expression: String
        let name: String
        /// The innermost one is first.
        let functions: [String]
        let isSection: Bool
        let line: Int
        /// For `{{{x}}}` and `{{&x}}`, whose value is neither checked nor escaped.
        var isVerbatim: Bool = false
        /// Nil unless the output is HTML or XML.
        var markup: MarkupPlace?
        var surroundings: TemplateLine.Surroundings = TemplateLine.Surroundings()

        var givesJSON: Bool { functions.last == "json" }
    }

    /// A tag as it is written, for messages.
    struct Place: Sendable, CustomStringConvertible {
        let text: String
        let line: Int

        var description: String { "line \(line): \(text)" }
    }

    struct Section: Sendable {
        let sign: String
        let expression: String
        let replacement: String
        let place: Place
        /// The delimiters at its start.
        let advice: TemplateAdvice
    }

    struct Finding: Sendable {
        let place: Place
        /// Nil for a tag without a name of its own.
        let number: Int?
        let doubt: TemplateAdvice.Doubt
    }

    /// For sections, for the functions of a tag, and for the dots of a name.
    static let maxDepth: Int = 100

    private(set) var all: [Tag] = []
    private(set) var findings: [Finding] = []
    private(set) var numberedText: String = ""
    private var line: Int = 1
    private var open: [Section] = []
    private var advice: TemplateAdvice = TemplateAdvice()
    /// The tag that is being read.
    private var place: Place = Place(text: "", line: 1)
    private var textOfLine: TemplateLine = TemplateLine()
    private var markup: MarkupPlace?

    init(_ text: String, isMarkup: Bool) throws(AviaryError) {
        markup = isMarkup ? .text : nil
        var rest = text[...]
        while let opening = rest.firstRange(of: advice.start) {
            textOfLine.add(text: rest[..<opening.lowerBound])
            markup?.pass(rest[..<opening.lowerBound])
            copy(rest[..<opening.upperBound])
            rest = rest[opening.upperBound...]
            let closer: Substring = rest.first == "=" ? "=" + advice.end : advice.end
            let closing = rest.firstRange(of: closer)
            place = Place(
                text: Self.excerpt(
                    text[opening.lowerBound..<(closing?.upperBound ?? text.endIndex)]),
                line: line)
            guard let closing else { throw unfinished(without: closer) }
            let content = rest[..<closing.lowerBound]
            rest = rest[closing.upperBound...]
            try read(content, before: rest)
            copy(closer)
        }
        copy(rest)
        textOfLine.add(text: rest)
        textOfLine.end()
        for (number, found) in textOfLine.surroundings { all[number].surroundings = found }
        if let section = open.last { throw unclosed(section) }
    }

    /// The start of a text, short enough for a message.
    static func excerpt(_ text: Substring) -> String {
        let shown = text.prefix(60).prefix { !$0.isNewline }
        return shown + (text[shown.endIndex...].allSatisfy(\.isNewline) ? "" : "…")
    }

    private mutating func read(_ content: Substring, before rest: Substring) throws(AviaryError) {
        switch content.first {
        case "!":
            if content.hasPrefix("!--"), !content.hasSuffix("--"),
                content.firstRange(of: advice.start) != nil
            {
                find(
                    .init(text: "ends at the first \(advice.end); take the tags out of the comment")
                )
            }
        case "%":
            let words = content.filter { !$0.isWhitespace }
            guard words == "%CONTENT_TYPE:TEXT" || words == "%CONTENT_TYPE:HTML" else {
                throw foreign("is not Mustache; remove it")
            }
            markup = words.hasSuffix("HTML") ? markup ?? .text : nil
            // The library would escape scripts too, so `MarkupPlace` does that.
            return copy("%CONTENT_TYPE:TEXT" + content.filter(\.isNewline))
        case ">": throw foreign(Self.noIncludes)
        case "=":
            let pair = content.dropFirst().split(whereSeparator: \.isWhitespace)
            guard pair.count == 2, !pair[1].contains("=") else {
                throw syntaxError(
                    "needs two delimiters without =, and a blank between them, as in \(advice.tag("=<% %>="))"
                )
            }
            advice = TemplateAdvice(start: pair[0], end: pair[1])
        case "{" where rest.first != "}": throw unfinished(without: advice.end + "}")
        default: return try numberTag(content)
        }
        copy(content)
    }

    private static let noIncludes: String = "cannot include another template; paste its text here"

    private mutating func numberTag(_ content: Substring) throws(AviaryError) {
        let sign = String(content.prefix(1).filter("#^/<${&".contains))
        let words = content.dropFirst(sign.count).split(whereSeparator: \.isWhitespace)
        guard words.count <= 1 else {
            if content.firstRange(of: advice.start) != nil { throw unfinished(without: advice.end) }
            if content.firstRange(of: "/*") != nil {
                throw foreign("is not Mustache; write a comment as \(advice.tag("! … "))")
            }
            throw foreign(
                "has a blank in its name; \(advice.replacing(words: words, in: open.last))")
        }
        let expression = String(words.first ?? "")
        let replacement = try sign == "/" ? close(expression) : add(expression, sign: sign)
        if ["", "{", "&"].contains(sign) { textOfLine.add(valueOf: all.count - 1) }
        // The blank keeps the number apart from any delimiter.
        copy("\(sign)\(replacement) \(content.filter(\.isNewline))")
    }

    /// - Returns: What the library gets in place of the expression.
    private mutating func add(_ expression: String, sign: String) throws(AviaryError) -> String {
        var tag = try tag(expression, isSection: ["#", "^", "<", "$"].contains(sign))
        (tag.isVerbatim, tag.markup) = (sign == "{" || sign == "&", markup)
        // Only the library knows the position in a loop, as in `last()`.
        let replacement = tag.name.isEmpty && !tag.functions.isEmpty ? expression : "\(all.count)"
        if sign == "<" {
            find(.init(text: Self.noIncludes))
        } else if let doubt = advice.doubt(about: tag, in: open.last) {
            find(doubt, number: all.count)
        }
        all.append(tag)
        guard tag.isSection else { return replacement }
        open.append(
            Section(
                sign: sign, expression: expression, replacement: replacement, place: place,
                advice: advice))
        guard open.count <= Self.maxDepth else {
            throw syntaxError("is inside \(Self.maxDepth) sections; close some of them first")
        }
        return replacement
    }

    /// - Returns: The replacement of the section's expression.
    private mutating func close(_ expression: String) throws(AviaryError) -> String {
        guard let section = open.last else {
            throw foreign(
                "closes no section; remove it, or open one with \(advice.tag("#" + expression))")
        }
        guard section.expression == expression else {
            if section.sign == "$" || section.expression.isEmpty { throw unclosed(section) }
            throw syntaxError(
                "does not close \(section.place.text) of line \(section.place.line); that needs \(advice.tag("/" + section.expression))"
            )
        }
        // The library returns to the earlier delimiters at the end of a section.
        if (section.advice.start, section.advice.end) != (advice.start, advice.end) {
            find(
                .init(
                    text: "ends a section that has changed the delimiters; change them before it",
                    failsStrict: false))
        }
        open.removeLast()
        return section.replacement
    }

    private func tag(_ expression: String, isSection: Bool) throws(AviaryError) -> Tag {
        var parts = expression.split(separator: "(", omittingEmptySubsequences: false)
        let inner = parts.removeLast()
        guard max(parts.count, inner.count { $0 == "." }) <= Self.maxDepth else {
            throw syntaxError(
                "is nested too deeply; use at most \(Self.maxDepth) functions or dots")
        }
        let name = inner.prefix { !"){}".contains($0) }
        guard inner[name.endIndex...] == String(repeating: ")", count: parts.count) else {
            throw foreign(
                "has a bracket without its partner; write it like \(advice.tag("json(db)"))")
        }
        return Tag(
            expression: expression, name: String(name),
            functions: parts.reversed().map(String.init),
            isSection: isSection, line: line)
    }

    private mutating func copy(_ text: Substring) {
        numberedText += text
        line += text.utf8.count { $0 == 0x0A }
    }

    // MARK: Messages

    private mutating func find(_ doubt: TemplateAdvice.Doubt, number: Int? = nil) {
        findings.append(Finding(place: place, number: number, doubt: doubt))
    }

    /// `section` is the innermost open section.
    private func unclosed(_ section: Section) -> AviaryError {
        let closing = advice.tag("/" + section.expression)
        let end = findings.last { $0.doubt.key == "end" && $0.place.line >= section.place.line }
        let remedy =
            if section.sign == "$" {
                section.advice.keepingAsText
            } else if section.sign == "^", section.expression.isEmpty {
                advice.replacingElse(in: open.dropLast().last)
            } else if let end {
                "write \(closing) in place of \(end.place.text) in line \(end.place.line)"
            } else {
                "add \(closing)"
            }
        return AviaryError(.usage, "\(section.place) opens a section that is not closed; \(remedy)")
    }

    private func unfinished(without closer: Substring) -> AviaryError {
        foreign("is not finished; end it with \(closer)")
    }

    /// A fault of a tag that may be meant for another program.
    private func foreign(_ cause: String) -> AviaryError {
        syntaxError("\(cause). Or, \(advice.keepingAsText)")
    }

    private func syntaxError(_ cause: String) -> AviaryError {
        AviaryError(.usage, "\(place) \(cause)")
    }
}

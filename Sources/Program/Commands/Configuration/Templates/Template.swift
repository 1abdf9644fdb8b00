import AviaryKit
import JSON
import Mustache

/// A Mustache template for a document.
struct Template: Sendable {
    struct Warning: Hashable, Sendable {
        let text: String
        /// Whether a tag is a mistake, or has no usable value.
        let failsStrict: Bool
        /// Whether the text would be damaged.
        var isError: Bool = false
    }

    private let file: String
    private let tags: [TemplateTags.Tag]
    private let findings: [TemplateTags.Finding]
    private let parsed: MustacheTemplate

    init(file: String, output: String) throws(AviaryError) {
        try self.init(readText(file), file: file, output: output)
    }

    /// The name of the output tells whether values are escaped for HTML and XML.
    init(_ text: String, file: String, output: String = "-") throws(AviaryError) {
        let isMarkup = [".html", ".htm", ".xml"].contains(where: output.lowercased().hasSuffix)
        if text.allSatisfy(\.isWhitespace) { throw AviaryError(.usage, "\(file) is empty") }
        self.file = file
        do {
            let found = try TemplateTags(text, isMarkup: isMarkup)
            tags = found.all
            findings = found.findings
            parsed = try MustacheTemplate(string: "{{%CONTENT_TYPE:TEXT}}\n" + found.numberedText)
        } catch let error as MustacheTemplate.ParserError {
            let words = "\(error.error)".map { $0.isUppercase ? " " + $0.lowercased() : "\($0)" }
                .joined()
            let number = error.context.lineNumber - 1
            let line = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
                .prefix(max(number, 1)).last
            throw AviaryError(
                .usage,
                "\(file): line \(number): \(TemplateTags.excerpt(line ?? "")) is not Mustache (\(words)); \(TemplateAdvice().keepingAsText)"
            )
        } catch {
            throw AviaryError(.usage, "\(file): \(error)")
        }
    }

    /// - Returns: The text, and at most one warning for each tag. The template's own mistakes come
    ///   first, also those in sections that are left out.
    func render(_ document: Document, named name: String, values: Document.Values) -> (
        text: String, warnings: [Warning]
    ) {
        var troubles: [Int: TemplateScope.Trouble] = [:]
        let value = TemplateValue(name: name, content: document, values: values)
        let top = TemplateScope(value: value, outer: [], tags: tags) {
            if troubles[$0]?.isError != true { troubles[$0] = $1 }
        }
        let text = parsed.render(top)
        let presentKeys = Set(findings.compactMap(\.doubt.key)).filter(value.hasKey)
        var warnings: [Warning] = []
        for finding in findings where finding.doubt.key.map(presentKeys.contains) != true {
            let trouble = finding.number.flatMap { troubles.removeValue(forKey: $0) }
            warnings.append(
                Warning(
                    text: "\(file): \(finding.place) \(finding.doubt.text)",
                    failsStrict: finding.doubt.failsStrict || trouble != nil))
        }
        warnings += troubles.sorted { $0.key < $1.key }.map { number, trouble in
            Warning(
                text:
                    "\(file): line \(tags[number].line): \(tags[number].expression) \(trouble.rawValue)",
                failsStrict: true, isError: trouble.isError)
        }
        return (text, warnings)
    }
}

import AviaryKit
import JSON
import Mustache

/// A Mustache template for a document. Nothing is escaped.
struct Template: Sendable {
    private let parsed: MustacheTemplate

    init(file: String) throws(AviaryError) {
        let text = try readText(file)
        if text.allSatisfy(\.isWhitespace) { throw AviaryError(.usage, "\(file) is empty") }
        // The parser is recursive, and has no limit of its own.
        var depth = 0
        for tag in text.split(separator: "{{", omittingEmptySubsequences: false).dropFirst() {
            depth += "#^<$".contains(tag.first ?? " ") ? 1 : tag.first == "/" ? -1 : 0
            guard depth <= 100 else {
                throw AviaryError(.usage, "\(file): the sections are nested too deeply")
            }
            if tag.first == ">" {
                throw AviaryError(.usage, "\(file): a template cannot include others")
            }
        }
        do {
            parsed = try MustacheTemplate(string: "{{%CONTENT_TYPE:TEXT}}\n" + text)
        } catch let error as MustacheTemplate.ParserError {
            let words = "\(error.error)".map { $0.isUppercase ? " " + $0.lowercased() : "\($0)" }
                .joined()
            throw AviaryError(.usage, "\(file): line \(error.context.lineNumber - 1): \(words)")
        } catch {
            throw AviaryError(.usage, "\(file): \(error)")
        }
    }

    func text(for document: Document, named name: String) -> [UInt8] {
        Array(parsed.render(Place(name: name, content: document)).utf8)
    }
}

/// A znode as a template sees it.
private struct Place: MustacheParent, MustacheCustomRenderable, MustacheTransformable {
    let name: String
    let content: Document

    var renderText: String { String(decoding: content.value ?? [], as: UTF8.self) }
    var isNull: Bool { content.children.isEmpty && ["", "false"].contains(renderText) }

    func child(named name: String) -> Any? {
        if name == "_name" { return self.name }
        if name == "_children" { return entries }
        return (content[Array(name.utf8)] ?? inner?[Array(name.utf8)]).map {
            Place(name: name, content: $0)
        }
    }

    func transform(_ name: String) -> Any? {
        name == "json"
            ? String(decoding: content.json(), as: UTF8.self) : renderText.transform(name)
    }

    /// The members of a value that is a JSON object; nil for any other value.
    private var inner: Document? { content.value.flatMap { try? Document(json: $0) } }

    /// The children, or else what is in a value that is a JSON object or array.
    private var entries: [Place] {
        if content.children.isEmpty, let items = (try? JSONParser.parse(content.value ?? []))?.array
        {
            return items.enumerated().map {
                Place(
                    name: "\($0)", content: Document($1.string.map { Array($0.utf8) } ?? $1.encoded)
                )
            }
        }
        return (content.children.isEmpty ? inner ?? content : content).entries.map(Place.init)
    }
}

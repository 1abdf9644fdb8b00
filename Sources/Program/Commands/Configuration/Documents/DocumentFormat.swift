import ArgumentParser
import AviaryKit
import Foundation
package import JSON
import Text

/// The kinds of text that a document can be printed as.
enum DocumentFormat: String, CaseIterable, ExpressibleByArgument { case json, yaml, env }

extension Document.Values: ExpressibleByArgument {}

/// How `get` and `watch` print a subtree.
struct DocumentOptions: ParsableArguments {
    @Flag(name: .shortAndLong, help: "Print the whole subtree as one document.") var recursive:
        Bool = false
    @Option(help: "The format of that document (default: json). The format env is for shells.")
    var format: DocumentFormat?
    @Option(
        help:
            "With text, all values are strings (AVIARY_VALUES; default: exact)."
    )
    var values: Document.Values?
    @Option(help: .init("With --format env: put this in front of each name.", valueName: "text"))
    var prefix: String?
    @Option(
        help: .init(
            "With --format env: print this variable, although it can make a shell run code.",
            valueName: "name"))
    var allow: [String] = []
    @Flag(help: "With --format env: do not change names to upper case.") var keepCase: Bool = false

    var isWanted: Bool { recursive || format != nil || values != nil }

    func validate() throws {
        if format != .env, prefix != nil || !allow.isEmpty || keepCase {
            throw ValidationError("--prefix, --allow and --keep-case need --format env.")
        }
        if format == .env, values != nil {
            throw ValidationError("Variables have no types, so --format env takes no --values.")
        }
    }

    /// The view to read. Variables have no types, but only the exact view tells a list from a text.
    func view(_ connection: ConnectionOptions) throws(AviaryError) -> Document.Values {
        format == .env ? .exact : try connection.values(stated: values) ?? .exact
    }

    /// The text, without a newline at its end.
    func text(of document: Document, isCompact: Bool, warn: (String) -> Void = printNotice)
        throws(AviaryError) -> [UInt8]
    {
        switch format ?? .json {
        case .json: return isCompact ? document.withListsOnOneLine.json() : document.json(indent: 0)
        case .yaml: return Array(YAMLWriter().text(of: document).utf8)
        case .env:
            let variables = try EnvironmentVariables(
                document.withListsOnOneLine.asTexts, prefix: prefix ?? "", keepsCase: keepCase)
            try variables.requireHarmless(except: allow, isForShell: true)
            for name in variables.all.filter({ $1.utf8.contains(0x0D) }).keys.sorted() {
                warn(
                    "warning: \(name) has a carriage return, which a shell reads as \\r; `aviary exec` passes it on unchanged"
                )
            }
            return Array(EnvFile.text(of: variables.all).utf8)
        }
    }
}

extension Document {
    init(_ answer: Answer) throws(AviaryError) {
        do {
            self = try Document(json: answer.body)
        } catch {
            throw AviaryError(.other, "the answer is no document: \(error)")
        }
    }

    /// The children that are not `null`.
    var entries: [(name: String, content: Document)] {
        children.compactMap { child in
            child.content.map { (String(decoding: child.name, as: UTF8.self), $0) }
        }
    }

    /// Without `indent`, on one line.
    func json(indent: Int? = nil) -> [UInt8] {
        guard isObject else {
            if kind != .string { return kind == .null ? Array("null".utf8) : value ?? [] }
            var json = JSONWriter(reserving: 0)
            (value ?? []).withUnsafeBufferPointer { json.documentValue($0) }
            return json.bytes
        }
        func newline(_ level: Int) -> [UInt8] {
            indent.map { [0x0A] + Array(repeating: 0x20, count: 2 * ($0 + level)) } ?? []
        }
        let members = members.map { ($0.name, $0.content ?? Document([], kind: .null)) }
        var text = Array("{".utf8)
        for (name, content) in members {
            if text.count > 1 { text += ",".utf8 }
            text += newline(1) + JSONValue.string(name).encoded
            text += (indent == nil ? ":" : ": ").utf8
            text += content.json(indent: indent.map { $0 + 1 })
        }
        return text + (members.isEmpty ? [] : newline(0)) + Array("}".utf8)
    }
}

/// Counts what a source has, so that a huge one is refused before it is read completely.
struct DocumentBudget {
    private var (znodes, bytes): (Int, Int) = (0, 0)

    static let limits: String =
        "a document has at most 20,000 znodes, 30 levels and 16 MiB; apply it in parts, such as one file or dump for each prefix"

    mutating func count(znodes: Int = 1, bytes: Int, level: Int) throws(AviaryError) {
        (self.znodes, self.bytes) = (self.znodes + znodes, self.bytes + bytes)
        if self.znodes <= Document.maxZnodes, self.bytes <= Document.maxBytes,
            level <= Document.maxDepth
        {
            return
        }
        throw AviaryError(
            .usage, Self.limits)
    }
}

/// The text of a file that a person has saved, with LF at the ends of its lines.
func readText(_ name: String) throws(AviaryError) -> String {
    let content = TextDecoder.utf8(of: try readInput(name == "-" ? name : "@" + name))
    var text = Array(TextDecoder.lines(of: content).joined(separator: [0x0A]))
    if content.last == 0x0A || content.last == 0x0D { text.append(0x0A) }
    if let error = EncodingError(in: text) { throw AviaryError(.usage, "\(name) \(error)") }
    return String(decoding: text, as: UTF8.self)
}

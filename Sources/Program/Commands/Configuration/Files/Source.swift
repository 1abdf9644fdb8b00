import AviaryKit
import Foundation
import JSON
import Text

/// One file or folder of `diff` and `apply`.
struct Source {
    let source: String
    let format: SourceFormat?
    /// Which document of a file with several is read.
    let document: Int?
    let keepCase: Bool
    let layer: SourceLayer

    /// Whether the source has only texts, and takes its keys' names or types from other documents.
    var needsBase: Bool {
        [.env, .properties, .consul, .etcd].contains(stated) || FolderSource.isFolder(source)
    }

    private var stated: SourceFormat? { format ?? SourceFormat(ofFile: source) }

    /// `base` gives the document whose keys give their types to texts, and their names to variables.
    func read(over base: () async throws(AviaryError) -> Document) async throws(AviaryError)
        -> ParsedSource
    {
        guard needsBase else { return try read(like: Document(children: [])) }
        var known = Document(children: [])
        do {
            known = try await base()
        } catch  where stated != .env && ["forbidden", "document-too-large"].contains(error.code) {
            // A client may write keys of a document that it cannot read. The preview still shows the types.
        }
        var reading = try read(like: known)
        reading.document = reading.document.typed(like: known, quoted: reading.quotedKeys)
        return reading
    }

    private func read(like known: Document) throws(AviaryError) -> ParsedSource {
        // An empty source usually comes from a step that has failed, and --prune would delete everything.
        let empty = AviaryError(
            .usage, "\(source) is empty; an empty document is a JSON file with {}")
        if document != nil, ![.yaml, .properties].contains(stated), layer == .only {
            throw AviaryError(.usage, "--document is only for YAML and .properties")
        }
        if FolderSource.isFolder(source) {
            let document = try FolderSource.read(source)
            if document.children.isEmpty { throw empty }
            return ParsedSource(document)
        }
        if stated == .properties {
            let content = try readInput(source == "-" ? source : "@" + source)
            return try withSourceInErrors {
                try ParsedSource(properties: content, number: document, layer: layer)
            }
        }
        let text = try readText(source)
        if text.trimmed.isEmpty { throw empty }
        switch stated ?? (["{", "//", "/*"].contains(where: text.trimmed.hasPrefix) ? .json : nil) {
        case nil, .properties: throw unknownFormat
        case .json:
            return try withSourceInErrors { try JSONFile.read(text, isStated: format == .json) }
        case .yaml:
            return try withSourceInErrors {
                try YAMLFile.read(text, number: document, layer: layer)
            }
        case .consul: return try withSourceInErrors { try KeyDump.parseConsul(text) }
        case .etcd: return try withSourceInErrors { try KeyDump.parseEtcd(text) }
        case .env:
            let file = try withSourceInErrors { try EnvFile(text) }
            if file.values.isEmpty, file.kept.isEmpty, layer != .later { throw empty }
            let slip =
                source.hasSuffix(".properties")
                ? ["Java's escapes and comments need --format properties"] : []
            var reading = try EnvironmentVariables.source(
                of: file, like: known.asTexts, keepsCase: keepCase)
            reading.remarks = slip + (keepCase ? [] : file.remarksOnCase)
            return reading
        }
    }

    private var unknownFormat: AviaryError {
        let suffix = source.split(separator: ".").last?.lowercased() ?? ""
        guard let converter = Self.converters[suffix] else {
            return AviaryError(
                .usage,
                "the format of \(source) is unknown; add --format json, yaml, env, properties, consul or etcd"
            )
        }
        return AviaryError(
            .usage,
            """
            \(source): \(suffix.uppercased()) is not supported. Convert it, for example with Python 3.11 or later:
              python3 -c '\(converter)' < FILE |
                aviary apply PATH - --format json -y
            """)
    }

    /// Python programs that turn a file with this suffix into JSON.
    private static let converters: [String: String] = [
        "toml":
            "import json, sys, tomllib; print(json.dumps(tomllib.load(sys.stdin.buffer), default=str))",
        "ini":
            "import configparser, json, sys; p = configparser.RawConfigParser(); p.optionxform = str; p.read_file(sys.stdin); print(json.dumps({s: dict(p[s]) for s in p.sections()}))",
    ]

    private func withSourceInErrors<Content>(_ parse: () throws -> Content) throws(AviaryError)
        -> Content
    {
        do {
            return try parse()
        } catch {
            throw AviaryError(.usage, "\(source): \(error)")
        }
    }
}

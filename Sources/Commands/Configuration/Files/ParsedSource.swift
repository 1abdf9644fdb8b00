import ArgumentParser
import AviaryKit
import JSON
import Text

/// The kinds of file that a document can be read from.
enum SourceFormat: String, CaseIterable, ExpressibleByArgument {
    case json, yaml, env, properties, consul, etcd

    /// The format that the name of a file suggests. Notepad adds `.txt`.
    init?(ofFile path: String) {
        let known: [Substring: Self] = [
            "json": .json, "jsonc": .json, "yaml": .yaml, "yml": .yaml, "env": .env,
            "properties": .properties,
        ]
        let others = [".toml", ".xml", ".ini", ".hcl"]
        guard !others.contains(where: path.lowercased().hasSuffix),
            let format = (path.split(separator: "/").last ?? "").lowercased().split(separator: ".")
                .compactMap({ known[$0] }).last
        else { return nil }
        self = format
    }
}

/// The document in a file, and what its user should know about it. No remark has a value.
struct ParsedSource {
    let document: Document
    var remarks: [String]
    /// Whether its file has other YAML documents too.
    var isOneOfSeveral: Bool = false
    /// The YAML keys with nothing after their colon, each as the names from the top.
    var emptyKeys: Set<[[UInt8]]> = []

    init(_ document: Document, remarks: [String] = []) {
        self.document = document
        self.remarks = remarks
    }

    /// Gives texts the types of their keys in `known`.
    func typed(like known: Document) -> ParsedSource {
        var typed = ParsedSource(document.typed(like: known), remarks: remarks)
        let keys = typed.document.suspiciousStrings(beside: known)
        if !keys.isEmpty {
            typed.remarks.append(
                "these values become strings, and the string \"false\" counts as true: \(shortList(keys)). A key keeps the type that it has in YAML or JSON, if its text is valid for that type"
            )
        }
        return typed
    }

    /// Java's properties. A key is one name, with its dots.
    init(properties content: [UInt8], layer: SourceLayer = .only) throws(AviaryError) {
        var (values, repeated, budget): ([[UInt8]: Document], [String], DocumentBudget) = (
            [:], [], DocumentBudget()
        )
        let lines = TextDecoder.lines(of: content)
        if lines.contains(where: { $0.contains(0) }) {
            throw AviaryError(.usage, "it \(EncodingError.zeroBytes)")
        }
        let file = PropertiesFile(lines: lines, keepsBlanks: true)
        for line in file.lines {
            if let problem = line.problem {
                throw AviaryError(.usage, "line \(line.number) \(problem)")
            }
            try budget.count(bytes: line.key.utf8.count + line.value.utf8.count, level: 1)
            if values.updateValue(Document(Array(line.value.utf8)), forKey: Array(line.key.utf8))
                != nil
            {
                repeated.append("\(line.number)")
            }
        }
        if values.isEmpty, layer != .later || lines.allSatisfy(\.isEmpty) {
            throw AviaryError(.usage, "it has no keys")
        }
        self.init(
            Document(members: values.map { .init($0, $1) }),
            remarks: repeated.isEmpty
                ? []
                : [
                    "line \(shortList(repeated)): a key is repeated; the last value counts, as in Java"
                ])
        if let place = lines.firstIndex(where: {
            $0.elementsEqual("#---".utf8) || $0.elementsEqual("!---".utf8)
        }) {
            remarks.append(
                "line \(place + 1): Spring begins another profile here, but all keys become one document"
            )
        }
    }

    /// Names the values that only an exact write would bring back.
    mutating func warnOfTypes(in values: Document.Values?) {
        guard values == nil || values == .json else { return }
        func lost(in document: Document, at path: String) -> [String] {
            document.members.flatMap { child -> [String] in
                let place = path + oneLine(child.name)
                guard let content = child.content, content.notedType == nil,
                    values == .json || content.kind != .literal,
                    !content.isObject || !content.children.isEmpty
                else { return [place] }
                return lost(in: content, at: place + "/")
            }
        }
        let paths = lost(in: document, at: "")
        if paths.isEmpty { return }
        remarks.append(
            "these values will not come back with their type: \(shortList(paths)). --values exact keeps them, as does AVIARY_VALUES=exact"
        )
    }
}

/// The first items, and how many more there are.
func shortList(_ items: [String]) -> String {
    items.prefix(8).joined(separator: ", ")
        + (items.count > 8 ? " and \(items.count - 8) more" : "")
}

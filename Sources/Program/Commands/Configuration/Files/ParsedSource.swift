import ArgumentParser
import AviaryKit
import Basics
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
    var document: Document
    var remarks: [String]
    /// Whether its file has other documents too.
    var isOneOfSeveral: Bool = false
    /// The YAML keys with nothing after their colon, each as the names from the top.
    var emptyKeys: Set<[[UInt8]]> = []
    /// The keys whose values a `.env` file has in quotes.
    var quotedKeys: Set<[[UInt8]]> = []
    /// The line of each key, if the format tells it.
    var lines: [[[UInt8]]: Int] = [:]

    init(_ document: Document, remarks: [String] = []) {
        self.document = document
        self.remarks = remarks
    }

    /// Java's properties. A key is one name, with its dots. `number` chooses one of Spring's documents,
    /// from 1.
    init(properties content: [UInt8], number: Int? = nil, layer: SourceLayer = .only)
        throws(AviaryError)
    {
        let physical = TextDecoder.lines(of: content)
        if physical.contains(where: { $0.contains(0) }) {
            throw AviaryError(.usage, "it \(EncodingError.zeroBytes)")
        }
        let all = PropertiesFile(lines: physical, isLikeJava: true).lines
        let separators = zip(1..., physical).filter {
            $1.count < 80 && ["#---", "!---"].contains(String(decoding: $1, as: UTF8.self).trimmed)
        }.map(\.0)
        let parts = zip([0] + separators, separators + [.max]).map { start, end in
            (
                start: start,
                lines: all[
                    all.partitionIndex {
                        $0.number > start
                    }..<all.partitionIndex { $0.number > end }]
            )
        }
        var chosen = all[...]
        if let number, layer == .only || parts.count > 1 {
            guard number >= 1, number <= parts.count else {
                throw AviaryError(.usage, "it has no document \(number), only \(parts.count)")
            }
            chosen = parts[number - 1].lines
        } else if let second = parts.filter({ !$0.lines.isEmpty }).dropFirst().first {
            throw AviaryError(
                .usage,
                "line \(second.start): Spring begins another document here; choose one of the \(parts.count) with --document N, or change this line if it is only a comment"
            )
        }
        if chosen.isEmpty, layer != .later || physical.allSatisfy(\.isEmpty) {
            throw AviaryError(.usage, "it has no keys")
        }
        try self.init(properties: chosen)
        isOneOfSeveral = parts.count > 1
    }

    private init(properties: ArraySlice<PropertiesFile.Line>) throws(AviaryError) {
        var byName: [[UInt8]: PropertiesFile.Line] = [:]
        var budget = DocumentBudget()
        for line in properties {
            if let problem = line.problem {
                throw AviaryError(.usage, "line \(line.number) \(problem)")
            }
            try budget.count(bytes: line.key.utf8.count + line.value.utf8.count, level: 1)
            if let earlier = byName.updateValue(line, forKey: Array(line.key.utf8)),
                earlier.value != line.value
            {
                throw AviaryError(
                    .usage,
                    "line \(line.number) repeats the key of line \(earlier.number) with another value; remove one of them"
                )
            }
        }
        self.init(
            Document(members: byName.map { .init($0, Document(spelledBy: Array($1.value.utf8))) }))
        lines = Dictionary(uniqueKeysWithValues: byName.map { ([$0], $1.number) })
    }
}

/// The first items, and how many more there are.
func shortList(_ items: [String]) -> String {
    items.prefix(8).joined(separator: ", ")
        + (items.count > 8 ? " and \(items.count - 8) more" : "")
}

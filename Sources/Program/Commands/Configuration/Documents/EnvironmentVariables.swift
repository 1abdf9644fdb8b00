import AviaryKit
import JSON

/// A document as environment variables: `db/host` is `DB_HOST`.
struct EnvironmentVariables: Equatable {
    private(set) var all: [String: String] = [:]

    init(_ document: Document, prefix: String = "", keepsCase: Bool = false) throws(AviaryError) {
        let named = Self.places(in: document, prefix: prefix, keepsCase)
        for (name, places) in named.sorted(by: { $0.key < $1.key }) {
            let place = try Self.requireUnique(places, name)
            guard !place.value.contains(0),
                let value = String(validating: place.value, as: UTF8.self)
            else {
                throw AviaryError(
                    .conflict,
                    "\(place.names.joined(separator: "/")) is not text, so it cannot be a variable")
            }
            all[name] = value
        }
    }

    /// The document for the lines of a `.env` file. A name means the znode that `present` has for it, or
    /// else a new child of this name. A value without quotes has the type that it spells.
    static func source(of file: EnvFile, like present: Document, keepsCase: Bool = false)
        throws(AviaryError) -> ParsedSource
    {
        let known = places(in: present, prefix: "", keepsCase)
        let lines = Dictionary(grouping: file.values.map { (names: [$0], value: $1) }) {
            name(for: $0.names[0], keepsCase)
        }
        var all: [Place] = Set(file.kept.map { name(for: $0, keepsCase) }).filter {
            lines[$0] == nil
        }.flatMap { known[$0] ?? [] }
        var quoted: Set<[String]> = []
        for (name, same) in lines {
            let line = try requireUnique(same, name)
            let names = try requireUnique(known[name] ?? [line], name).names
            all.append((names, line.value))
            if file.quoted.contains(line.names[0]) { quoted.insert(names) }
        }
        func document(of places: [Place], level: Int) -> Document {
            let below = Dictionary(grouping: places.filter { $0.names.count > level }) {
                Array($0.names[level].utf8)
            }
            let value = level == 0 ? present.value : places.first { $0.names.count == level }?.value
            if level > 0, below.isEmpty {
                let isQuoted = places.contains { quoted.contains($0.names) }
                return isQuoted ? Document(value ?? []) : Document(spelledBy: value ?? [])
            }
            return Document(
                value: value, children: below.map { .init($0, document(of: $1, level: level + 1)) })
        }
        var source = ParsedSource(document(of: all, level: 0))
        source.quotedKeys = Set(quoted.map { $0.map { Array($0.utf8) } })
        return source
    }

    /// The keys whose variables differ between two documents, such as `db/host`, in order.
    static func changedKeys(from old: Document, to new: Document) -> [String] {
        func values(in document: Document) -> [String: [UInt8]] {
            let pairs = places(below: document).map { ($0.names.joined(separator: "/"), $0.value) }
            return Dictionary(pairs) { first, _ in first }
        }
        let before = values(in: old)
        let after = values(in: new)
        return Set(before.keys).union(after.keys).filter { before[$0] != after[$0] }.sorted()
    }

    static func isNameByte(_ byte: UInt8) -> Bool {
        0x61...0x7A ~= byte | 0x20 || 0x30...0x39 ~= byte || byte == 0x5F
    }

    private typealias Place = (names: [String], value: [UInt8])

    private static func requireUnique(_ places: [Place], _ name: String) throws(AviaryError)
        -> Place
    {
        if places.count == 1 { return places[0] }
        let paths = places.prefix(2).map { $0.names.joined(separator: "/") }
        throw AviaryError(
            .conflict,
            "\(paths.joined(separator: " and ")) would both be the variable \(name)"
                + (paths[0].lowercased() == paths[1].lowercased()
                    ? "; --keep-case tells them apart" : ""))
    }

    private static func places(in document: Document, prefix: String, _ keepsCase: Bool) -> [String:
        [Place]]
    {
        Dictionary(grouping: places(below: document)) {
            name(for: prefix + $0.names.joined(separator: "_"), keepsCase)
        }
    }

    private static func places(below document: Document, at names: [String] = []) -> [Place] {
        document.entries.flatMap { name, content -> [Place] in
            (content.value.map { [(names + [name], $0)] } ?? [])
                + places(below: content, at: names + [name])
        }
    }

    private static func name(for text: String, _ keepsCase: Bool) -> String {
        let name = text.unicodeScalars.map {
            $0.isASCII && isNameByte(UInt8($0.value))
                ? (keepsCase ? String($0) : String($0).uppercased()) : "_"
        }.joined()
        return name.first?.isNumber == true ? "_" + name : name
    }
}

import Text

/// Finds the options that have two different values. The parser would silently use the last one.
struct RepeatedOptions {
    /// The arguments before `--`. The others are values, or belong to a child program.
    private let words: ArraySlice<String>

    /// Takes arguments that the parser has accepted.
    init(in arguments: [String]) { words = arguments.prefix { $0 != "--" } }

    /// Each word that looks like an option, without its value. It may be the value of another one.
    var spellings: [String] { words.flatMap(Self.options).map(\.spelling) }

    /// False if no option can be repeated. It needs no table, so most commands do not have to load one.
    var arePossible: Bool {
        let spellings = spellings
        let letters = Set(spellings.filter { $0.hasPrefix("--") }).map(Self.shortSpelling)
        return Set(spellings).count < spellings.count || spellings.contains(where: letters.contains)
    }

    /// One message for each such option, in the order of the table.
    func mistakes(for table: [ValueOption]) -> [String] {
        var values: [Int: [String]] = [:]
        var rest = words
        while let word = rest.popFirst() {
            for (spelling, attached) in Self.options(in: word) {
                guard let row = table.firstIndex(where: { $0.names.contains(spelling) }) else {
                    continue
                }
                let isBare = table[row].isSwitch && rest.first?.hasPrefix("--") != false
                guard let value = attached ?? (isBare ? "true" : rest.popFirst()) else { continue }
                values[row, default: []].append(value)
            }
        }
        return values.sorted { $0.key < $1.key }.compactMap { row, values in
            Self.mistake(for: table[row], values: values)
        }
    }

    /// The options in one word: `--name`, `--name=value`, `-n=value`, or letters as in `-rf`.
    private static func options(in word: String) -> [(spelling: String, attached: String?)] {
        guard word.hasPrefix("-") else { return [] }
        if let equals = word.firstIndex(of: "=") {
            return [(String(word[..<equals]), String(word[equals...].dropFirst()))]
        }
        return word.hasPrefix("--") ? [(word, nil)] : word.dropFirst().map { ("-\($0)", nil) }
    }

    /// The short spelling that a long one has, if it has any. A test checks this for all commands.
    private static func shortSpelling(of long: String) -> String {
        long == "--limit" ? "-n" : String(long.dropFirst().prefix(2))
    }

    private static func mistake(for option: ValueOption, values: [String]) -> String? {
        var seen: Set<String> = []
        let different = values.filter { seen.insert($0).inserted }
        guard !option.isRepeating, different.count > 1 else { return nil }
        let shown = option.mayBeSecret ? [] : different.compactMap(quoted)
        let list = shown.count == different.count ? ": " + shown.joined(separator: ", ") : ""
        return "\(option.names[0]) takes one value, but has \(different.count)\(list). "
            + (option.advice ?? "Keep one of them")
    }

    /// A value on one line. A URL ends after its host, because its path or query can hold a key.
    /// Nil for a value with `@`: a password may have any character, so no part of it is surely public.
    /// Also nil if it begins with `-`, as a key in PEM does, or an option that follows an empty
    /// variable.
    private static func quoted(_ value: String) -> String? {
        guard !value.utf8.contains(UInt8(ascii: "@")), !value.hasPrefix("-") else { return nil }
        let end = value.prefixMatch(of: /(?s)(.*?:\/\/[^\/?#]*[\/?#]|[^?]*\?)./)?.1.endIndex
        let shown = end.map { value[..<$0] + "…" } ?? value
        return "'" + shown.printable.replacing("\n", with: "\\n") + "'"
    }
}

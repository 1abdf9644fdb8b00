/// Collects one line of a template, to tell what stands around each of its values.
struct TemplateLine {
    struct Surroundings: Sendable {
        /// The blanks before the value; nil if its line has more than that. The tags of sections do not count.
        var indentation: String?
        var quotes: [Character] = []
    }

    private enum Part: Equatable {
        case character(Character)
        case value(tag: Int)
    }

    private var parts: [Part] = []
    /// For the tags of all lines that have ended, by their numbers.
    private(set) var surroundings: [Int: Surroundings] = [:]

    mutating func add(text: Substring) {
        for character in text {
            if character == "\n" { end() } else { parts.append(.character(character)) }
        }
    }

    mutating func add(valueOf tag: Int) { parts.append(.value(tag: tag)) }

    mutating func end() {
        let isAlone = parts.count { $0 != .character(" ") && $0 != .character("\t") } == 1
        let blanks = parts.prefix { !Self.isValue($0) }.map { $0 == .character("\t") ? "\t" : " " }
        for case .value(let tag) in parts {
            surroundings[tag] = Surroundings(indentation: isAlone ? blanks.joined() : nil)
        }
        markQuotes(in: parts.indices, "\"'")
        parts = []
    }

    /// A quote counts only with a partner on its line. The other kind can nest inside, as in a command.
    private mutating func markQuotes(in range: Range<Int>, _ kinds: String) {
        var index = range.lowerBound
        while index < range.upperBound {
            defer { index += 1 }
            guard case .character(let quote) = parts[index] else { continue }
            if quote == "\\" { index += 1 }
            guard kinds.contains(quote), !isApostrophe(at: index),
                let end = partner(of: index, before: range.upperBound)
            else { continue }
            for case .value(let tag) in parts[index..<end] {
                surroundings[tag]?.quotes.append(quote)
            }
            markQuotes(in: index + 1..<end, kinds.filter { $0 != quote })
            index = end
        }
    }

    private func isApostrophe(at index: Int) -> Bool {
        guard parts[index] == .character("'"), index > 0 else { return false }
        guard case .character(let before) = parts[index - 1] else { return true }
        return before.isLetter && parts.dropFirst(index + 1).first.map(Self.isValue) != true
    }

    private static func isValue(_ part: Part) -> Bool {
        if case .value = part { true } else { false }
    }

    private func partner(of start: Int, before end: Int) -> Int? {
        var index = start + 1
        while index < end, parts[index] != parts[start] {
            let escapes = parts[index] == .character("\\") && parts[start] == .character("\"")
            index += escapes ? 2 : 1
        }
        return index < end ? index : nil
    }
}

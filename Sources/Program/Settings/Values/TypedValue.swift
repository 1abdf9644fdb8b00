import Glibc
import Storage
import Text

/// A value, and what its writer probably meant. Java's properties have no quotes, no `~` and no
/// comments after a value, but people write them.
struct TypedValue {
    let literal: String
    /// Without quotes around it, and without a comment after it.
    let bare: String

    init(_ literal: String) {
        self.literal = literal
        var rest = Array(literal.trimmed.unicodeScalars)[...]
        let isQuoted = rest.first?.properties.isQuotationMark == true
        let closing =
            isQuoted ? rest.dropFirst().firstIndex(where: \.properties.isQuotationMark) : nil
        let comment = rest.indices.dropFirst((closing ?? 0) + 1).first {
            rest[$0] == "#" && rest[$0 - 1].properties.isWhitespace
        }
        rest = rest[..<(rest.first == "#" ? 0 : comment ?? rest.endIndex)]
        while rest.last?.properties.isWhitespace == true { rest.removeLast() }
        if closing == rest.endIndex - 1 { rest = rest.dropFirst().dropLast() }
        bare = String(String.UnicodeScalarView(rest))
    }

    /// The value as a path. Any text is a valid path, so the disk decides: the literal one stays in
    /// use if it exists, unless only the other one has a node's data.
    ///
    /// - Parameter home: What `~` stands for.
    /// - Returns: The path to use, and a warning if there was a choice.
    func path(home: String?) -> (path: String, warning: String?) {
        var meant = bare
        let top = bare.prefix { $0 != "/" }
        if let home, ["~", "$HOME", "${HOME}"].contains(top) {
            meant = home + bare.dropFirst(top.count)
        }
        guard meant != literal else {
            let isUnexpanded = literal.hasPrefix("~") || literal.contains("$")
            return (literal, isUnexpanded ? "is used as it is: ~ and $ are not expanded" : nil)
        }
        func hasData(_ path: String) -> Bool { access(path + "/" + FileNames.version, F_OK) == 0 }
        guard access(literal, F_OK) == 0, hasData(literal) || !hasData(meant) else {
            return (meant, "is read as \(meant); write it so, because ZooKeeper would not")
        }
        return (literal, "exists with exactly this name, so it is used instead of \(meant)")
    }
}

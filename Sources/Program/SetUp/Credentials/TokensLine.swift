import Access
import ArgumentParser

/// A new line for the file `http.tokens`.
struct TokensLine {
    let name: String
    let text: String

    /// Each of `rights` is a role for the whole tree, or `ROLE:SUBTREE`.
    init(name: String, proof: String, rights: [String]) throws {
        let hasPlainRole = rights.first?.contains(":") == false
        let words =
            [name, hasPlainRole ? rights[0] : "none", proof]
            + rights.dropFirst(hasPlainRole ? 1 : 0)
        guard
            words.allSatisfy({
                !$0.isEmpty && $0.utf8.allSatisfy { $0 >= 0x20 && $0 != UInt8(ascii: "\"") }
            })
        else {
            throw ValidationError(
                "A name or a right must not be empty, and must have no quote or control character.")
        }
        let line = words.map { $0.utf8.contains(0x20) || $0.hasPrefix("#") ? "\"\($0)\"" : $0 }
            .joined(separator: " ")
        if let mistake = TokensFileEntries(parsing: Array(line.utf8)).mistakes.first {
            throw ValidationError(String(mistake.trimmingPrefix("line 1: ")))
        }
        self.name = name
        text = line
    }

    /// What must be appended to a file with this content.
    func addition(to content: [UInt8]) -> [UInt8] {
        Array(((content.last ?? 0x0A) == 0x0A ? "\(text)\n" : "\n\(text)\n").utf8)
    }

    /// A warning if the name looks as if its user has expected a subcommand.
    var warningOfName: String? {
        let verbs = [
            "revoke", "remove", "delete", "rm", "list", "add", "create", "replace", "renew",
        ]
        guard verbs.contains(name.lowercased()) else { return nil }
        return """
            this made a NEW token with the name \(name); `aviary token` has no subcommands. To revoke a \
            token, delete its line from http.tokens on all nodes.
            """
    }

    /// A warning about adding this line to a file. `content` is nil if the file does not exist.
    func warning(addedTo path: String, _ content: [UInt8]?) -> String? {
        guard let content else {
            return
                "\(path) is a new file. The token works only on nodes whose http.tokens names it."
        }
        guard TokensFileEntries(parsing: content).hasName(name) else { return nil }
        let earlier = "The earlier token stays valid until you delete its line."
        guard
            TokensFileEntries(parsing: content + addition(to: content)).hasSeveralRights(for: name)
        else {
            return "\(path) already has the name \(name). \(earlier)"
        }
        return """
            \(path) already has the name \(name) with other rights. \(earlier) Tokens with one name share \
            their idempotency keys and limits, and look the same in the history. Give each team its own name.
            """
    }
}

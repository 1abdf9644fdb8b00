import ArgumentParser
import Foundation
import Gateway
import JSON
import Jute
import Text

struct TokenCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Make a token, and its line for the file http.tokens.",
        discussion: """
            The line has only a hash, so it is no secret. Each node needs it in its file. The roles are \
            read, write, owner and admin.

              aviary token deploy owner:/app
              aviary token web read:/app write:/services/web --add-to /etc/aviary/tokens > web.token
            """)

    @Argument(help: "The name in the history and the audit log.") var name: String
    @Argument(help: "A role for the whole tree, or ROLE:SUBTREE.") var rights: [String]
    @Option(
        help: .init("Append the line to this file, and print only the token.", valueName: "file"),
        completion: .file())
    var addTo: String?
    @Flag(help: "Print JSON.") var json: Bool = false

    func run() throws {
        let token = (0..<4).map { _ in hexadecimal(UInt64.random(in: .min ... .max)) }.joined()
        let line = try line(for: token)
        if let addTo { try append(line, to: addTo) }
        guard json else { return print(addTo == nil ? "token: \(token)\nline:  \(line)" : token) }
        let text = JSONWriter.object { json in
            json.member("token", token)
            json.member("line", line)
        }
        print(String(decoding: text, as: UTF8.self))
    }

    private func line(for token: String) throws -> String {
        let hasPlainRole = rights.first?.contains(":") == false
        let hash = Digest.sha256(Array(token.utf8)).hexadecimal
        let words =
            [name, hasPlainRole ? rights[0] : "none", hash] + rights.dropFirst(hasPlainRole ? 1 : 0)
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
        if let mistake = Principals(parsing: Array(line.utf8)).mistakes.first {
            throw ValidationError(String(mistake.trimmingPrefix("line 1: ")))
        }
        return line
    }

    private func append(_ line: String, to path: String) throws {
        let descriptor = open(path, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0o644)
        guard descriptor >= 0 else {
            throw ValidationError("\(path): \(String(cString: strerror(errno)))")
        }
        let file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        let content = try file.readToEnd() ?? Data()
        guard !content.contains(0) else {
            throw ValidationError(
                "\(path) is not UTF-8. Save it as UTF-8, or add the line by hand.")
        }
        try file.write(
            contentsOf: Data(((content.last ?? 0x0A) == 0x0A ? "\(line)\n" : "\n\(line)\n").utf8))
        guard
            Principals(parsing: Array(content) + Array("\n\(line)".utf8)).hasSeveralRights(
                for: name)
        else { return }
        let warning = """
            aviary: warning: \(path) already has the name \(name) with other rights. Tokens with one \
            name share their idempotency keys and limits, and look the same in the history. Give each \
            team its own name.

            """
        try FileHandle.standardError.write(contentsOf: Data(warning.utf8))
    }
}

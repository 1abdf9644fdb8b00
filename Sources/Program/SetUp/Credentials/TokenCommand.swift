import Access
package import ArgumentParser
import Foundation
import JSON
import Jute
import Text

package struct TokenCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Make a token, and its line for the file http.tokens.",
        discussion: """
            The line has only a hash, so it is no secret. Each node needs it in its file. The roles are \
            read, write, owner and admin. To revoke a token, delete its line. On an ensemble from `aviary init`, use `aviary access add` instead.

              aviary token deploy owner:/app
              aviary token web read:/app write:/services/web --add-to tls/tokens > web.token
            """)

    @Argument(help: "The name in the history and the audit log.") var name: String
    @Argument(help: "A role for the whole tree, or ROLE:SUBTREE.") var rights: [String]
    @Option(
        help: .init("Append the line to this file, and print only the token.", valueName: "file"),
        completion: .file())
    var addTo: String?
    @Flag(help: "Print JSON.") var json: Bool = false

    package init() {}

    package func run() throws {
        let token = newSecret()
        let hash = Digest.sha256(Array(token.utf8)).hexadecimal
        let line = try TokensLine(name: name, proof: hash, rights: rights)
        if let addTo { try append(line, to: addTo) }
        if let warning = line.warningOfName { warn(warning) }
        guard json else {
            return print(addTo == nil ? "token: \(token)\nline:  \(line.text)" : token)
        }
        let text = JSONWriter.object { json in
            json.member("token", token)
            json.member("line", line.text)
        }
        print(String(decoding: text, as: UTF8.self))
    }

    private func append(_ line: TokensLine, to path: String) throws {
        let exists = access(path, F_OK) == 0
        let descriptor = open(path, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0o644)
        guard descriptor >= 0 else {
            throw ValidationError("\(path): \(String(cString: strerror(errno)))")
        }
        let file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        let content = Array(try file.readToEnd() ?? Data())
        guard !content.contains(0) else {
            throw ValidationError(
                "\(path) is not UTF-8. Save it as UTF-8, or add the line by hand.")
        }
        try file.write(contentsOf: line.addition(to: content))
        if let warning = line.warning(addedTo: path, exists ? content : nil) { warn(warning) }
    }
}

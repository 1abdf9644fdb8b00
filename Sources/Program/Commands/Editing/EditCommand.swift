import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute
import Text

struct EditCommand: WritingCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "edit", abstract: "Change a value or a subtree in your editor.",
        discussion: """
            A subtree opens as YAML, in $VISUAL or $EDITOR. Only the keys that you change are written, in \
            one transaction. If another client has changed one of them meanwhile, nothing is written, \
            your text is kept, and the exit status is 65.

              aviary edit /app/config -m 'raise the pool'
            """)

    @Argument(help: "The znode, or the top of the subtree.") var path: WrittenPath
    @Flag(help: "Allow keys to change their types.") var retype: Bool = false
    @OptionGroup var preview: PreviewOptions
    @OptionGroup var reason: MessageOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let (base, hidden) = try await client.readableDocument(at: path.path)
        if !hidden.isEmpty {
            printNotice(
                "protected parts are left out, because you may not read \(shortList(hidden))")
        }
        let isValue = hidden.isEmpty ? try await isValue(base, client) : false
        let text = isValue ? base.value ?? [] : Array((YAMLWriter().text(of: base) + "\n").utf8)
        guard String(validating: text, as: UTF8.self) != nil else {
            throw AviaryError(
                .usage, "\(path.path) is not text. Use `aviary get --raw` and `aviary set`")
        }
        let file = try EditedFile(name: isValue ? "value" : "subtree.yaml", content: text)
        var isKept = false
        defer { if !isKept { file.remove() } }
        while true {
            do {
                let start = ContinuousClock.now
                try file.edit()
                let saved = try readInput("@" + file.path)
                guard saved != text else {
                    if start.duration(to: .now) < .seconds(2) { printNotice(Self.waitAdvice) }
                    return Self.reportNoChange()
                }
                guard !saved.isEmpty else {
                    return output(line: "The file is empty, so nothing was changed.")
                }
                return isValue
                    ? try await saveValue(in: file, replacing: text, client)
                    : try await saveDocument(
                        in: file, shown: text, base: base, omitsParts: !hidden.isEmpty, client)
            } catch {
                isKept =
                    FileManager.default.contents(atPath: file.path).map { !$0.elementsEqual(text) }
                    == true
                guard isKept else { throw error }
                let isOfText = error.kind == .usage || error.knownCode == .wouldRetype
                guard isOfText, Self.asksToEditAgain(after: error) else {
                    throw error.adding(advice: "Your text is in \(file.path).")
                }
                isKept = false
            }
        }
    }

    /// The document of an empty znode is `{}`, also if the znode is an empty text or `null`.
    private func isValue(_ base: Document, _ client: EnsembleClient) async throws(AviaryError)
        -> Bool
    {
        guard base.children.isEmpty, base.value == nil else { return base.children.isEmpty }
        return try await !client.value(at: path.path, readAs: base).isObject
    }

    private static let waitAdvice: String =
        "the editor has ended at once. If it opens a window, make it wait, as with EDITOR='code --wait'"

    private static func reportNoChange() { output(line: "There is nothing to change.") }

    private static func asksToEditAgain(after error: AviaryError) -> Bool {
        guard isatty(STDIN_FILENO) == 1 else { return false }
        printNotice("\(error)")
        _ = writeAll(Array("Edit again? [Y/n] ".utf8), to: STDERR_FILENO)
        return ["", "y", "yes"].contains(readLine()?.lowercased())
    }

    private func saveValue(in file: EditedFile, replacing old: [UInt8], _ client: EnsembleClient)
        async throws(AviaryError)
    {
        // An editor may change the encoding and the line ends. A value that has such marks keeps them.
        let isPlain = !old.contains(0x0D) && !old.starts(with: [0xEF, 0xBB, 0xBF])
        var new = isPlain ? Array(try readText(file.path).utf8) : try readInput("@" + file.path)
        // Editors end the last line.
        if old.last != 0x0A, new.last == 0x0A {
            new.removeLast(new.dropLast().last == 0x0D ? 2 : 1)
        }
        guard new != old else { return Self.reportNoChange() }
        guard let present = try await client.znode(at: path.path),
            let version = present["stat"]?["version"]?.integer, present.znodeValue ?? [] == old
        else { throw .editConflict(of: ["\(path.path)"]) }
        let write = ValueWrite(
            path: path.path, ifVersion: Int32(truncatingIfNeeded: version), mayRetype: retype,
            isFromEditor: true)
        let done = try await write.send(new, client)
        let row = JSONWriter.object { json in
            json.member("op", "set")
            json.previewValues(of: path.path, old: old, new: new)
            json.member("protected", present["protected"] == .bool(true))
        }
        Preview.show(
            [try Answer(body: row).json()], namesOnly: preview.namesOnly,
            showProtected: preview.showProtected, acl: "")
        show(edit: done, asJSON: false)
    }

    private func saveDocument(
        in file: EditedFile, shown: [UInt8], base: Document, omitsParts: Bool,
        _ client: EnsembleClient
    ) async throws(AviaryError) {
        let source = Source(
            source: file.path, format: .yaml, document: nil, keepCase: false, layer: .only)
        let edited = try await source.read { base }
        // Both texts go through the same reader, so a key that was not touched cannot differ.
        let before = try YAMLFile.read(String(decoding: shown, as: UTF8.self))
        for remark in edited.remarks where !before.remarks.contains(remark) {
            printNotice("warning: \(remark)")
        }
        let difference = DocumentDifference(from: before.document, to: edited.document)
        guard !difference.changes.isEmpty else { return Self.reportNoChange() }
        let (planned, write) = try await DocumentEdit(
            path: path.path, base: base, omitsParts: omitsParts, difference: difference
        ).plan(client)
        let shownChanges = Preview(answer: try planned.json(), options: preview)
        guard retype || shownChanges.retypedKeys.isEmpty else {
            throw AviaryError(
                .conflict, code: .wouldRetype,
                "nothing was changed, because this would change the type of \(shortList(shownChanges.retypedKeys)). Correct the text, or add --retype"
            )
        }
        shownChanges.show()
        guard !shownChanges.isEmpty else { return Self.reportNoChange() }
        show(edit: try await client.send(write), asJSON: false)
    }
}

import AviaryKit
import Foundation
import JSON

/// The answer to the dry run of a document or of an undo, for people.
struct Preview {
    let answer: JSONValue

    var isEmpty: Bool { answer[all: "results"].isEmpty }
    var deletions: [JSONValue] { answer[all: "results"].filter { $0[cell: "op"] == "delete" } }

    func show() {
        for change in answer[all: "results"] {
            let (path, old, new) = (
                change[cell: "path"], Self.value(change["old"]), Self.value(change["new"])
            )
            // Without a terminal, the output often ends in the log of a deployment.
            let isHidden =
                change["protected"] == .bool(true) && !(old + new).isEmpty
                && isatty(STDOUT_FILENO) == 0
            switch change[cell: "op"] {
            case let name where isHidden:
                output(line: "\(["create": "+", "delete": "-"][name] ?? "~") \(path) (protected)")
            case "create": output(line: "+ " + path + (new.isEmpty ? "" : " = " + oneLine(new)))
            case "delete": output(line: "- " + path + (old.isEmpty ? "" : " = " + oneLine(old)))
            case "acl": output(line: "~ \(path): its earlier ACL")
            default: Self.show(path, from: old, to: new)
            }
        }
        for path in answer[all: "kept"] { note("\(path.string ?? "") is ephemeral, so it stays") }
        warn(ofProtected: deletions)
    }

    /// Of a value with several lines, only those between the first and the last difference.
    private static func show(_ path: String, from old: [UInt8], to new: [UInt8]) {
        var (before, after) = (
            old.split(separator: 0x0A, omittingEmptySubsequences: false)[...],
            new.split(separator: 0x0A, omittingEmptySubsequences: false)[...]
        )
        guard before.count > 2 || after.count > 2 else {
            let texts = [old, new].map {
                $0.isEmpty || $0.first == 0x20 || $0.last == 0x20
                    ? "\"\(oneLine($0))\"" : oneLine($0)
            }
            return output(line: "~ \(path): \(texts[0]) -> \(texts[1])")
        }
        while !before.isEmpty, before.first == after.first {
            (before, after) = (before.dropFirst(), after.dropFirst())
        }
        while !before.isEmpty, before.last == after.last {
            (before, after) = (before.dropLast(), after.dropLast())
        }
        output(line: "~ \(path), from line \(before.startIndex + 1):")
        for line in before { output(line: "    - " + oneLine(Array(line), keeping: "\t\\")) }
        for line in after { output(line: "    + " + oneLine(Array(line), keeping: "\t\\")) }
    }

    private static func value(_ json: JSONValue?) -> [UInt8] {
        if case .string(let text)? = json { return text }
        if case .string(let digits)? = json?["/base64"] { return Base64.decode(digits) ?? [] }
        return []
    }
}

extension ConfirmedChange {
    /// A write of a document, or an undo.
    static func edit(approval: Approval, _ request: @escaping (_ isDryRun: Bool) -> Request) -> Self
    {
        Self(name: "the changes", approval: approval) { isDryRun in
            isDryRun ? request(true) : request(false).fenced().once()
        } show: { answer, asJSON in
            let preview = Preview(answer: answer)
            if !asJSON {
                preview.isEmpty ? output(line: "There is nothing to change.") : preview.show()
            }
            if asJSON { warn(ofProtected: preview.deletions) }
            return !preview.isEmpty
        }
    }
}

/// Prints the answer to `ConfirmedChange.edit`.
func show(edit done: Answer, asJSON: Bool) {
    guard asJSON else { return output(line: "Applied as \(done.zxid ?? "one transaction").") }
    // The answer to a repeated write has no body if the history has lost it.
    output(done.status == 204 ? JSONWriter.line { $0.member("zxid", done.zxid) } : done.body)
}

import AviaryKit
import Foundation
import JSON

/// The answer to the dry run of a document or of an undo, for people.
struct Preview {
    let answer: JSONValue

    var isEmpty: Bool { answer[all: "results"].isEmpty }

    func show() {
        for change in answer[all: "results"] {
            let (path, old, new) = (
                change[cell: "path"], Self.value(change["old"]), Self.value(change["new"])
            )
            switch change[cell: "op"] {
            case "create": output(line: "+ " + path + (new.isEmpty ? "" : " = " + oneLine(new)))
            case "delete": output(line: "- " + path + (old.isEmpty ? "" : " = " + oneLine(old)))
            case "acl": output(line: "~ \(path): its earlier ACL")
            default: Self.show(path, from: old, to: new)
            }
        }
        for path in answer[all: "kept"] { note("\(path.string ?? "") is ephemeral, so it stays") }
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

    /// Shows this preview, asks unless the user has agreed, sends the write, and reports it.
    func carryOut(_ write: Request, isAgreed: Bool, asJSON: Bool, _ client: EnsembleClient)
        async throws(AviaryError)
    {
        if isEmpty {
            return asJSON ? output(json: answer) : output(line: "There is nothing to change.")
        }
        if !asJSON { show() }
        if !isAgreed { try confirm("the changes", mayAsk: !asJSON) }
        let done = try await withProgress("applying") { () throws(AviaryError) in
            try await client.send(write.fenced().once())
        }
        // The answer to a repeated write has no body if the history has lost it.
        guard !asJSON else {
            return output(
                done.status == 204 ? JSONWriter.line { $0.member("zxid", done.zxid) } : done.body)
        }
        output(line: "Applied as \(done.zxid ?? "one transaction").")
    }
}

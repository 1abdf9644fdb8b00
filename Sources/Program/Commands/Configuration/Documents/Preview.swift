import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute

struct PreviewOptions: ParsableArguments {
    @Flag(help: "Show which znodes change, but no values.") var namesOnly: Bool = false
    @Flag(help: "Also show the values that an ACL hides from some clients.") var showProtected:
        Bool = false
}

/// The answer to the dry run of a document or of an undo, for people.
struct Preview {
    let answer: JSONValue
    let options: PreviewOptions

    var isEmpty: Bool { answer[all: "results"].isEmpty }
    var deletions: [JSONValue] { answer[all: "results"].filter { $0[cell: "op"] == "delete" } }

    /// The keys whose types change, each with both types. An empty value, `{}` and `null` may become
    /// anything, and anything may become `{}` or `null`. A blank for a number often comes from a variable
    /// that is not set.
    var retypedKeys: [String] {
        let rows = answer[all: "results"]
        let folders = Set(rows.map { ZnodePath($0["path"]?.string ?? "/").parent })
        return rows.filter { row in
            let isFolder = folders.contains(ZnodePath(row["path"]?.string ?? "/"))
            let sides = zip(row[all: "types"], [row["old"], row["new"]])
            let isBlanked =
                row[all: "types"].last == .text("string") && row["old"] != .text("")
                && row[all: "types"].first != .text("object")
            return row["types"] != nil
                && (isBlanked
                    || sides.allSatisfy { $1 != .text("") || isFolder && $0 == .text("object") })
        }.map { $0.previewLabel + $0.typeChange }
    }

    /// The answer for `--json`.
    var json: JSONValue {
        func bare(_ value: JSONValue) -> JSONValue {
            guard case .object(let object) = value else {
                return value.array.map { .array($0.map(bare)) } ?? value
            }
            // The tag of the plan is a hash of the values.
            let kept = object.members.filter {
                !["old", "new", "plan"].contains(String(decoding: $0.key, as: UTF8.self))
            }
            return .object(JSONObject(kept.map { .init(key: $0.key, value: bare($0.value)) }))
        }
        if options.namesOnly { return bare(answer) }
        let rows = answer[all: "results"]
        guard !options.showProtected, rows.contains(where: { $0["protected"] == .bool(true) }),
            case .object(let object) = bare(answer)
        else { return answer }
        let masked = JSONValue.array(rows.map { $0["protected"] == .bool(true) ? bare($0) : $0 })
        return .object(
            JSONObject(
                object.members.map {
                    $0.key.elementsEqual("results".utf8) ? .init(key: $0.key, value: masked) : $0
                }))
    }

    func show() {
        Self.show(
            answer[all: "results"], namesOnly: options.namesOnly,
            showProtected: options.showProtected, acl: "its earlier ACL",
            inUse: KeysInUse(in: answer))
        for path in answer[all: "kept"] {
            let reason = answer[all: "keptProtected"].contains(path) ? "protected" : "ephemeral"
            printNotice("\(path.string ?? "") is \(reason), so it stays")
        }
        showSkipped()
        reportEndsOfProtection(among: deletions)
    }

    private func showSkipped() {
        let paths = answer[all: "skipped"].map { oneLine(Array(($0.string ?? "").utf8)) }
        if paths.isEmpty { return }
        printNotice(
            "ephemerals do not return; their clients create them again: \(shortList(paths))")
    }

    /// Prints the rows of one transaction. `acl` describes a change of an ACL.
    static func show(
        _ results: [JSONValue], namesOnly: Bool, showProtected: Bool, acl: String,
        inUse: KeysInUse? = nil
    ) {
        let notes = Dictionary(results.flatMap { $0[all: "notes"] }.map { ($0[cell: "path"], $0) })
        { $1 }
        let changed = Set(results.map { $0[cell: "path"] })
        let filled = Set(
            results.filter { $0["op"] == .text("create") }.map {
                ZnodePath($0["path"]?.string ?? "/").parent
            })
        for change in results {
            let (path, znode) = (change.previewLabel, ZnodePath(change["path"]?.string ?? "/"))
            let entry = notes[change[cell: "path"]]
            // An entry that an earlier value has left in the note is not among the changes.
            let emptyType = change["new"] == .text("") ? change[all: "types"].last : nil
            let (old, new) = (
                Self.value(change["old"], entry?["old"]),
                Self.value(change["new"], entry?["new"] ?? emptyType)
            )
            // The output often ends in the log of a deployment.
            let isHidden =
                change["protected"] == .bool(true) && !(old + new).isEmpty && !showProtected
            let remark = Self.hasOwnQuotes(change["new"]) ? " (the quotes belong to the value)" : ""
            let onlyNotes = change["notes"] != nil && old == new && remark.isEmpty
            // `{}` gets its first key, and stays an object.
            let isFilled =
                filled.contains(znode) && change["types"] == nil && change["old"] == change["new"]
            let isSilent = change["op"] == .text("set") && (onlyNotes || isFilled)
            switch change[cell: "op"] {
            case _ where isSilent: break
            case let name where isHidden || namesOnly:
                output(
                    line:
                        "\(["create": "+", "delete": "-"][name] ?? "~") \(path)\(isHidden ? " (protected)" : "")"
                )
            case "create":
                output(line: "+ " + path + (new.isEmpty ? "" : " = " + oneLine(new)) + remark)
            case "delete": output(line: "- " + path + (old.isEmpty ? "" : " = " + oneLine(old)))
            case "set" where old == new && remark.isEmpty && change["types"] == nil:
                output(line: "~ \(path): the same value again")
            case "acl": output(line: "~ \(path): \(acl)")
            default: Self.show(path, from: old, to: new, mark: change.typeChange + remark)
            }
            if !isSilent, let writer = inUse?.remark(on: znode) {
                output(line: "    " + writer)
            }
            for entry in change[all: "notes"] where !changed.contains(entry[cell: "path"]) {
                let names: [Substring?: String] = [
                    "string": "a string", "null": "null", "object": "{}",
                ]
                let (was, becomes) = (
                    names[Self.type(entry["old"])], names[Self.type(entry["new"])]
                )
                output(
                    line: "~ \(entry[cell: "path"]): "
                        + (becomes.map { "becomes " + $0 } ?? "is no longer \(was ?? "escaped")"))
            }
        }
    }

    /// A preview also puts a string such as `1234` in quotes, so the two would look alike.
    private static func hasOwnQuotes(_ value: JSONValue?) -> Bool {
        guard case .string(let text)? = value, text.count >= 2 else { return false }
        return text.first == text.last && "\"'".utf8.contains(text[0])
    }

    private static func show(_ path: String, from old: [UInt8], to new: [UInt8], mark: String) {
        if max(old.count, new.count) > 80, let before = lines(ofList: old),
            let after = lines(ofList: new), before != after
        {
            return showLines(path, from: before, to: after, mark: mark)
        }
        showLines(path, from: old, to: new, mark: mark)
    }

    /// A JSON array as YAML, in which each value has a line. Nil for any other text.
    private static func lines(ofList text: [UInt8]) -> [UInt8]? {
        guard text.first == UInt8(ascii: "["), JSONParser.isLiteral(text) else { return nil }
        return Array(YAMLWriter().text(of: Document(text, kind: .literal)).utf8)
    }

    /// Of a value with several lines, only those that differ.
    private static func showLines(_ path: String, from old: [UInt8], to new: [UInt8], mark: String)
    {
        let before = old.split(separator: 0x0A, omittingEmptySubsequences: false)
        let after = new.split(separator: 0x0A, omittingEmptySubsequences: false)
        guard before.count > 2 || after.count > 2 else {
            let texts = [old, new].map {
                $0.isEmpty || $0.first == 0x20 || $0.last == 0x20
                    ? "\"\(oneLine($0))\"" : oneLine($0)
            }
            return output(line: "~ \(path): \(texts[0]) -> \(texts[1])\(mark)")
        }
        let difference = LineDifference(from: before, to: after)
        if difference.hunks.isEmpty { output(line: "~ \(path)\(mark)") }
        for (index, hunk) in difference.hunks.enumerated() {
            let start = "from line \(hunk.removed.lowerBound + 1):"
            output(line: index == 0 ? "~ \(path)\(mark), \(start)" : "  \(start)")
            for (sign, lines) in [("-", before[hunk.removed]), ("+", after[hunk.inserted])] {
                for line in lines {
                    output(line: "    \(sign) " + oneLine(Array(line), keeping: "\t\\"))
                }
            }
        }
        if difference.isCoarse {
            output(
                line:
                    "  (Too many lines differ to compare them, so this block is shown as replaced.)"
            )
        }
    }

    private static func type(_ entry: JSONValue?) -> Substring? {
        entry?.text?.split(separator: " ").last
    }

    /// A value, as JSON writes it if its entry in a note changes too.
    private static func value(_ json: JSONValue?, _ entry: JSONValue?) -> [UInt8] {
        if case .string(let text)? = json {
            guard let type = type(entry).flatMap({ DocumentNote.LeafType(rawValue: String($0)) }),
                type.fits(text)
            else { return text }
            return type == .string
                ? JSONValue.string(text).encoded : Array((type == .null ? "null" : "{}").utf8)
        }
        if case .string(let digits)? = json?["/base64"] { return Base64.decode(digits) ?? [] }
        return []
    }
}

extension JSONValue {
    /// The path of a row of a dry run, with real names.
    var previewLabel: String {
        self["label"]?.string.map { oneLine(Array($0.utf8), keeping: "\\") } ?? self[cell: "path"]
    }

    /// Empty unless a row of a dry run changes the type of a key.
    var typeChange: String {
        self["types"] == nil
            ? "" : " (\(self[all: "types"].compactMap(\.string).joined(separator: " -> ")))"
    }
}

extension ConfirmedChange {
    /// A write of a document, or an undo.
    static func edit(
        approval: Approval, _ options: PreviewOptions,
        _ request: @escaping (_ isDryRun: Bool) -> Request
    ) -> Self {
        Self(name: "the changes", approval: approval) { isDryRun in
            isDryRun ? request(true) : request(false).once()
        } show: { answer, asJSON in
            let preview = Preview(answer: answer, options: options)
            if !asJSON {
                if preview.isEmpty { output(line: "There is nothing to change.") }
                preview.show()
            }
            return !preview.isEmpty
        } printed: {
            Preview(answer: $0, options: options).json
        }
    }
}

/// Prints the answer to `ConfirmedChange.edit`.
func show(edit done: Answer, asJSON: Bool) {
    guard asJSON else { return output(line: "Applied as \(done.zxid ?? "one transaction").") }
    // The answer to a repeated write has no body if the history has lost it.
    output(done.status == 204 ? JSONWriter.line { $0.member("zxid", done.zxid) } : done.body)
}

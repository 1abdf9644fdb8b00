import ArgumentParser
import AviaryKit
import JSON
import Jute
import Text

struct ForceOptions: ParsableArguments {
    @Flag(
        help:
            "Let a script take back what people or programs have written, and delete at the path /."
    )
    var force: Bool = false
}

/// The keys whose last writes a deployment, a rollback or an import would take back.
struct KeysInUse {
    private let entries: [JSONValue]

    /// `answer` is that to a dry run, or a refusal.
    init(in answer: JSONValue) { entries = answer[all: "inUse"] }

    var isEmpty: Bool { entries.isEmpty }

    /// What a pipeline can do to go on.
    var remedyForDeployment: String {
        let hasPrograms = entries.contains { $0["by"] == .text("program") }
        return "Bring those changes into the source."
            + (hasPrograms
                ? " Keep the keys of programs out of the source, and out of a subtree that you prune."
                : "")
    }

    /// Who has written the key of a row, when and why. A folder stands for its jobs.
    func remark(on path: ZnodePath) -> String? {
        let places = [path, path.sequenceNumber == nil ? nil : path.parent].compactMap { $0?.bytes }
        return entries.first { entry in places.contains { entry["path"] == .string($0) } }
            .map(Self.remark)
    }

    private static func remark(of entry: JSONValue) -> String {
        func line(_ name: StaticString) -> String? {
            entry[name]?.string.map { oneLine(Array($0.utf8), keeping: "\\") }
        }
        let writer =
            entry["by"] == .text("hand")
            ? line("author") ?? "hand" : "a program" + (line("author").map { " (\($0))" } ?? "")
        let time = entry["time"]?.integer.map { ", " + TimeText.local($0) } ?? ""
        return "by \(writer)\(time)" + (line("message").map { ": " + $0 } ?? "")
    }

    /// A sentence, and a line for each of the first keys.
    var text: String {
        let shown = entries.prefix(20).map { entry in
            "\n  \(oneLine(Array((entry["path"]?.string ?? "").utf8)))  \(Self.remark(of: entry))"
        }
        let rest = entries.count > shown.count ? "\n  and more" : ""
        return "this would take back what others have written:" + shown.joined() + rest
    }

    /// `remedy` is the way to keep those writes.
    func refusal(remedy: String) -> AviaryError {
        AviaryError(
            .conflict, code: .inUse,
            "nothing was changed, because \(text)\n\(remedy) To overwrite them, add --force",
            outcome: .notApplied)
    }

    static let exceptRemedy: String = "Leave them out with --except, or use a narrower path."
}

extension ForceOptions {
    /// Refuses a previewed change that no person will confirm.
    ///
    /// - Parameters:
    ///   - preview: The answer to the dry run.
    ///   - top: The top of the subtree. The root often comes from a variable that is not set.
    ///   - deletions: How many znodes the change deletes.
    ///   - remedy: See `KeysInUse.refusal`.
    /// - Throws: A conflict, unless `--force` is given.
    func checkUnattended(_ preview: JSONValue, at top: ZnodePath, deletions: Int, remedy: String)
        throws(AviaryError)
    {
        if force { return }
        guard !top.isRoot || deletions == 0 else {
            throw AviaryError(
                .conflict,
                "nothing was changed, because the path is /, and this would delete \(deletions) of the znodes. If you mean the whole tree, add --force"
            )
        }
        let keys = KeysInUse(in: preview)
        guard keys.isEmpty else { throw keys.refusal(remedy: remedy) }
    }
}

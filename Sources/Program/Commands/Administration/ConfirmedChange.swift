import AviaryKit
import JSON

/// A change that a command previews, shows, confirms and then applies.
struct ConfirmedChange {
    /// The flags `--dry-run`, `--yes` and `--json`.
    struct Flags {
        enum Next { case stop, ask, apply }

        var isDryRun: Bool = false
        let isAgreed: Bool
        let asJSON: Bool

        /// Whether a person has approved the preview, and can approve another one.
        var mayAskAgain: Bool { !isAgreed && !asJSON }

        /// What follows the preview. JSON has a zxid, which scripts keep for an undo. So it needs a
        /// transaction of its own, even if nothing differs.
        func next(changesAnything: Bool) -> Next {
            if isDryRun { return .stop }
            guard changesAnything else { return asJSON ? .apply : .stop }
            return isAgreed ? .apply : .ask
        }
    }

    /// What makes the write fail if the preview is out of date.
    enum Approval {
        /// The preview's `ETag`.
        case tag
        /// The tag of the changes alone, if the node has one. Other znodes may change meanwhile.
        case plan
        /// The node checks the znodes itself.
        case none

        func tag(of preview: Answer) throws(AviaryError) -> String? {
            if self == .none { return nil }
            guard
                let tag = try (self == .plan ? preview.json()["plan"]?.string : nil) ?? preview.tag
            else {
                throw AviaryError(
                    .other, "a proxy has removed the ETag of the preview; nothing was changed")
            }
            return tag
        }
    }

    /// How often a write is sent again for a difference that looks the same, but has a new tag.
    static let maxRepetitions: Int = 16
    /// A key that a program keeps writing would cause questions without end.
    private static let maxQuestions: Int = 2

    /// As in "add --yes to apply the rollback".
    let name: String
    var question: String = "Apply these changes?"
    let approval: Approval
    let request: (_ isDryRun: Bool) -> Request
    /// Prints the preview for people, unless `asJSON` is set. Returns whether anything would change.
    let show: (_ preview: JSONValue, _ asJSON: Bool) async -> Bool
    /// What `--dry-run --json` prints of the preview.
    var printed: (JSONValue) -> JSONValue = { $0 }
    /// Can refuse a preview before it is approved.
    var check: (_ preview: JSONValue) async throws(AviaryError) -> Void = { _ in }
    /// Whether a preview without differences must be applied too. That needs no question.
    var isNeededAnyway: (_ preview: JSONValue) -> Bool = { _ in false }

    /// False for a change that writes no znodes of users.
    var isFenced: Bool = true

    func preview(_ client: EnsembleClient) async throws(AviaryError) -> Answer {
        try await withProgress("comparing") { () throws(AviaryError) in
            try await client.send(request(true).repeatable())
        }
    }

    /// If other clients change the difference while a person reads it, asks again.
    ///
    /// - Returns: The answer to the write; nil if none was sent.
    func confirmAndApply(_ flags: Flags, _ client: EnsembleClient) async throws(AviaryError)
        -> Answer?
    {
        guard var seen = try await review(flags, client) else { return nil }
        var repetitions = 0
        var questions = 1
        while true {
            do {
                return try await apply(ifMatch: approval.tag(of: seen), client)
            } catch  where error.isOfChangedDifference && flags.mayAskAgain && approval != .none {
                let answer = try await preview(client)
                let news = try PreviewNews(seen: seen.json(), now: answer.json())
                seen = answer
                if news.isEmpty {
                    repetitions += 1
                    guard repetitions < Self.maxRepetitions else { throw error }
                    continue
                }
                guard questions < Self.maxQuestions else {
                    throw AviaryError(
                        error.kind, code: error.code,
                        "nothing was changed: other clients keep writing \(shortList(news.paths)). Remove such keys from the source, or use a narrower path"
                    )
                }
                questions += 1
                printNotice("other clients have changed the difference meanwhile. \(news.heading)")
                guard await show(news.preview, false) else { return nil }
                try await ask(client)
            }
        }
    }

    /// Shows the preview, and asks unless the flags say otherwise.
    ///
    /// - Returns: The approved preview; nil if nothing is to be sent.
    func review(_ flags: Flags, _ client: EnsembleClient) async throws(AviaryError) -> Answer? {
        let answer = try await preview(client)
        let preview = try answer.json()
        if flags.asJSON, flags.isDryRun { output(json: printed(preview)) }
        let next = flags.next(changesAnything: await show(preview, flags.asJSON))
        if next == .stop { return !flags.isDryRun && isNeededAnyway(preview) ? answer : nil }
        try await check(preview)
        // Without a tag, the question would be in vain.
        _ = try approval.tag(of: answer)
        if next == .ask {
            try await confirm(name, in: client, question: question, mayAsk: !flags.asJSON)
        }
        return answer
    }

    func ask(_ client: EnsembleClient, question other: String? = nil) async throws(AviaryError) {
        try await confirm(name, in: client, question: other ?? question, mayAsk: true)
    }

    func apply(ifMatch tag: String?, _ client: EnsembleClient) async throws(AviaryError) -> Answer {
        try await withProgress("applying") { () throws(AviaryError) in
            let write = request(false).with(header: "If-Match", tag)
            return try await client.send(isFenced ? write.fenced() : write)
        }
    }
}

extension AviaryError {
    /// Whether a node has refused a write, and changed nothing, because its preview is out of date.
    var isOfChangedDifference: Bool { knownCode == .preconditionFailed && outcome == .notApplied }
}

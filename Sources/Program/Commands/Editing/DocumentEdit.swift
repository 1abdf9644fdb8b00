import AviaryKit
import JSON
import Jute

/// What a person has changed in a document, as one transaction that leaves the other keys alone.
struct DocumentEdit {
    let path: ZnodePath
    /// The state that the person has seen.
    let base: Document
    /// Whether `base` lacks the protected parts.
    let omitsParts: Bool
    let difference: DocumentDifference

    /// The write fails if one of its keys changes after the dry run. Earlier changes are found here.
    func plan(_ client: EnsembleClient) async throws(AviaryError) -> (
        preview: Answer, write: Request
    ) {
        let (request, preview) =
            difference.deletes && difference.storesNull
            ? try await tryReplacement(client) : try await tryPatch(client)
        let tag = try ConfirmedChange.Approval.plan.tag(of: preview)
        return (preview, request.with(header: "If-Match", tag).fenced().byHand().once())
    }

    private func tryPatch(_ client: EnsembleClient) async throws(AviaryError) -> (Request, Answer) {
        let request = Request(
            .PATCH, "/v1/documents", path,
            ["values": "exact", "prune": difference.storesNull ? "false" : nil]
        ).with(body: difference.patch.json())
        let preview = try await client.send(request.with(parameter: "dryRun", "true").repeatable())
        try requireNoConflict(with: await client.document(at: path, omitsParts: omitsParts))
        return (request, preview)
    }

    /// A merge patch spells a deletion like `null`, so an edit with both sends the whole document.
    private func tryReplacement(_ client: EnsembleClient) async throws(AviaryError) -> (
        Request, Answer
    ) {
        var attemptsLeft = ConfirmedChange.maxRepetitions
        while true {
            let read = try await client.send(.document(at: path, omitsParts: omitsParts))
            let present = try Document(read)
            try requireNoConflict(with: present)
            let request = Request(.PUT, "/v1/documents", path, ["values": "exact"])
                .with(body: difference.applied(to: present).json())
            let dryRun = request.with(parameter: "dryRun", "true").with(
                header: "If-Match", read.tag)
            do {
                return (request, try await client.send(dryRun.repeatable()))
            } catch  where error.isOfChangedDifference && attemptsLeft > 0 {
                attemptsLeft -= 1
            }
        }
    }

    private func requireNoConflict(with present: Document) throws(AviaryError) {
        let conflicts = difference.conflicts(base: base, present: present)
        guard conflicts.isEmpty else {
            throw .editConflict(of: conflicts.map { $0.label(below: path) })
        }
    }
}

extension AviaryError {
    static func editConflict(of keys: [String]) -> AviaryError {
        AviaryError(
            .conflict, code: .preconditionFailed,
            "nothing was changed, because another client has changed \(shortList(keys)) meanwhile")
    }
}

package import APITypes
import Access
import Edits
import HTTPServer
import History
import JSON
import Jute
import Node
package import Pipeline
import Replica
import Routes

/// The parameter `protected`.
private enum ProtectedParts: String, CaseIterable {
    case omit
}

/// `GET /v1/documents/{path}`.
package struct DocumentReads: Sendable {
    let node: any NodeInterface
    let freshness: Freshness
    let past: PastReads
    let cache: RenderingCache

    package func readDocument(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        try SystemPath.requireOrdinary(path)
        let key = RenderingCache.Key(
            path: path, values: try call.query.choice("values", Document.Values.self) ?? .exact,
            omitsParts: try call.query.choice("protected", ProtectedParts.self) == .omit)
        let condition = try ReadCondition(headers: call.headers)
        if let point = try call.query.zxidOrTime("at", now: node.wallClock) {
            return try readPast(key, at: point, condition: condition, for: call)
        }
        // A patch would confirm a guess of an earlier state.
        let base = call.credentials.isAnonymous ? nil : Self.patchBase(condition, call.headers)
        let isShort: @Sendable () -> Bool = {
            guard let found = cache.cached(key), let known = found.rendering else {
                return node.served.read {
                    SubtreeSurvey(path, in: $0, .short, omitsParts: key.omitsParts).isWithinLimits
                }
            }
            guard known.accessWork <= InlineWork.bytes else { return false }
            if let patch = cache.patch(from: base, to: found) {
                guard patch.isQuick, patch.base.accessWork <= InlineWork.bytes else { return false }
                if patch.body(for: call.credentials) != nil { return true }
            }
            return known.body.count <= InlineWork.bytes || known.isPacked
                || !call.headers.acceptsGzip || condition.verdict(current: known.tag) != .serve
        }
        return try freshness.readOrWait(
            call, kind: "document", interests: [Interest(path, scope: .subtree)],
            knowsAbsence: condition.knowsAbsence, isShort: isShort
        ) { trigger throws(Problem) in
            let found = cache.cachedOrRendered(key)
            return trigger.resultIfModified(
                try answer(
                    found.rendering, zxid: found.zxid, patch: cache.patch(from: base, to: found),
                    condition: condition, for: call))
        }
    }

    /// The state against which the client takes a patch.
    private static func patchBase(_ condition: ReadCondition, _ headers: HTTPHeaders) -> EntityTag?
    {
        guard case .tags(let tags) = condition.ifNoneMatch, tags.count == 1,
            AcceptHeader(headers).listsExplicitly(DocumentPatch.mediaType)
        else { return nil }
        return tags[0]
    }

    private func readPast(
        _ key: RenderingCache.Key, at point: HistoryPoint, condition: ReadCondition, for call: Call
    ) throws(Problem) -> Reply {
        try past.readPast(key.path, at: point, call) { reader, moment throws(HistoryGone) in
            let maxBytes = 2 * Document.maxBytes
            return (
                try past.tree(
                    key.path, at: moment, for: .document, maxBytes: maxBytes, call: call,
                    reader: reader),
                moment
            )
        } answer: { earlier, moment throws(Problem) in
            let tree = try earlier.get(else: Problem(.documentTooLarge, path: key.path))
            defer { withExtendedLifetime(earlier.share) {} }
            return .now(
                try answer(
                    key.render(tree), zxid: moment.zxid, patch: nil,
                    condition: condition,
                    for: call))
        }
    }

    private func answer(
        _ rendering: RenderedDocument?, zxid: Zxid, patch: DocumentPatch?, condition: ReadCondition,
        for call: Call
    ) throws(Problem) -> HTTPResponse {
        guard let rendering else {
            throw Problem(.noNode, path: call.path, zxid: zxid, etag: .missing)
        }
        try rendering.survey.requireDocument(for: call.credentials)
        var response = try makeResponse(
            rendering, zxid: zxid, patch: patch, condition: condition, for: call)
        if rendering.hasProtectedZnodes { response.headers.add("Aviary-Protected", "true") }
        return response
    }

    private func makeResponse(
        _ rendering: RenderedDocument, zxid: Zxid, patch: DocumentPatch?, condition: ReadCondition,
        for call: Call
    ) throws(Problem) -> HTTPResponse {
        if let known = try call.notModifiedResponse(rendering.tag, condition, zxid: zxid) {
            return known
        }
        if let body = patch?.body(for: call.credentials) {
            // A cache would take the patch for the document.
            var headers = call.context.headers(call.requestID, zxid: zxid, isHeld: true)
            headers.add("Content-Type", DocumentPatch.mediaType)
            headers.add(rendering.tag)
            var response = HTTPResponse(status: 200, headers: headers, body: body.plain)
            response.compress(for: call.headers) { _ in body.compressed }
            return response
        }
        var response = call.response(zxid: zxid, tag: rendering.tag, rendering.body)
        response.compress(for: call.headers) { _ in rendering.compressed }
        return response
    }
}

import HTTPServer
import JSON
import Jute
import Node
import Replica
import Storage
import ZnodeTree

/// `GET /v1/documents/{path}`.
struct DocumentReads: Sendable {
    let node: any NodeInterface
    let freshness: Freshness
    let past: PastReads
    let cache: RenderingCache

    func readDocument(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        try SystemPath.requireOrdinary(path)
        let key = RenderingCache.Key(
            path: path, values: try call.query.choice("values", Document.Values.self) ?? .text)
        let condition = try ReadCondition(headers: call.headers)
        if let point = try call.query.point("at") {
            return try readPast(key, at: point, condition, call)
        }
        let isShort: @Sendable () -> Bool = {
            guard let (known, _) = cache.known(key) else {
                return node.served.read { SubtreeSurvey(path, in: $0, .short).isWithinLimits }
            }
            return known.accessWork <= ShortWork.bytes
                && (known.body.count <= ShortWork.bytes || known.isPacked
                    || !call.headers.acceptsGzip
                    || condition.verdict(current: known.tag) != .serve)
        }
        return try freshness.readOrWait(
            call, "document", [Interest(path, .subtree)], isShort: isShort
        ) { occasion throws(Problem) in
            let (rendering, zxid) = cache.present(key)
            if rendering == nil, condition.knowsAbsence, !occasion.isLast { return nil }
            return occasion.ifNew(try answer(rendering, zxid: zxid, condition, call))
        }
    }

    private func readPast(
        _ key: RenderingCache.Key, at point: Point, _ condition: ReadCondition, _ call: Call
    ) throws(Problem) -> Reply {
        try past.readPast(key.path, at: point, call) { reader, moment throws(HistoryGone) in
            (try reader.tree(key.path, at: moment, mostBytes: 2 * Document.mostBytes), moment)
        } answer: { tree, moment throws(Problem) in
            // As for one znode, the present ACLs must allow the read too.
            try SubtreeSurvey(key.path, in: moment.present, .document).requireDocument(
                for: call.credentials)
            guard let tree else { throw Problem(.documentTooLarge, path: key.path) }
            return .now(
                try answer(
                    Rendering(key.path, in: tree, key.values), zxid: moment.zxid, condition, call))
        }
    }

    private func answer(
        _ rendering: Rendering?, zxid: Zxid, _ condition: ReadCondition, _ call: Call
    ) throws(Problem) -> HTTPResponse {
        guard let rendering else {
            throw Problem(.noNode, path: call.path, zxid: zxid, etag: .missing)
        }
        try rendering.survey.requireDocument(for: call.credentials)
        if let known = try call.known(rendering.tag, condition, zxid: zxid) { return known }
        var response = call.response(zxid: zxid, tag: rendering.tag, rendering.body)
        response.compress(for: call.headers) { _ in rendering.compressed }
        return response
    }
}

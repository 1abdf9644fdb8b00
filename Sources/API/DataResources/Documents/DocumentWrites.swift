package import APITypes
import Access
import Edits
import HTTPServer
import JSON
import Jute
import Node
import NodeCore
package import Pipeline
import Routes
import Text

/// `PUT` and `PATCH /v1/documents/{path}`.
package struct DocumentWrites: Sendable {
    let editor: EditRunner
    let cache: RenderingCache
    let past: PastReads
    let openDocuments: OpenDocuments = OpenDocuments()

    package func writeDocument(_ call: Call) throws(Problem) -> Reply {
        try SystemPath.requireOrdinary(call.path)
        let isDryRun = try call.query.flag("dryRun")
        call.setAuditSubject(subtree: call.path, isDryRun: isDryRun)
        let values = try call.query.choice("values", Document.Values.self)
        guard values != .text else {
            throw Problem(
                .badParameter,
                "values=text is only a view for reading. A write keeps the types of its JSON, so leave the parameter out, or send values=exact."
            )
        }
        let mayDelete = try call.query.flag("prune", default: true)
        let condition = try ReadCondition(headers: call.headers)
        if case .tags = condition.ifNoneMatch {
            throw Problem(.badRequest, "On writes, If-None-Match can only be *.")
        }
        var change = DocumentChange(
            path: call.path, document: try Self.parse(call.request.body),
            merges: call.method == .patch,
            acl: try Self.acl(call), ifMatch: condition.ifMatch,
            mustBeMissing: condition.ifNoneMatch != nil,
            isDryRun: isDryRun, mayDelete: mayDelete, statesExact: values != nil,
            render: cache.rendering, openDocuments: openDocuments)
        change.statedPurpose = call.purpose
        let review: ChangeRunner.Review<Edit> = { [past] edit throws(Problem) in
            let findings = try await past.find(edit.lastWriters, for: call)
            if !isDryRun { try findings.inUse.requireEmpty() }
            edit.inUse = findings.inUse
            if !past.node.status.isOutOfSpace { edit.adopt(findings) }
        }
        return editor.answer(
            call, for: change.purpose, isDryRun: isDryRun, review: review, change.plan)
    }

    private static func acl(_ call: Call) throws(Problem) -> [ACL]? {
        guard let text = try call.query.text("acl", isASCII: false) else { return nil }
        let list: JSONValue
        do {
            list = try JSONParser.parse(Array(text.utf8))
        } catch {
            throw Problem(.badACL, "The parameter acl is not JSON: \(error).")
        }
        return try call.resolveACL(ACL.parseList(list))
    }

    private static func parse(_ body: [UInt8]) throws(Problem)
        -> Document
    {
        do {
            return try Document(json: TextDecoder.utf8(of: body))
        } catch {
            throw error.isLimit
                ? Problem(.documentTooLarge)
                : Problem(encodingOf: body)
                    ?? Problem(.badRequest, "The body is not a JSON document: \(error).")
        }
    }
}

package import APITypes
import Access
import Edits
import HTTPServer
import JSON
import Jute
package import Pipeline

/// `POST /v1/copies`.
package struct CopiesResource: Sendable {
    let editor: EditRunner

    package func copy(_ call: Call) throws(Problem) -> Reply {
        let body = try JSONObject(
            call.request.body, ["from", "to", "move", "acl"],
            else: #"The body must be {"from":"/…","to":"/…"}."#)
        guard case .string(let from)? = body["from"], case .string(let to)? = body["to"] else {
            throw Problem(.badRequest, "from and to must be the paths of znodes.")
        }
        let rule = body["acl"]?.text.flatMap(OpenACLRule.init)
        guard rule != nil || body["acl"] == nil else {
            throw Problem(.badRequest, "acl must be keep or inherit.")
        }
        let copy = SubtreeCopy(
            from: try ZnodePath.parse(from), to: try ZnodePath.parse(to),
            isMove: try body.flag("move"), openACLs: rule)
        call.setAuditSubject(
            subtree: copy.destination, movedFrom: copy.isMove ? copy.source : nil, isDryRun: false)
        let purpose: Purpose = copy.isMove ? .move : call.statedPurpose ?? .copy
        return editor.answer(call, for: purpose, isDryRun: false) {
            basis throws(Problem) in
            try copy.plan(basis, published: call.context.access.publicSubtrees)
        }
    }
}

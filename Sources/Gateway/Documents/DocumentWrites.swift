import HTTPServer
import JSON
import Jute
import Text
import ZnodeTree

/// `PUT` and `PATCH /v1/documents/{path}`.
struct DocumentWrites: Sendable {
    /// What was read must fit, with its quotes and escapes.
    static let largestBody: Int = 2 * Document.mostBytes

    let editor: Editor

    func writeDocument(_ call: Call) throws(Problem) -> Reply {
        try SystemPath.requireOrdinary(call.path)
        let isDryRun = try call.query.flag("dryRun")
        _ = try call.query.choice("values", Rendering.Values.self)
        // This is how `/app/$name` looks if the variable is not set.
        if call.method == .put, !call.path.isRoot,
            call.request.head.rawPath.last == UInt8(ascii: "/")
        {
            throw Problem(
                .badPath, "This request replaces a subtree, so its path must not end with a slash.")
        }
        let condition = try ReadCondition(headers: call.headers)
        if case .tags = condition.ifNoneMatch {
            throw Problem(.badRequest, "On writes, If-None-Match can only be *.")
        }
        let document = try Self.parse(call.request.body)
        return editor.run(call, isDryRun: isDryRun) { tree throws(Problem) in
            try plan(document, condition, isDryRun: isDryRun, in: tree, call)
        }
    }

    private static func parse(_ body: [UInt8]) throws(Problem) -> Document {
        do {
            return try Document(json: SavedText.utf8(of: body))
        } catch {
            throw error.isLimit
                ? Problem(.documentTooLarge)
                : Problem(.badRequest, "The body is not a JSON document: \(error).")
        }
    }

    private func plan(
        _ document: Document, _ condition: ReadCondition, isDryRun: Bool, in tree: DataTree,
        _ call: Call
    ) throws(Problem) -> (Edit, EntityTag?) {
        let merges = call.method == .patch
        var (path, part, tag): (ZnodePath, Document?, EntityTag?) = (call.path, document, nil)
        if isDryRun || condition.ifMatch != nil || condition.ifNoneMatch != nil {
            tag = try checkedTag(condition, in: tree, call)
        } else {
            // Patches of different parts must not make each other begin again.
            while merges, let only = part?.children.first, part?.children.count == 1,
                part?.value == nil,
                case let below = try DocumentPlanner.path(of: only, in: path),
                tree.find(below) != nil
            {
                (path, part) = (below, only.content)
            }
            try SubtreeSurvey(path, in: tree, .document).requireDocument(for: call.credentials)
        }
        let edit = try DocumentPlanner(
            part, at: path, isTop: path == call.path, merges: merges, in: tree, call
        ).edit
        if !merges, !isDryRun, condition.ifMatch == nil, let first = edit.deletions.first {
            throw Problem(
                .preconditionRequired,
                """
                This PUT would delete \(edit.deletions.count) of the znodes, such as \(first). Send \
                If-Match with the document's ETag or with *, or use PATCH to keep them.
                """, path: path)
        }
        return (edit, tag)
    }

    private func checkedTag(_ condition: ReadCondition, in tree: DataTree, _ call: Call)
        throws(Problem) -> EntityTag
    {
        let present = Rendering(call.path, in: tree)
        try present?.survey.requireDocument(for: call.credentials)
        let tag = present?.tag ?? .missing
        let matches =
            switch condition.ifMatch {
            case nil: true
            case .any: present != nil
            case .tags(let tags): tags.contains(tag)
            }
        if matches, condition.ifNoneMatch == nil || present == nil { return tag }
        throw Problem(
            .preconditionFailed,
            "The document "
                + (present == nil ? "does not exist." : matches ? "exists." : "has changed."),
            path: call.path, zxid: tree.lastApplied, members: ["etag": tag], etag: tag)
    }
}

package import APITypes
import Access
package import JSON
package import Jute
import Replica
package import ZnodeTree

/// A write of a document, with its conditions and limits.
package struct DocumentChange: Sendable {
    package let path: ZnodePath
    let document: Document
    /// Whether the document is a merge patch (RFC 7396).
    let merges: Bool
    /// The ACL that new znodes get, and that existing ones with a value must have. It has no `auth`
    /// entry. Nil for the parent's ACL.
    package var acl: [ACL]?
    package var ifMatch: EntityTagCondition?
    var mustBeMissing: Bool
    var isDryRun: Bool
    /// False for a patch with `prune=false`.
    var mayDelete: Bool
    /// Whether the request says `values=exact`. Otherwise, two forms are refused that programs send by
    /// accident; see `DocumentPlanner.refuseAccidents`.
    var statesExact: Bool
    /// Gives the tag of the present document. Its writer has usually just read it, so a cache has it.
    var render: @Sendable (RenderingCache.Key, DataTree) -> RenderedDocument?
    let openDocuments: OpenDocuments
    /// What the request's headers show.
    package var statedPurpose: Purpose?

    package init(
        path: ZnodePath, document: Document, merges: Bool, acl: [ACL]? = nil,
        ifMatch: EntityTagCondition? = nil, mustBeMissing: Bool = false, isDryRun: Bool = false,
        mayDelete: Bool = true, statesExact: Bool = true,
        render: @escaping @Sendable (RenderingCache.Key, DataTree) -> RenderedDocument? = {
            $0.render($1)
        },
        openDocuments: OpenDocuments = OpenDocuments()
    ) {
        self.path = path
        self.document = document
        self.merges = merges
        self.acl = acl
        self.ifMatch = ifMatch
        self.mustBeMissing = mustBeMissing
        self.isDryRun = isDryRun
        self.mayDelete = mayDelete
        self.statesExact = statesExact
        self.render = render
        self.openDocuments = openDocuments
    }

    /// Whether `null` is a value, and not the absence of one.
    var storesNull: Bool { !(merges && mayDelete) }

    /// The tags in `If-Match`, if they approve plans and not states of the document.
    private var approvedPlans: [EntityTag]? {
        if case .tags(let tags) = ifMatch, tags.contains(where: \.isOfPlan) { tags } else { nil }
    }

    /// Whether `If-Match` names a state of the document.
    var comparesState: Bool { ifMatch != nil && ifMatch != .any && approvedPlans == nil }

    /// Whether `If-Match` shows that the client has read the document with `values=text`.
    var wasReadAsText: Bool {
        guard comparesState, case .tags(let tags) = ifMatch else { return false }
        return tags.allSatisfy { $0.documentView == .text }
    }

    /// The purpose, unless the write creates its top.
    package var purpose: Purpose { statedPurpose ?? (comparesState ? .program : .edit) }

    /// Whether the request's condition overrides the check of last writers. Pipelines send
    /// `If-Match: *` in order to prune, so that does not override it for a deployment.
    private var overridesUse: Bool {
        statedPurpose == .apply ? ifMatch != nil && ifMatch != .any : ifMatch != nil
    }

    /// A patch names its keys, so only a deployment's can take anything back unseen.
    private var overwrite: Overwrite? {
        if statedPurpose == .apply { return .deployment }
        return merges || purpose == .program || overridesUse && !isDryRun ? nil : .replacement
    }

    package func plan(_ basis: PlanningContext) throws(Problem) -> Edit {
        let hasReadParts = try checkCondition(basis)
        let planner = try DocumentPlanner(self, basis)
        var edit = planner.edit
        edit.statesACLs = acl != nil
        if acl == nil { edit.origins = origins(in: edit, hasReadParts: hasReadParts) }
        if basis.tree.hasQuotas { edit.moveShrinkingOperationsFirst() }
        if approvedPlans?.contains(edit.planTag) == false {
            throw Problem(
                .preconditionFailed,
                "A znode that this write concerns has changed since the dry run.",
                path: path, zxid: basis.tree.lastApplied)
        }
        try checkLimits(after: edit)
        // The tag of a document covers its ephemerals too.
        edit.sparesEphemerals = !comparesState
        try edit.finish(
            within: comparesState ? path : planner.top,
            guardsAll: comparesState || !merges && !basis.progress.prefersSingleGuards)
        if statedPurpose == nil, !comparesState, basis.tree.find(path) == nil {
            edit.purpose = .apply
        }
        edit.lastWriters = overwrite.map { overwrite in
            LastWriters(
                of: overridesUse && !isDryRun ? [] : edit.operations, at: path, as: overwrite,
                agreeingWith: planner.named, basis)
        }
        if isDryRun {
            edit.tag = (edit.keptParts.isEmpty ? readableTag(basis) : nil) ?? edit.planTag
        } else if !merges, ifMatch == nil, let first = edit.deletions.first {
            throw Problem(
                .preconditionRequired,
                """
                This PUT would delete \(edit.deletions.count) of the znodes, such as \(first). Send \
                If-Match with the document's ETag or with *, or use PATCH to keep them.
                """, path: path)
        }
        return edit
    }

    /// Nil if the document is too large, or has a hidden part, which its tag would help to guess.
    private func readableTag(_ basis: PlanningContext) -> EntityTag? {
        guard let present = render(.init(path: path, values: .exact), basis.tree) else {
            return .missing
        }
        let survey = present.survey
        return survey.isWithinLimits && survey.acls.allSatisfy(basis.credentials.mayRead)
            ? present.tag : nil
    }

    /// - Returns: Whether `If-Match` shows that the client has read protected znodes of the document.
    private func checkCondition(_ basis: PlanningContext) throws(Problem) -> Bool {
        let exists = basis.tree.find(path) != nil
        let isExpected = exists ? !mustBeMissing : ifMatch != .any
        if isExpected, !comparesState { return false }
        var tags: [EntityTag] = []
        if case .tags(let stated) = ifMatch { tags = stated }
        // A tag of either view names a state.
        let views = Document.Values.allCases.filter { tags.map(\.documentView).contains($0) }
        var tag = EntityTag.missing
        for view in views.isEmpty ? [.exact] : views {
            let whole = render(.init(path: path, values: view), basis.tree)
            var readable = [whole]
            if let whole, whole.hasProtectedZnodes {
                let rest = render(.init(path: path, values: view, omitsParts: true), basis.tree)
                readable =
                    whole.survey.acls.allSatisfy(basis.credentials.mayRead)
                    ? [rest, whole] : [rest]
            }
            for present in readable {
                try present?.survey.requireDocument(for: basis.credentials)
                tag = present?.tag ?? .missing
                if isExpected, tags.contains(tag) { return present?.hasProtectedZnodes == true }
            }
        }
        throw Problem(
            .preconditionFailed,
            "The document "
                + (!exists ? "does not exist." : mustBeMissing ? "exists." : "has changed."),
            path: path, zxid: basis.tree.lastApplied, members: ["etag": tag], etag: tag)
    }

    /// Refuses growth beyond a limit. So a document that is too large can still be made smaller.
    private func checkLimits(after edit: Edit) throws(Problem) {
        let tree = edit.tree
        var (znodes, bytes) = (0, 0)
        for operation in edit.operations where operation.path?.isAtOrBelow(path) == true {
            let growth = edit.growth(by: operation)
            // The top is no member of its document.
            znodes += operation.path == path ? 0 : growth.znodes
            bytes += growth.bytes
        }
        if znodes > 0 { bytes += acl?.sizeBytes ?? 0 }
        func isExceeded(_ presentZnodes: Int, _ presentBytes: Int) -> Bool {
            znodes > 0 && presentZnodes + znodes > Document.maxZnodes
                || bytes > 0 && presentBytes + bytes > Document.maxBytes
        }
        // No document is larger than the tree, whose size is known without a search.
        guard isExceeded(tree.nodeCount, tree.liveBytes) else { return }
        let survey = SubtreeSurvey(path, in: tree, .document)
        if isExceeded(survey.znodes, survey.bytes) { throw Problem(.documentTooLarge, path: path) }
    }
}

import Edits
package import Logging
import Node
import NodeCore
package import Pipeline
package import Storage

/// One node's resources for data. Each gets what it needs.
package struct DataHandlers: Sendable {
    package let znodeReads: ZnodeReads
    package let znodeWrites: ZnodeWrites
    package let children: ChildrenResource
    package let documentReads: DocumentReads
    package let documentWrites: DocumentWrites
    package let explorer: SearchResource
    package let targets: TargetsResource
    package let undo: UndoResource
    package let copies: CopiesResource
    package let forgetting: ForgetResource
    package let acls: ACLResource
    package let transactions: TransactionsResource = TransactionsResource()
    package let multiReads: MultiReads
    package let quotas: QuotasResource
    package let sessions: SessionsResource
    package let locks: LocksResource
    package let events: EventsResource
    package let history: HistoryResource
    package let trees: TreesResource

    package init(_ parts: PipelineParts, disk: any Disk, logger: Logger) {
        let (context, admission, members) = (parts.context, parts.admission, parts.members)
        let (node, options, authenticator) = (context.node, context.options, context.authenticator)
        let (freshness, runner, downloads) = (parts.freshness, parts.runner, parts.downloads)
        let memory = ProcessMemory(on: disk)
        let past = PastReads(
            node: node, members: members, freshness: freshness, memory: memory,
            budget: TreeBudget(maxBytes: memory.plan.allTreesBytes),
            maxBytes: memory.plan.lookBackBytes, requestTimeout: options.requestTimeout)
        znodeReads = ZnodeReads(node: node, freshness: freshness, past: past)
        znodeWrites = ZnodeWrites(node: node, runner: runner)
        children = ChildrenResource(node: node, freshness: freshness, past: past)
        let renderings = RenderingCache(node.served, maxBytes: options.renderingBytes)
        documentReads = DocumentReads(
            node: node, freshness: freshness, past: past,
            cache: renderings)
        documentWrites = DocumentWrites(
            editor: EditRunner(runner: runner), cache: renderings, past: past)
        explorer = SearchResource(node: node, freshness: freshness)
        targets = TargetsResource(node: node, freshness: freshness)
        undo = UndoResource(node: node, past: past, editor: EditRunner(runner: runner))
        copies = CopiesResource(editor: EditRunner(runner: runner))
        forgetting = ForgetResource(node: node, members: members, runner: runner)
        acls = ACLResource(node: node, freshness: freshness)
        multiReads = MultiReads(node: node, freshness: freshness)
        quotas = QuotasResource(node: node, freshness: freshness, runner: runner)
        sessions = SessionsResource(
            node: node, context: context, freshness: freshness, runner: runner)
        locks = LocksResource(
            node: node, freshness: freshness, budget: admission.budget,
            withdrawals: LockEntryCleanup(node, timeout: options.requestTimeout))
        events = EventsResource(
            node: node, past: past,
            source: EventSource(context: context, members: members, authenticator: authenticator))
        history = HistoryResource(node: node, freshness: freshness, past: past)
        trees = TreesResource(
            node: node, freshness: freshness, past: past, runner: runner, downloads: downloads,
            options: options,
            disk: disk, logger: logger)
    }
}

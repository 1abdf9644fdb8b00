import Edits
import Logging
import Node
import NodeCore
import Storage

/// The resources of one node. Each gets what it needs; `handler(for:)` says which one answers what.
struct Handlers: Sendable {
    let znodeReads: ZnodeReads
    let znodeWrites: ZnodeWrites
    let children: ChildrenResource
    let documentReads: DocumentReads
    let documentWrites: DocumentWrites
    let explorer: SearchResource
    let targets: TargetsResource
    let undo: UndoResource
    let copies: CopiesResource
    let forgetting: ForgetResource
    let acls: ACLResource
    let transactions = TransactionsResource()
    let multiReads: MultiReads
    let outcomes: OutcomesResource
    let quotas: QuotasResource
    let sessions: SessionsResource
    let locks: LocksResource
    let events: EventsResource
    let history: HistoryResource
    let trees: TreesResource
    let cluster: ClusterResource
    let memberChanges: MembersResource
    let access: AccessResource
    let publishing: PublicResource
    let trusting: IssuersResource
    let clients: ClientsResource
    let invitations: InvitationsResource
    let health: HealthResource
    let metrics: MetricsResource
    let commands: CommandsResource
    let snapshots: SnapshotsResource
    let recovery: RecoveryResource
    let pages: StaticResources

    init(
        context: GatewayContext, admission: AdmissionControl, responder: Responder,
        freshness: Freshness,
        members: ClusterMonitor,
        catalog: SnapshotCatalog, disk: any Disk, logger: Logger
    ) {
        let (node, options, counts) = (context.node, context.options, responder.metrics)
        let (authenticator, memory) = (admission.authenticator, ProcessMemory(on: disk))
        let past = PastReads(
            node: node, members: members, freshness: freshness, memory: memory,
            budget: TreeBudget(maxBytes: memory.plan.allTreesBytes),
            maxBytes: memory.plan.lookBackBytes, requestTimeout: options.requestTimeout)
        // Each download keeps a copy of the tree, or an open file, for as long as its client likes.
        let downloads = ConcurrencyLimit(32, else: "Too many exports and snapshots are being sent.")
        let watch = ClusterStateProvider(
            context: context, members: members, gate: admission.gate, metrics: counts,
            past: TimelineKeeper(
                node: node, members: members, directory: options.cluster.dataDirectory, disk: disk,
                logger: logger))
        let runner = ChangeRunner(
            node: node, queues: responder.queues, metrics: counts,
            maxTreeBytes: ProcessMemory(on: disk).plan.treeBytes)
        znodeReads = ZnodeReads(node: node, freshness: freshness, past: past)
        znodeWrites = ZnodeWrites(node: node, runner: runner)
        children = ChildrenResource(node: node, freshness: freshness, past: past)
        let renderings = RenderingCache(node.served, maxBytes: options.renderingBytes)
        documentReads = DocumentReads(
            node: node, freshness: freshness, past: past,
            cache: renderings)
        documentWrites = DocumentWrites(editor: EditRunner(runner: runner), cache: renderings)
        explorer = SearchResource(node: node, freshness: freshness)
        targets = TargetsResource(node: node, freshness: freshness)
        undo = UndoResource(node: node, past: past, editor: EditRunner(runner: runner))
        copies = CopiesResource(editor: EditRunner(runner: runner))
        forgetting = ForgetResource(node: node, members: members, runner: runner)
        acls = ACLResource(node: node, freshness: freshness)
        multiReads = MultiReads(node: node, freshness: freshness)
        outcomes = responder.outcomes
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
        cluster = ClusterResource(
            node: node, watch: watch, members: members, metrics: counts,
            authenticator: authenticator)
        memberChanges = MembersResource(
            node: node, freshness: freshness, watch: watch, monitor: members,
            allowsRemoteMembers: options.allowsRemoteMembers)
        let accessEditor = AccessEditor(runner: runner)
        access = AccessResource(
            context: context, members: members, editor: accessEditor, auditor: responder.auditor)
        publishing = PublicResource(members: members, editor: accessEditor)
        trusting = IssuersResource(
            context: context, members: members, editor: accessEditor, auditor: responder.auditor)
        clients = ClientsResource(context: context, members: members)
        invitations = InvitationsResource(
            context: context, members: members, editor: accessEditor, auditor: responder.auditor)
        health = HealthResource(node: node, members: members)
        metrics = MetricsResource(
            node: node, context: context, members: members, metrics: counts,
            authenticator: authenticator,
            auditor: responder.auditor, watch: watch, treeLimit: memory.plan.treeBytes)
        commands = CommandsResource(
            node: node, context: context, metrics: counts, authenticator: authenticator)
        snapshots = SnapshotsResource(node: node, snapshots: catalog, downloads: downloads)
        recovery = RecoveryResource(node: node, options: options)
        pages = StaticResources(node: node, gate: admission.gate, access: context.access)
    }
}

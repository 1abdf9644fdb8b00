import Logging
import Node
import NodeCore
import Storage

/// The stages of one node's pipeline, and what its resources share.
struct PipelineParts: Sendable {
    let context: GatewayContext
    let members: ClusterMonitor
    let admission: AdmissionControl
    let freshness: Freshness
    let responder: Responder
    let runner: ChangeRunner
    /// Each download keeps a copy of the tree, or an open file, for as long as its client likes.
    let downloads: ConcurrencyLimit = ConcurrencyLimit(
        32, else: "Too many exports and snapshots are being sent.")

    init(
        node: any NodeInterface, options: GatewayOptions, members: ClusterMonitor, disk: any Disk,
        logger: Logger
    ) {
        self.members = members
        context = GatewayContext(node, options)
        admission = AdmissionControl(context, logger: logger)
        freshness = Freshness(node)
        let auditor = Auditor(
            AuditLog(options.audit, disk: disk, clock: { node.wallClock }, logger: logger),
            admission.authenticator,
            includesWrites: options.audit.includesWrites)
        responder = Responder(
            context: context, gate: admission.gate, auditor: auditor, freshness: freshness,
            outcomes: OutcomesResource(node: node, members: members),
            logger: logger)
        runner = ChangeRunner(
            node: node, queues: responder.queues, metrics: responder.metrics,
            maxTreeBytes: ProcessMemory(on: disk).plan.treeBytes)
    }
}

package import Logging
package import Node
import NodeCore
package import Storage

/// The stages of one node's pipeline, and what its resources share.
package struct PipelineParts: Sendable {
    package let context: GatewayContext
    package let members: ClusterMonitor
    package let admission: AdmissionControl
    package let freshness: Freshness
    package let responder: Responder
    package let runner: ChangeRunner
    /// Each download keeps a copy of the tree, or an open file, for as long as its client likes.
    package let downloads: ConcurrencyLimit = ConcurrencyLimit(
        32, else: "Too many exports and snapshots are being sent.")

    package init(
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

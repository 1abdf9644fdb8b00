package import Logging
import Node
package import Pipeline
package import Storage

/// One node's resources for administration. Each gets what it needs.
package struct AdminHandlers: Sendable {
    package let cluster: ClusterResource
    package let memberChanges: MembersResource
    package let access: AccessResource
    package let publishing: PublicResource
    package let trusting: IssuersResource
    package let clients: ClientsResource
    package let invitations: InvitationsResource
    package let health: HealthResource
    package let metrics: MetricsResource
    package let commands: CommandsResource
    package let snapshots: SnapshotsResource
    package let recovery: RecoveryResource
    package let pages: StaticResources

    package init(_ parts: PipelineParts, catalog: SnapshotCatalog, disk: any Disk, logger: Logger) {
        let (context, admission, members) = (parts.context, parts.admission, parts.members)
        let (node, options, authenticator) = (context.node, context.options, context.authenticator)
        let (freshness, runner, downloads) = (parts.freshness, parts.runner, parts.downloads)
        let (counts, auditor) = (parts.responder.metrics, parts.responder.auditor)
        let watch = ClusterStateProvider(
            context: context, members: members, gate: admission.gate, metrics: counts,
            past: TimelineKeeper(
                node: node, members: members, directory: options.cluster.dataDirectory, disk: disk,
                logger: logger))
        cluster = ClusterResource(
            node: node, watch: watch, members: members, metrics: counts,
            authenticator: authenticator)
        memberChanges = MembersResource(
            node: node, freshness: freshness, watch: watch, monitor: members,
            allowsRemoteMembers: options.allowsRemoteMembers)
        let accessEditor = AccessEditor(runner: runner)
        access = AccessResource(
            context: context, members: members, editor: accessEditor, auditor: auditor)
        publishing = PublicResource(members: members, editor: accessEditor)
        trusting = IssuersResource(
            context: context, members: members, editor: accessEditor, auditor: auditor)
        clients = ClientsResource(context: context, members: members)
        invitations = InvitationsResource(
            context: context, members: members, editor: accessEditor, auditor: auditor)
        health = HealthResource(node: node, members: members)
        metrics = MetricsResource(
            node: node, context: context, members: members, metrics: counts,
            authenticator: authenticator,
            auditor: auditor, watch: watch, treeLimit: runner.maxTreeBytes)
        commands = CommandsResource(
            node: node, context: context, metrics: counts, authenticator: authenticator)
        snapshots = SnapshotsResource(node: node, snapshots: catalog, downloads: downloads)
        recovery = RecoveryResource(node: node, options: options)
        pages = StaticResources(node: node, gate: admission.gate, access: context.access)
    }
}

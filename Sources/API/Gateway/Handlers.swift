import APITypes
import AdminResources
import DataResources
import Pipeline
import Routes

/// Which resource answers which operation.
struct Handlers: Sendable {
    let data: DataHandlers
    let admin: AdminHandlers
    let outcomes: OutcomesResource

    /// There is no `default`, so a route without a handler does not compile.
    func handler(for name: Resource.Operation.Name) -> OperationHandler {
        switch name {
        case .readZnode: data.znodeReads.readZnode
        case .putZnode: data.znodeWrites.putZnode
        case .createChild: data.znodeWrites.createChild
        case .deleteZnode: data.znodeWrites.deleteZnode
        case .readChildren: data.children.readChildren
        case .readDocument: data.documentReads.readDocument
        case .replaceDocument, .mergeDocument: data.documentWrites.writeDocument
        case .readACL: data.acls.readACL
        case .putACL: data.acls.putACL
        case .transact: data.transactions.transact
        case .copySubtree: data.copies.copy
        case .readSeveral: data.multiReads.readSeveral
        case .readOutcome: outcomes.readOutcome
        case .cancelKey: outcomes.cancelKey
        case .readQuota: data.quotas.readQuota
        case .putQuota: data.quotas.putQuota
        case .deleteQuota: data.quotas.deleteQuota
        case .searchNames: data.explorer.search
        case .readSizes: data.explorer.measureSubtree
        case .readTargets: data.targets.readTargets
        case .listSessions: data.sessions.listSessions
        case .openSession: data.sessions.openSession
        case .readSession: data.sessions.readSession
        case .closeSession: data.sessions.closeSession
        case .keepSessionAlive: data.sessions.keepSessionAlive
        case .readLock:
            { [locks = data.locks] call throws(Problem) in try locks.readQueue(.lock, call) }
        case .acquireLock:
            { [locks = data.locks] call throws(Problem) in try locks.joinQueue(.lock, call) }
        case .releaseLock, .resign: data.locks.leaveQueue
        case .readElection:
            { [locks = data.locks] call throws(Problem) in try locks.readQueue(.election, call) }
        case .stand:
            { [locks = data.locks] call throws(Problem) in try locks.joinQueue(.election, call) }
        case .readEvents: data.events.readEvents
        case .readHistory: data.history.readHistory
        case .undo: data.undo.undo
        case .forget: data.forgetting.forget
        case .rollBack: data.trees.rollBack
        case .exportTree: data.trees.readTree
        case .importTree: data.trees.putTree
        case .live: admin.health.live
        case .ready: admin.health.ready
        case .readMetrics: admin.metrics.readMetrics
        case .readNode: admin.cluster.readNode
        case .whoAmI: admin.pages.whoAmI
        case .readCluster: admin.cluster.readCluster
        case .readTimeline: admin.cluster.readTimeline
        case .listMembers: admin.memberChanges.readMembers
        case .addMember: admin.memberChanges.addMember
        case .changeMember: admin.memberChanges.changeMember
        case .removeMember: admin.memberChanges.removeMember
        case .handOver: admin.memberChanges.handOver
        case .replaceSecret: data.sessions.replaceSecret
        case .getCA: admin.invitations.readAuthority
        case .getStanding: admin.invitations.readBootstrapStatus
        case .invite: admin.invitations.invite
        case .cancelInvitation: admin.invitations.cancel
        case .join: admin.invitations.join
        case .listAccess: admin.access.list
        case .enableAccess: admin.access.enable
        case .addAccess: admin.access.issueToken
        case .setRights: admin.access.setRights
        case .revokeAccess: admin.access.revoke
        case .trustIssuer: admin.trusting.trust
        case .distrustIssuer: admin.trusting.distrust
        case .addRule: admin.trusting.addRule
        case .getSignIn: admin.trusting.readSignIn
        case .publishSubtree, .withdrawSubtree: admin.publishing.publishOrUnpublish
        case .listClients: admin.clients.read
        case .listWatchers: data.events.readWatchers
        case .listSnapshots: admin.snapshots.listSnapshots
        case .takeSnapshot: admin.snapshots.takeSnapshot
        case .downloadSnapshot: admin.snapshots.readSnapshot
        case .getRecovery: admin.recovery.readRecovery
        case .getRecoveryReport: admin.recovery.readReport
        case .exportHeldTree: data.trees.readTreeOfHeldNode
        case .raiseRecoveryFlag: admin.recovery.raiseFlag
        case .readOpenAPI: admin.pages.openAPI
        case .explainProblem: admin.pages.explainProblem
        case .runCommand: admin.commands.runCommand
        case .readDashboard, .readDashboardFile: admin.pages.readDashboard
        case .getSignedIn: admin.pages.readSignedIn
        case .readClient, .readClientModule: admin.pages.readClient
        case .exportHistory: data.history.exportHistory
        }
    }
}

import APITypes

extension Handlers {
    /// There is no `default`, so a route without a handler does not compile.
    func handler(for name: Resource.Operation.Name) -> Dispatcher.Handler {
        switch name {
        case .readZnode: znodeReads.readZnode
        case .putZnode: znodeWrites.putZnode
        case .createChild: znodeWrites.createChild
        case .deleteZnode: znodeWrites.deleteZnode
        case .readChildren: children.readChildren
        case .readDocument: documentReads.readDocument
        case .replaceDocument, .mergeDocument: documentWrites.writeDocument
        case .readACL: acls.readACL
        case .putACL: acls.putACL
        case .transact: transactions.transact
        case .copySubtree: copies.copy
        case .readSeveral: multiReads.readSeveral
        case .readOutcome: outcomes.readOutcome
        case .cancelKey: outcomes.cancelKey
        case .readQuota: quotas.readQuota
        case .putQuota: quotas.putQuota
        case .deleteQuota: quotas.deleteQuota
        case .searchNames: explorer.search
        case .readSizes: explorer.measureSubtree
        case .readTargets: targets.readTargets
        case .listSessions: sessions.listSessions
        case .openSession: sessions.openSession
        case .readSession: sessions.readSession
        case .closeSession: sessions.closeSession
        case .keepSessionAlive: sessions.keepSessionAlive
        case .readLock: { [locks] call throws(Problem) in try locks.readQueue(.lock, call) }
        case .acquireLock: { [locks] call throws(Problem) in try locks.joinQueue(.lock, call) }
        case .releaseLock, .resign: locks.leaveQueue
        case .readElection: { [locks] call throws(Problem) in try locks.readQueue(.election, call) }
        case .stand: { [locks] call throws(Problem) in try locks.joinQueue(.election, call) }
        case .readEvents: events.readEvents
        case .readHistory: history.readHistory
        case .undo: undo.undo
        case .forget: forgetting.forget
        case .rollBack: trees.rollBack
        case .exportTree: trees.readTree
        case .importTree: trees.putTree
        case .live: health.live
        case .ready: health.ready
        case .readMetrics: metrics.readMetrics
        case .readNode: cluster.readNode
        case .whoAmI: pages.whoAmI
        case .readCluster: cluster.readCluster
        case .readTimeline: cluster.readTimeline
        case .listMembers: memberChanges.readMembers
        case .addMember: memberChanges.addMember
        case .changeMember: memberChanges.changeMember
        case .removeMember: memberChanges.removeMember
        case .handOver: memberChanges.handOver
        case .replaceSecret: sessions.replaceSecret
        case .getCA: invitations.readAuthority
        case .getStanding: invitations.readBootstrapStatus
        case .invite: invitations.invite
        case .cancelInvitation: invitations.cancel
        case .join: invitations.join
        case .listAccess: access.list
        case .enableAccess: access.enable
        case .addAccess: access.issueToken
        case .revokeAccess: access.revoke
        case .trustIssuer: trusting.trust
        case .distrustIssuer: trusting.distrust
        case .addRule: trusting.addRule
        case .getSignIn: trusting.readSignIn
        case .publishSubtree, .withdrawSubtree: publishing.publishOrUnpublish
        case .listClients: clients.read
        case .listWatchers: events.readWatchers
        case .listSnapshots: snapshots.listSnapshots
        case .takeSnapshot: snapshots.takeSnapshot
        case .downloadSnapshot: snapshots.readSnapshot
        case .getRecovery: recovery.readRecovery
        case .getRecoveryReport: recovery.readReport
        case .exportHeldTree: trees.readTreeOfHeldNode
        case .raiseRecoveryFlag: recovery.raiseFlag
        case .readOpenAPI: pages.openAPI
        case .explainProblem: pages.explainProblem
        case .runCommand: commands.runCommand
        case .readDashboard, .readDashboardFile: pages.readDashboard
        case .getSignedIn: pages.readSignedIn
        case .readClient, .readClientModule: pages.readClient
        case .exportHistory: history.exportHistory
        }
    }
}

extension Resource.Operation {
    /// What an operation is called: its `operationId` in the OpenAPI document. The gateway has a
    /// handler for each name.
    package enum Name: CaseIterable, Sendable {
        // Data.
        case readZnode, putZnode, createChild, deleteZnode, readChildren, readDocument
        case replaceDocument, mergeDocument, readACL, putACL, transact, copySubtree, readSeveral
        case readOutcome, cancelKey, readQuota, putQuota, deleteQuota, searchNames, readSizes
        case readTargets

        // Coordination.
        case listSessions, openSession, readSession, closeSession, keepSessionAlive, readLock
        case acquireLock, releaseLock, readElection, stand, resign

        // Changes.
        case readEvents, readHistory, undo, forget, rollBack, exportTree, importTree

        // Operation.
        case live, ready, readMetrics, readNode, whoAmI, readCluster, readTimeline, listMembers
        case addMember, changeMember, removeMember, handOver, replaceSecret, getCA, getStanding
        case invite, cancelInvitation, join, listAccess, enableAccess, addAccess, setRights,
            revokeAccess
        case trustIssuer, distrustIssuer, addRule, getSignIn, publishSubtree, withdrawSubtree
        case listClients, listWatchers, listSnapshots, takeSnapshot, downloadSnapshot, getRecovery
        case getRecoveryReport, exportHeldTree, raiseRecoveryFlag, readOpenAPI, explainProblem
        case runCommand, readDashboard, getSignedIn, readDashboardFile, readClient
        case readClientModule, exportHistory
    }
}

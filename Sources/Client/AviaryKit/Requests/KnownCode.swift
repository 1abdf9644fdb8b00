/// The codes of errors that the client or a command acts on. A node may send others.
package enum KnownCode: String, CaseIterable, Sendable {
    case alreadyCommitted = "already-committed"
    case badParameter = "bad-parameter"
    case badPath = "bad-path"
    case busy
    case fenceLost = "fence-lost"
    case forbidden
    case held
    case historyGone = "history-gone"
    case inUse = "in-use"
    case justRestored = "just-restored"
    case memberExists = "member-exists"
    case nameExists = "name-exists"
    case noMember = "no-member"
    case noNode = "no-node"
    case noParent = "no-parent"
    case noSnapshot = "no-snapshot"
    case noSpace = "no-space"
    case nodeBehind = "node-behind"
    case nodeExists = "node-exists"
    case notEmpty = "not-empty"
    case onlyCopy = "only-copy"
    case openACL = "open-acl"
    case otherEnsemble = "other-ensemble"
    case preconditionFailed = "precondition-failed"
    case sessionExpired = "session-expired"
    case sessionMoved = "session-moved"
    case slotLost = "slot-lost"
    case snapshotRunning = "snapshot-running"
    case tooManyKeys = "too-many-keys"
    case unauthenticated
    case wouldLoseQuorum = "would-lose-quorum"
    case wouldRetype = "would-retype"
    case zxidDiverged = "zxid-diverged"

    // No node sends these.
    case cannotRun = "cannot-run"
    case certificate
    case inexactDocument = "inexact-document"
    case lockLost = "lock-lost"
}

import Replica

/// An error code. Clients get it in the members `code` and `type` of an error answer.
///
/// There is one object for each code, so a code is quick to copy and to compare.
///
/// - Source: `openapi/aviary.yaml`, schema `ProblemCode`.
package final class ProblemCode: Equatable, Sendable {
    package let name: String
    package let status: Int
    package let title: String
    /// The default for `Problem.detail`. The text at `/v1/problems/<code>` contains it too.
    package let explanation: String
    /// Whether the same request can succeed if it is sent again later.
    package let isRetryable: Bool

    private init(
        _ name: String, _ status: Int, _ title: String, _ explanation: String,
        isRetryable: Bool = false
    ) {
        self.name = name
        self.status = status
        self.title = title
        self.explanation = explanation
        self.isRetryable = isRetryable
    }

    package static func == (one: ProblemCode, other: ProblemCode) -> Bool { one === other }

    package static let badRequest = ProblemCode(
        "bad-request", 400, "Bad request",
        "The request cannot be understood, or its parts contradict each other.")
    package static let badParameter = ProblemCode(
        "bad-parameter", 400, "Bad query parameter",
        "A query parameter is unknown here, repeated, or has a bad value.")
    package static let badZxid = ProblemCode(
        "bad-zxid", 400, "Bad zxid", "A zxid is 16 hex digits, or 0x and up to 16 hex digits.")
    package static let badPath = ProblemCode(
        "bad-path", 400, "Bad path",
        """
        The path is not valid: it has an empty segment, a segment . or .., invalid UTF-8, \
        or a character that ZooKeeper refuses.
        """)
    package static let badSession = ProblemCode(
        "bad-session", 400, "Bad session secret",
        "The value of Aviary-Session is not a session's secret.")
    package static let badACL = ProblemCode(
        "bad-acl", 400, "Bad access control list",
        """
        The list is empty or has more than 1,000 entries, or an entry has an unknown \
        scheme or a bad id. An id cannot have emoji or other characters above U+FFFF. \
        The scheme right has ids such as read:/app, and needs 0.10 on all members.
        """)
    package static let unauthenticated = ProblemCode(
        "unauthenticated", 401, "Credentials needed",
        "The request has no credentials, or credentials that are not accepted.")
    package static let forbidden = ProblemCode(
        "forbidden", 403, "Forbidden", "The client's credentials do not permit this.")
    package static let noRoute = ProblemCode(
        "no-route", 404, "No such resource",
        """
        The server has nothing at this address. Znodes are below /v1/znodes, /v1/openapi.json \
        describes all resources, and the dashboard is at /.
        """)
    package static let noNode = ProblemCode(
        "no-node", 404, "No such znode", "The znode does not exist.")
    package static let noParent = ProblemCode(
        "no-parent", 404, "No parent znode",
        "The parent does not exist; ?parents=true creates it.")
    package static let methodNotAllowed = ProblemCode(
        "method-not-allowed", 405, "Method not allowed",
        "The resource does not have this method. The header Allow lists its methods.")
    package static let requestTimeout = ProblemCode(
        "request-timeout", 408, "Request too slow", "The request did not arrive in time.",
        isRetryable: true)
    package static let abandoned = ProblemCode(
        "abandoned", 400, "Request abandoned",
        """
        The client closed its end of the connection before the answer was ready. Keep the \
        connection open until the answer arrives.
        """)
    package static let nodeExists = ProblemCode(
        "node-exists", 409, "Znode exists", "A znode with this path already exists.")
    package static let notEmpty = ProblemCode(
        "not-empty", 409, "Znode has children",
        "The znode has children; ?recursive=true removes them with it.")
    package static let ephemeralParent = ProblemCode(
        "ephemeral-parent", 409, "Parent is ephemeral", "An ephemeral znode cannot have children.")
    package static let modeMismatch = ProblemCode(
        "mode-mismatch", 409, "Znode has another mode",
        "The mode of an existing znode cannot be changed.")
    package static let owned = ProblemCode(
        "owned", 409, "Owned by another session",
        """
        The condition holds, but the ephemeral znode belongs to another session. The \
        same request without a condition takes it over.
        """)
    package static let contended = ProblemCode(
        "contended", 409, "Too much contention",
        "At every attempt, other clients changed the same znodes.", isRetryable: true)
    package static let noOutcome = ProblemCode(
        "no-outcome", 404, "Key is unused",
        """
        No write with this key is applied so far, but one may still be on its way. Send the write \
        again with the same key, or cancel the key with DELETE. \
        A key that is older than idempotency.retention is unknown too; then check the data instead.
        """)
    package static let alreadyCommitted = ProblemCode(
        "already-committed", 409, "Write is committed",
        "The write with this key is committed, so the key cannot be cancelled.")
    package static let keyCancelled = ProblemCode(
        "key-cancelled", 409, "Key is cancelled",
        "This idempotency key was cancelled. No write with this key is applied.")
    package static let keyReused = ProblemCode(
        "key-reused", 422, "Key belongs to another request",
        "Another request has used this idempotency key. Use a new key for each write.")
    package static let slotLost: ProblemCode = ProblemCode(
        "slot-lost", 409, "Slot is lost",
        """
        This is neither the last write of its key's slot nor the next one. The slot may have expired, \
        have been restored, belong to a token with another name, or be used by another process. An \
        earlier copy of the write may have been applied, so check the data.
        """)
    package static let noQuota = ProblemCode(
        "no-quota", 404, "No such quota", "This subtree has no quota of its own.")
    package static let quotaOverlap = ProblemCode(
        "quota-overlap", 409, "Quotas overlap",
        "A subtree with a quota cannot contain another subtree with a quota.")
    package static let tooStale = ProblemCode(
        "too-stale", 503, "State may be too old",
        "No leader has confirmed this node's state within maxStale. Ask another node.",
        isRetryable: true)
    package static let held = ProblemCode(
        "held", 409, "Lock is held",
        "Another client holds the lock, and this request does not queue for it.",
        isRetryable: true)
    package static let snapshotRunning = ProblemCode(
        "snapshot-running", 409, "Snapshot under way",
        "The node is already writing a snapshot.", isRetryable: true)
    package static let noSnapshot = ProblemCode(
        "no-snapshot", 404, "No such snapshot",
        """
        The node has no intact snapshot of this zxid. It may have been purged since it \
        was listed.
        """)
    package static let badSnapshot = ProblemCode(
        "bad-snapshot", 400, "Bad snapshot",
        "The body is not a complete and intact snapshot. Nothing was changed.")
    package static let notHeld = ProblemCode(
        "not-held", 409, "Node is not held",
        "The node is not waiting for the decision of an administrator.")
    package static let noReport = ProblemCode(
        "no-report", 404, "No report", "The node is not held, so there is nothing to report.")
    package static let fenceLost = ProblemCode(
        "fence-lost", 412, "Lock not held",
        "You no longer hold this lock. Nothing was written.")
    package static let failedDependency = ProblemCode(
        "failed-dependency", 424, "Another operation failed",
        "Another operation of the transaction failed, so this one was not applied.")
    package static let sessionExpired = ProblemCode(
        "session-expired", 410, "Session is over",
        "The session is unknown, expired or closed. Open a new one.")
    package static let sessionMoved = ProblemCode(
        "session-moved", 409, "Session has moved",
        """
        After this request was sent, the session was used at another node. Applying \
        the request now could overwrite what was written there.
        """, isRetryable: true)
    package static let notEnabled = ProblemCode(
        "not-enabled", 409, "Not enabled",
        "The configuration of this node or of the leader does not allow this.")
    package static let noMember = ProblemCode(
        "no-member", 404, "No such member", "The ensemble has no member with this number.")
    package static let memberExists = ProblemCode(
        "member-exists", 409, "Member exists", "The ensemble has a member with this number.")
    package static let badMembers = ProblemCode(
        "bad-members", 409, "Members are not valid",
        "The members would have no voter, use an address twice, or not fit their groups.")
    package static let staticMembers = ProblemCode(
        "static-members", 409, "Members are static",
        "The members can change only if all of them have lines server.N and reconfigEnabled=true.")
    package static let changeInProgress = ProblemCode(
        "change-in-progress", 409, "Members are changing",
        "Another change of the members came first. There is only one at a time.", isRetryable: true)
    package static let onlyCopy: ProblemCode = ProblemCode(
        "only-copy", 409, "Only copy of the history",
        "The member has history that no other running member has yet.")
    package static let wouldLoseQuorum = ProblemCode(
        "would-lose-quorum", 409, "Would lose the quorum",
        """
        Too few of the new voters follow the leader now, or an observer that would become a voter \
        is not synchronized.
        """)
    package static let cannotLead = ProblemCode(
        "cannot-lead", 409, "Cannot lead",
        "Only a voter that runs Aviary and follows the leader can take over.")
    package static let zxidDiverged = ProblemCode(
        "zxid-diverged", 410, "Zxid of a discarded history",
        "The zxid belongs to a part of the history that a recovery discarded.")
    package static let ambiguousTime = ProblemCode(
        "ambiguous-time", 409, "Time means several states",
        """
        A leader's clock was wrong, so this time can mean any state from the zxid in earliest to \
        the zxid in latest. Name a zxid instead.
        """)
    package static let historyGone = ProblemCode(
        "history-gone", 410, "History does not reach back",
        """
        The history of that moment is gone from this node and from all members that it \
        can reach. This node's history begins at the zxid in oldest.
        """)
    package static let cursorExpired = ProblemCode(
        "cursor-expired", 410, "Cursor is too old",
        """
        The history does not reach back to the cursor. Read the current state, then \
        continue with the cursor in current.
        """)
    package static let cursorDiverged = ProblemCode(
        "cursor-diverged", 410, "Cursor of another history",
        "The cursor belongs to another ensemble, or to a discarded part of the history.")
    package static let preconditionFailed = ProblemCode(
        "precondition-failed", 412, "Condition not met",
        "A condition of the request does not hold. etag and stat, if given, are current.")
    package static let tooLarge = ProblemCode(
        "too-large", 413, "Too large",
        "The body is too large, or the znode's value, path and ACL together are.")
    package static let transactionTooLarge = ProblemCode(
        "transaction-too-large", 413, "Transaction too large",
        "By default, a transaction has at most 2,097,150 bytes. Nothing was changed.")
    package static let uriTooLong = ProblemCode(
        "uri-too-long", 414, "Request target too long", "A request target has at most 16 KiB.")
    package static let unsupportedEncoding = ProblemCode(
        "unsupported-encoding", 415, "Encoding not supported",
        "Bodies are stored as they are. Send them without Content-Encoding, and not as a form.")
    package static let expectationFailed = ProblemCode(
        "expectation-failed", 417, "Expectation not supported",
        "The only supported expectation is 100-continue.")
    package static let misdirected = ProblemCode(
        "misdirected", 421, "Not a name of this server",
        """
        The server accepts only its own names and addresses, those of the members, and those in \
        http.hosts, so that no web page can reach it under another name. A proxy must pass on \
        such a name in the header Host.
        """)
    package static let otherEnsemble: ProblemCode = ProblemCode(
        "other-ensemble", 421, "Node of another ensemble",
        "This node belongs to another ensemble than the client's other nodes.", isRetryable: true)
    package static let preconditionRequired = ProblemCode(
        "precondition-required", 428, "Condition required",
        "This request needs the header If-Match.")
    package static let busy = ProblemCode(
        "busy", 429, "Server is busy",
        "The server has reached a limit of connections or requests.", isRetryable: true)
    package static let throttled = ProblemCode(
        "throttled", 429, "Throttled",
        "The client or the leader has too many requests at the moment.",
        isRetryable: true)
    package static let tooManyKeys = ProblemCode(
        "too-many-keys", 429, "Too many idempotency keys",
        """
        The idempotency keys of recent writes have used their share of this node's memory. Room returns \
        as they expire. Write less often, put several changes into one transaction, or give the nodes \
        more memory. If idempotency.retention is above 60s, you can also lower it to 60s.
        """, isRetryable: true)
    package static let headersTooLarge = ProblemCode(
        "headers-too-large", 431, "Header fields too large",
        """
        A request has at most 100 header fields. Together with the target, they must fit into \
        http.head.max (16 KiB by default). Cookies count twice.
        """)
    package static let internalError = ProblemCode(
        "internal", 500, "Internal error", "This is an error of the server. See its log.")
    package static let needsAviaryLeader = ProblemCode(
        "needs-aviary-leader", 501, "Needs an Aviary leader",
        "This is not safe while a ZooKeeper server is the leader.")
    package static let noQuorum = ProblemCode(
        "no-quorum", 503, "No quorum", "Too few members are connected to serve this.",
        isRetryable: true)
    package static let electing = ProblemCode(
        "electing", 503, "Electing",
        "This node has no leader: the ensemble is electing one, or too few members run.",
        isRetryable: true)
    package static let justRestored = ProblemCode(
        "just-restored", 503, "Just restored",
        "The ensemble was just restored. It opens no session until those of the old ensemble have timed out.",
        isRetryable: true)
    package static let nodeBehind = ProblemCode(
        "node-behind", 503, "Node is behind",
        "This node did not reach the requested zxid in time, or is too far behind to be ready.",
        isRetryable: true)
    package static let overloaded = ProblemCode(
        "overloaded", 503, "Node is overloaded",
        "The memory for request bodies and answers is used up.",
        isRetryable: true)
    package static let stopping = ProblemCode(
        "stopping", 503, "Node is stopping", "This node is stopping. Use another one.",
        isRetryable: true)
    package static let outcomeUnknown = ProblemCode(
        "outcome-unknown", 504, "Outcome unknown",
        """
        The write was sent to the leader, but no outcome is known yet. It may still be \
        applied, or not.
        """)
    package static let httpVersion = ProblemCode(
        "http-version", 505, "HTTP version not supported",
        "The server supports HTTP/1.1 and HTTP/1.0.")
    package static let quota = ProblemCode(
        "quota", 507, "Quota exceeded", "The write would exceed the quota of its subtree.")
    package static let noSpace = ProblemCode(
        "no-space", 507, "No room for more data",
        """
        A member's disk or tree is full; `aviary status` says which. Until there is room, only reads \
        and deletes are served.
        """, isRetryable: true)
    package static let documentTooLarge = ProblemCode(
        "document-too-large", 413, "Document too large",
        """
        A document has at most 20,000 znodes, 30 levels, and 16 MiB of names and values. Use a part \
        of it, or /v1/tree.
        """)
    package static let cannotUndo = ProblemCode(
        "cannot-undo", 409, "Cannot be undone",
        """
        A znode of the transaction has changed, has new children or has lost its parent; or the \
        transaction is about ephemerals, sessions or members.
        """)
    package static let forgotten = ProblemCode(
        "forgotten", 410, "Value is forgotten",
        """
        This needs an earlier value that an administrator has withdrawn. Later moments, and subtrees \
        without that value, can still be read and rolled back to.
        """)
    package static let badIssuer = ProblemCode(
        "bad-issuer", 409, "Issuer cannot be used",
        "The node cannot fetch the issuer's discovery document or keys, or they do not fit.")
    package static let needsUpgrade = ProblemCode(
        "needs-upgrade", 409, "A member is too old",
        "A member runs ZooKeeper, or has not been seen yet.")
    package static let hasOwnValue = ProblemCode(
        "has-own-value", 409, "Folder has a value",
        """
        A folder cannot have both a value of its own and a note about the types and names of its keys. \
        Put the folder's value into a child.
        """)
    package static let wouldRetype: ProblemCode = ProblemCode(
        "would-retype", 409, "Key has another type",
        "The write would change the type of a key in a document. If you mean that, add retype.")
    package static let inUse: ProblemCode = ProblemCode(
        "in-use", 409, "Znodes are in use",
        """
        The write would take back a change by hand, or the state of a program. Bring that into the \
        source, or leave those paths out. To write anyway, send If-Match with the tag of a dry run.
        """)
    package static let openACL: ProblemCode = ProblemCode(
        "open-acl", 409, "Write would open a secret",
        """
        The write would show a protected value to more clients, or put an open znode into a protected \
        folder. The detail names the way to do that on purpose.
        """)
    package static let mixedQueue: ProblemCode = ProblemCode(
        "mixed-queue", 409, "Entries of another kind",
        "The queue has entries with other names, whose clients would not wait for this one.")
    package static let accessNotReplicated = ProblemCode(
        "access-not-replicated", 409, "Access is not replicated",
        "Each node of this ensemble has its own tokens file. `aviary access enable` lets the ensemble keep the tokens."
    )
    package static let nameExists = ProblemCode(
        "name-exists", 409, "Name exists", "A client with this name exists.")
    package static let noName = ProblemCode(
        "no-name", 404, "No such name", "No client or invitation has this name.")
    package static let nameInFile = ProblemCode(
        "name-in-file", 409, "Name is in a file",
        "The name comes from a node's own file, which the ensemble cannot change.")
    package static let tokensDiffer = ProblemCode(
        "tokens-differ", 409, "Tokens files differ",
        "The members' files http.tokens differ, or one of them is wrong.")
    package static let notManaged = ProblemCode(
        "not-managed", 409, "Ensemble is not managed",
        """
        This ensemble was not set up with `aviary init`, so it has no CA of its own and no invitations. On a single \
        node, `aviary init` keeps the data. Other ensembles grow with `aviary join URL`.
        """)
    package static let badInvitation = ProblemCode(
        "bad-invitation", 403, "Invitation refused",
        "The invitation is unknown, has been used, or has expired.")
}

extension ProblemCode: CaseIterable {
    package static let allCases: [ProblemCode] = [
        badRequest, badParameter, badZxid, badPath, badSession, badACL, unauthenticated, forbidden,
        noRoute, noNode, noParent, methodNotAllowed, requestTimeout, abandoned, nodeExists,
        notEmpty, ephemeralParent, modeMismatch, owned, contended, noOutcome, alreadyCommitted,
        keyCancelled, keyReused, slotLost, noQuota, quotaOverlap, tooStale, held, snapshotRunning,
        noSnapshot,
        badSnapshot, notHeld, noReport,
        fenceLost, failedDependency, sessionExpired, sessionMoved,
        notEnabled, noMember, memberExists, badMembers, staticMembers, changeInProgress,
        onlyCopy, wouldLoseQuorum, cannotLead,
        zxidDiverged, ambiguousTime, historyGone, cursorExpired, cursorDiverged, preconditionFailed,
        tooLarge,
        transactionTooLarge, uriTooLong, unsupportedEncoding, expectationFailed, misdirected,
        otherEnsemble,
        preconditionRequired, busy, throttled, tooManyKeys, headersTooLarge, internalError,
        needsAviaryLeader, noQuorum, electing, justRestored, nodeBehind, overloaded, stopping,
        outcomeUnknown,
        httpVersion, quota, noSpace, documentTooLarge, cannotUndo, forgotten, badIssuer,
        needsUpgrade,
        accessNotReplicated, nameExists, noName, nameInFile, tokensDiffer, notManaged,
        badInvitation, hasOwnValue, wouldRetype, inUse, openACL, mixedQueue,
    ]

    package static func named(_ name: String) -> ProblemCode? {
        allCases.first { $0.name == name }
    }

    /// The text at `/v1/problems/<code>`.
    package var page: String {
        let retry =
            isRetryable
            ? "The same request may succeed later." : "Repeating the same request will not help."
        return "\(name) (status \(status)): \(title)\n\n\(explanation)\n\(retry)\n"
    }
}

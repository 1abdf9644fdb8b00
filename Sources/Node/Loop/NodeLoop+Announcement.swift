import Jute
import NIOCore
import Replica
import Zab
import ZnodeTree

extension NodeLoop {
    private var ownPath: ZnodePath { SystemPath.node(settings.id) }

    /// Publishes the address of this node in an ephemeral znode. The znode belongs to the node's
    /// own session, so it is deleted when the node is gone.
    func announce(_ session: SessionID) {
        guard let replica else { return }
        let previous = served.read { $0.stat(of: ownPath)?.ephemeralOwner }
        if previous == session { return }
        // The system znodes are missing if all leaders so far were ZooKeeper servers.
        var steps = replica.missingSystemZnodes().map { TransactionStep($0) }
        if previous != nil { steps.append(TransactionStep(.delete(path: ownPath, version: -1))) }
        steps.append(
            TransactionStep(
                .create(
                    CreateOperation(
                        path: ownPath, data: settings.announcement, acl: SystemZnodes.acl,
                        mode: .ephemeral(sequential: false)))))
        submitOwn(.transaction(steps)) { [bound] outcome in
            bound.value.announced(session, replacing: previous, outcome)
        }
    }

    private func announced(
        _ session: SessionID, replacing previous: SessionID?, _ outcome: WriteOutcome
    ) {
        guard case .committed = outcome else {
            // Another client has changed the same znodes, or there is no leader. Try again later.
            eventLoop.scheduleTask(in: .seconds(1)) { [shared] in
                shared.post { loop, replica in
                    if replica.gatewaySession == session { loop.announce(session) }
                }
            }
            return
        }
        // An Aviary leader does this itself.
        for path in SystemZnodes.open(in: served) {
            submitOwn(.setACL(path, SystemZnodes.acl, .none))
        }
        // The old znode belonged to the session that the node had before its last start. This
        // session is not needed any more.
        if let previous, previous != .none { submitOwn(.closeSession(previous)) }
    }

    /// Submits a write of the node itself. ACLs do not apply to it.
    private func submitOwn(_ write: Write, complete: @escaping WriteCompletion = { _ in }) {
        replica?.submit(
            write, Caller(identities: [Identity(scheme: "super", id: "")]), deadline: now + 10_000,
            now: now, complete: complete)
    }
}

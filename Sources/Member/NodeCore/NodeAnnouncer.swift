import Basics
import Jute
import Replica
import Zab
import ZnodeTree

/// What a node publishes about itself in `/aviary/nodes`.
struct NodeAnnouncer {
    let ownPath: ZnodePath
    let record: ZnodePath
    let data: [UInt8]
    /// See `DiskMark`.
    let mark: Zxid
    let link: WeakLink<Replica>?
    private var replica: Replica? { link?.target }
    let core: WeakLink<Core>
    private var host: (any NodeHost)? { core.target?.host }
    let threads: any NodeThreads

    /// Publishes the address of this node in an ephemeral znode. The znode belongs to the node's
    /// own session, so it is deleted when the node is gone. A persistent copy is for `MemberKinds`.
    func announce(_ session: SessionID) {
        guard let replica else { return }
        let previous = replica.served.read { $0.stat(of: ownPath)?.ephemeralOwner }
        let isRecorded = replica.served.read { $0.find(record) != nil }
        if previous == session, isRecorded { return }
        // The system znodes are missing if all leaders so far were ZooKeeper servers.
        var steps = replica.missingSystemZnodes().map { TransactionStep($0) }
        if previous != nil { steps.append(TransactionStep(.delete(path: ownPath, version: -1))) }
        steps.append(
            TransactionStep(
                .create(
                    CreateOperation(
                        path: ownPath, data: data, acl: SystemZnodes.acl,
                        mode: .ephemeral(sequential: false)))))
        let marked = DiskMark.record(mark, announcement: data)
        steps.append(
            TransactionStep(
                isRecorded
                    ? .setData(path: record, data: marked, version: -1)
                    : .create(CreateOperation(path: record, data: marked, acl: SystemZnodes.acl))))
        submitAsNode(.transaction(steps)) { outcome in
            handleOutcome(session, replacing: previous, outcome)
        }
    }

    /// Writes only the record. If it is missing, the next announcement makes it.
    func renewMark() {
        let marked = DiskMark.record(mark, announcement: data)
        let step = TransactionStep(.setData(path: record, data: marked, version: -1))
        submitAsNode(.transaction([step])) { outcome in
            switch outcome {
            case .committed, .refused: break
            default: core.target?.diskMarkSchedule.retry(now: threads.now)
            }
        }
    }

    private func handleOutcome(
        _ session: SessionID, replacing previous: SessionID?, _ outcome: WriteOutcome
    ) {
        guard case .committed = outcome else {
            // Another client has changed the same znodes, or there is no leader. Try again later.
            host?.schedule(after: 1_000) {
                threads.post { [session] core in
                    if core.replica?.gatewaySession == session { core.announceNode(session) }
                }
            }
            return
        }
        guard let replica else { return }
        // An Aviary leader does this itself.
        for path in SystemZnodes.unprotectedPaths(in: replica.served) {
            submitAsNode(.setACL(path, SystemZnodes.acl, .none))
        }
        // The old znode belonged to the session that the node had before its last start. This
        // session is not needed any more.
        if let previous, previous != .none, previous != session {
            submitAsNode(.closeSession(previous))
        }
    }

    /// Submits a write of the node itself. ACLs do not apply to it.
    private func submitAsNode(_ write: Write, complete: @escaping WriteCompletion = { _ in }) {
        replica?.submit(
            write, Caller(identities: [Identity(scheme: "super", id: "")]),
            deadline: threads.now + 10_000,
            now: threads.now, complete: complete)
    }
}

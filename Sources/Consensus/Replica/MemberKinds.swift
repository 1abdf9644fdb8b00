package import Jute
import Zab
package import ZnodeTree

/// What this node knows of the programs that the other members run.
///
/// A running member has an ephemeral *announcement* in the tree. Its persistent *record* keeps this
/// knowledge while it is down, until some node finds the record out of date.
///
/// - Source: docs/internals/client-protocol.md, "Elections".
struct MemberKinds {
    private enum Sign {
        case aviary
        /// The member was replaced, or its message looked like ZooKeeper's. So does that of an Aviary
        /// observer without data. Only a later announcement ends the doubt.
        case doubtful(appliedThen: Zxid)
    }

    /// What the last election message of each member has shown.
    private var signs: [PeerID: Sign] = [:]
    /// The members at the last `updateMembers`, if they can change.
    private var servers: [Server] = []
    private var nextReview: Milliseconds = 0

    mutating func recordKind(_ message: Notification, from sender: PeerID, applied: Zxid) {
        guard Server.ids.contains(sender) else { return }
        let isAviarys =
            message.ensemble != nil || message.candidateStatus != nil || message.emptiness != nil
        recordKind(sender, asAviary: isAviarys, applied: applied)
    }

    mutating func recordKind(_ sender: PeerID, asAviary: Bool, applied: Zxid) {
        signs[sender] = asAviary ? .aviary : .doubtful(appliedThen: applied)
    }

    /// Doubts each member that was removed, or has another address now.
    mutating func updateMembers(_ present: [Server], applied: Zxid) {
        for old in exchange(&servers, with: present)
        where !present.contains(where: {
            ($0.id, $0.host, $0.quorumPort) == (old.id, old.host, old.quorumPort)
        }) {
            signs[old.id] = .doubtful(appliedThen: applied)
        }
    }

    /// False if the member runs ZooKeeper, or if this is unknown.
    func isAviary(_ member: PeerID, in tree: DataTree) -> Bool {
        let announcedAt = tree.stat(of: SystemPath.node(member))?.czxid ?? .zero
        return switch signs[member] {
        case .aviary: true
        case .doubtful(let applied): announcedAt > applied
        case nil: announcedAt > .zero || tree.hasRecord(ofMember: member)
        }
    }

    /// Ends the doubt about each member that has announced itself since. Its record counts again.
    mutating func confirmAnnouncedMembers(in tree: DataTree) {
        for case (let member, .doubtful) in signs where isAviary(member, in: tree) {
            signs[member] = nil
        }
    }

    /// The records of other servers that must be deleted; nil if no review is due.
    mutating func staleRecordDeletions(
        _ others: [PeerID], own: PeerID, in tree: DataTree, now: Milliseconds
    )
        -> [ZnodePath]?
    {
        guard now >= nextReview, let folder = tree.find(SystemPath.members) else { return nil }
        nextReview = now + 1_000
        confirmAnnouncedMembers(in: tree)
        return tree.namedChildren(of: folder).compactMap { name, _ in
            guard let id = PeerID(String(decoding: name, as: UTF8.self)), id != own else {
                return nil
            }
            // A node that joins announces itself before it is a member.
            let isPresent = others.contains(id) || tree.find(SystemPath.node(id)) != nil
            return isPresent && isAviary(id, in: tree) && tree.hasRecord(ofMember: id)
                ? nil : SystemPath.member(id)
        }
    }
}

extension DataTree {
    /// Whether a member has a record that is as new as its announcement. It writes both in the same
    /// transaction.
    package func hasRecord(ofMember id: PeerID) -> Bool {
        guard let record = stat(of: SystemPath.member(id)) else { return false }
        return stat(of: SystemPath.node(id))?.czxid ?? .zero <= record.mzxid
    }
}

extension Replica {
    /// Deletes the records that are out of date. A member whose record was deleted by mistake writes it
    /// again.
    func deleteStaleMemberRecords(_ now: Milliseconds) {
        let (tree, own) = (served.view(), peer.state.id)
        let (servers, others) = (peer.state.memberships?.committed.servers ?? [], otherMembers)
        kinds.updateMembers(servers, applied: tree.lastApplied)
        guard canRelay, let session = gateway.live,
            let outdated = kinds.staleRecordDeletions(others, own: own, in: tree, now: now)
        else { return }
        if !tree.hasRecord(ofMember: own),
            tree.stat(of: SystemPath.node(own))?.ephemeralOwner == session
        {
            environment.announceNode(session)
        }
        for path in outdated {
            // After a failure, the next review tries again.
            submit(
                .delete(path, .version(tree.stat(of: path)?.version ?? 0), recursive: false),
                Caller(identities: [Identity(scheme: "super", id: "")]), deadline: now + 1_000,
                now: now
            ) { _ in }
        }
    }
}

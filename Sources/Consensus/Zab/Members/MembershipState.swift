package import Jute

/// What a server knows about the members, if they can change (`reconfigEnabled`).
///
/// From the moment that a server logs a change until it knows that the change is committed, a
/// quorum must be a quorum of the old members and of the new members. This is joint consensus.
/// Unlike in Raft, a change is a single transaction, and its commit ends the joint phase.
///
/// - Source: docs/internals/zab.md, "Changes of the members".
package struct MembershipState: Equatable, Sendable {
    /// This server's own line in its configuration, which says where it listens.
    package var own: Server?
    /// If `own` is not what this server has saved: the version that was committed at its start.
    /// This server may have missed the change of its address, so only a later version can show that
    /// `own` is wrong.
    package var ownChangedAt: Zxid?
    /// The newest membership that is known to be committed. It may be newer than this server's log.
    package private(set) var committed: Membership
    /// The change in this server's log that is not known to be committed.
    package private(set) var logged: Membership?
    /// A membership that has come with NEWLEADER, and is neither committed nor logged here. A
    /// ZooKeeper leader can commit a membership without a transaction.
    package private(set) var announced: Membership?
    /// Uncommitted changes that other servers have told in an election. Their voters take part in
    /// this server's election, because those servers need them. They do not change this server's
    /// quorum.
    private var rumored: [Membership] = []

    /// Each former leader can have left one uncommitted change.
    private static let maxRumors = 8

    @export(interface)
    package init(committed: Membership, announced: Membership? = nil) {
        self.committed = committed
        announce(announced)
    }

    /// The changes that may become committed, the oldest first.
    var pending: [Membership] {
        [logged, announced].compactMap(\.self).sorted { $0.version < $1.version }
    }

    /// The membership that is committed when all pending changes are.
    var newest: Membership { pending.last ?? committed }

    /// Whether a transaction has changed the members, or is about to.
    package var hasChanged: Bool { !([committed] + pending).allSatisfy(\.version.beginsEpoch) }

    /// The committed members, and those of each pending change.
    package var presentServers: [Server] { ([committed] + pending).flatMap(\.servers) }

    /// All servers that this server may have to talk to. A committed address is preferred.
    package var servers: [Server] {
        var servers: [PeerID: Server] = [:]
        for membership in rumored + pending + [committed] {
            for server in membership.servers { servers[server.id] = server }
        }
        return servers.values.sorted { $0.id < $1.id }
    }

    package var ensemble: EnsembleMembers {
        let isSettled = pending.isEmpty && rumored.isEmpty
        let joint = QuorumVerifier.joint(
            ([committed] + pending).map(\.quorum), guests: Set(rumored.flatMap(\.voters)))
        return EnsembleMembers(
            quorum: isSettled ? committed.quorum : joint, configText: committed.text)
    }

    /// The member that has the number of this server and other addresses; nil if there is none. A
    /// removed machine may come back after another one has got its number. It must not count as
    /// that member, because it lacks what that member has acknowledged.
    @export(interface)
    package func memberDisplacing(_ server: Server) -> Server? {
        let listed = ([committed] + pending).compactMap { $0[server.id] }
        return hasChanged && !listed.contains(where: server.hasAddresses) ? listed.first : nil
    }

    /// The member that has displaced this server; nil if there is none.
    package var replacement: Server? {
        committed.version == ownChangedAt ? nil : own.flatMap(memberDisplacing)
    }

    /// Records that a membership is committed. An older one is ignored.
    @export(interface)
    package mutating func commit(_ membership: Membership) {
        guard membership.version > committed.version else { return }
        committed = membership
        logged = logged.flatMap { $0.version > membership.version ? $0 : nil }
        announce(announced)
        rumored.removeAll { $0.version <= membership.version }
    }

    /// Records a change that was appended to the log.
    mutating func recordLogged(_ membership: Membership) {
        guard membership.version > committed.version else { return }
        // A leader proposes a change only after the previous one is committed.
        if let logged { commit(logged) }
        logged = membership
    }

    /// Records that all transactions up to `zxid` are committed.
    mutating func commit(through zxid: Zxid) {
        if let logged, logged.version <= zxid { commit(logged) }
    }

    /// Records that the log has lost everything after `zxid`.
    mutating func truncate(after zxid: Zxid) {
        if let version = logged?.version, version > zxid { logged = nil }
    }

    mutating func announce(_ membership: Membership?) {
        announced = membership.flatMap {
            $0.version > committed.version && $0.version != logged?.version ? $0 : nil
        }
    }

    mutating func recordUnconfirmedChange(of membership: Membership) {
        guard membership.version > committed.version,
            !(pending + rumored).contains(where: { $0.version == membership.version })
        else { return }
        rumored = rumored.suffix(Self.maxRumors - 1) + [membership]
    }

    mutating func forgetUnconfirmedChanges() { rumored = [] }
}

extension Membership {
    /// The members that a transaction sets; nil for all other transactions. Also nil if the text
    /// cannot be read.
    init?(setBy proposal: Proposal) {
        guard proposal.isReconfig, let record = try? TxnRecord(payload: proposal.payload),
            case .reconfig(_, let text, _) = record.txn
        else { return nil }
        self.init(ifValid: text)
        version = proposal.zxid
    }

    /// Reads the text of another server; nil if there is none, or if it is not valid. A node that
    /// stands alone sends an empty text.
    @export(interface)
    package init?(ifValid text: [UInt8]?) {
        guard let text, let membership = try? Membership(parsing: text) else { return nil }
        self = membership
    }
}

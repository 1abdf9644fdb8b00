import Jute
package import Zab
package import ZnodeTree

// On the leader: requests that change the members or the leader.
extension Peer {
    /// Checks what only the protocol knows about a request. The preparer checks the rest.
    ///
    /// - Returns: The operation to prepare. A reconfig then has the whole text of the new members.
    func validatedOperation(
        _ operation: Operation, of identities: [Identity], in served: ServedTree, zxid: Zxid,
        _ now: Milliseconds
    ) throws(ErrorCode) -> Operation {
        switch operation {
        case .reconfig(let request):
            guard let known = state.memberships else { throw .reconfigDisabled }
            // ZooKeeper reports this before a wrong version.
            guard known.logged == nil else { throw .reconfigInProgress }
            guard request.expected ?? known.committed.version == known.committed.version else {
                throw .badVersion
            }
            let acl = served.read { $0.acl(of: SystemPath.config) } ?? []
            var membership = try known.committed.changed(
                by: request, mayWrite: AccessPolicy.allows(.write, to: identities, by: acl))
            try checkChange(to: membership, now: now)
            membership.version = zxid
            return .reconfig(ReconfigOperation(members: membership.text))
        case .handOver(let successor) where !canHandOver(to: successor, now: now):
            throw .newConfigNoQuorum
        default:
            return operation
        }
    }

}

extension Operation {
    var concernsMembers: Bool {
        switch self {
        case .reconfig, .handOver: true
        default: false
        }
    }
}

extension Membership {
    /// The members in `/zookeeper/config`; nil if it has none.
    package init?(in tree: DataTree) {
        // With another version, a client has overwritten the data. That changes no members.
        guard tree.stat(of: SystemPath.config)?.version == -1 else { return nil }
        self.init(ifValid: tree.find(SystemPath.config).flatMap { tree.data(of: $0) })
    }

    /// The members that a request asks for.
    fileprivate func changed(by request: ReconfigOperation, mayWrite: Bool) throws(ErrorCode)
        -> Membership
    {
        // The leader would need so long for a larger text that its followers would give it up.
        let texts = [request.joining, request.leaving, request.members]
        guard texts.allSatisfy({ $0?.count ?? 0 <= 64 << 10 }) else {
            throw mayWrite ? .badArguments : .noAuth
        }
        let words = (request.leaving ?? []).filter { $0 > 0x20 }.split(separator: UInt8(ascii: ","))
        let leaving = words.compactMap { PeerID(String(decoding: $0, as: UTF8.self)) }
        guard leaving.count == words.count else { throw .marshallingError }
        do throws(MembershipError) {
            if let members = request.members { return try Membership(parsing: members) }
            var joining = MembershipLines()
            try joining.read(request.joining ?? [])
            return try changed(joining: Array(joining.servers.values), leaving: leaving)
        } catch {
            // ZooKeeper checks the syntax first, and then the permission.
            throw error.isValidInZooKeeper && !mayWrite ? .noAuth : .badArguments
        }
    }
}

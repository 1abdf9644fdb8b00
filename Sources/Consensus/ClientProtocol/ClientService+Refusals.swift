import Jute
import Replica
import Zab
import ZnodeTree

// Writes that the leader must not get.
extension ClientService {
    /// The reply to such a write; nil for other writes.
    func refusal(
        of operation: Operation, requestBytes: Int, as identities: [Identity],
        with rights: ClientRights?
    ) -> LocalRequest? {
        if mode == .readOnly { return .refused(.notReadOnly) }
        if replica.refusesGrowth, operation.grows { return .refused(.noSpace) }
        let limit = PacketInput.maxPacketBytes + replica.extraBytes
        if requestBytes > limit { return .refused(.marshallingError) }
        // Each byte that is not UTF-8 has become three bytes. The leader would refuse such a packet,
        // and close the connection to this node.
        if operation.acls.reduce(0, { $0 + $1.sizeBytes }) > PacketInput.maxPacketBytes {
            return .refused(.marshallingError)
        }
        // An Aviary leader checks the ACLs. A ZooKeeper leader would log a transaction of any size,
        // and could not read it again.
        let checksACLs = !replica.status.isLedByAviary
        var txnBytes = requestBytes
        func check(_ part: Operation) throws(ErrorCode) {
            guard rights?.allows(part) != false else { throw .noAuth }
            try Self.checkPathAndData(of: part)
            guard checksACLs, let acl = part.acl else { return }
            txnBytes += try AccessPolicy.resolve(acl, for: identities).sizeBytes - acl.sizeBytes
        }
        guard case .multi(let parts) = operation else {
            do { try check(operation) } catch { return .refused(error) }
            return nil
        }
        for (index, part) in parts.enumerated() {
            do { try check(part) } catch {
                return .refusedMulti(error, index: index, count: parts.count)
            }
            if txnBytes > limit { return .refused(.marshallingError) }
        }
        return nil
    }

    private static func checkPathAndData(of operation: Operation) throws(ErrorCode) {
        // Not even the super user may change Aviary's own znodes.
        if operation.path?.isAtOrBelow(SystemPath.aviary) == true { throw .noAuth }
        switch operation {
        case .create(let create) where Quotas.crashesZooKeeper(create.path, create.data):
            throw .badArguments
        case .setData(let path, let data, _) where Quotas.crashesZooKeeper(path, data):
            throw .badArguments
        default: break
        }
    }
}

extension Operation {
    /// An estimate of how much the transaction grows when the leader replaces each entry `auth` by
    /// the client's identities.
    func authACLExpansionBytes(for identities: [Identity]) -> Int {
        let entries = acls.joined().count { $0.identity.scheme == "auth" }
        return entries == 0 ? 0 : min(entries * identities.sizeBytes, juteMaximumLength)
    }

    /// The ACLs of this operation, or of its parts.
    var acls: [[ACL]] {
        if case .multi(let parts) = self { parts.compactMap(\.acl) } else { acl.map { [$0] } ?? [] }
    }

    fileprivate var acl: [ACL]? {
        switch self {
        case .create(let create): create.acl
        case .setACL(_, let acl, _): acl
        default: nil
        }
    }
}

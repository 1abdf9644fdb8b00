package import Jute
import ZnodeTree

/// What Aviary keeps in `/aviary`.
package enum SystemZnodes {
    /// The ACL of `/aviary` and of the members' addresses. Clients may only read. With more
    /// permissions, they could replace the secret, or get the tokens of the dashboard's users.
    package static let acl = [ACL(.read, .anyone)]

    /// The znodes that must get `acl`, because an earlier version has created them for all.
    package static func unprotectedPaths(in served: ServedTree) -> [ZnodePath] {
        served.read { tree in
            [SystemPath.aviary, SystemPath.nodes].filter { tree.acl(of: $0) == ACL.open }
        }
    }

    /// The znodes that Aviary itself needs. The first Aviary node in an ensemble creates them.
    ///
    /// - Returns: The operations that create the znodes that do not exist yet.
    static func createOperations(
        in served: ServedTree, using random: inout some RandomNumberGenerator
    )
        -> [Operation]
    {
        // No client may read the secret, because session tokens are signed with it.
        let secret = (0..<ServedTree.secretBytes).map { _ in
            UInt8.random(in: .min ... .max, using: &random)
        }
        var lineage = Lineage(ensemble: .random(in: .min ... .max, using: &random))
        lineage.isInTags = true
        let znodes: [(path: ZnodePath, data: [UInt8], acl: [ACL])] = [
            (SystemPath.aviary, [], Self.acl), (SystemPath.nodes, [], Self.acl),
            (SystemPath.secret, secret, [ACL([], .anyone)]),
            (SystemPath.lineage, lineage.data, [ACL(.read, .anyone)]),
            (SystemPath.outcomes, [], IdempotencyKey.acl), (SystemPath.members, [], Self.acl),
        ]
        return served.read { tree in
            znodes.filter { tree.find($0.path) == nil }.map { path, data, acl in
                .create(CreateOperation(path: path, data: data, acl: acl))
            }
        }
    }
}

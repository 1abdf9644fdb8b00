/// The znodes that belong to Aviary and to ZooKeeper, and not to their clients.
package enum SystemPath {
    /// The parent of the znodes that Aviary itself needs.
    package static let aviary: ZnodePath = "/aviary"
    /// Each member publishes its HTTP address in an ephemeral child of this znode.
    package static let nodes: ZnodePath = "/aviary/nodes"
    /// Each member keeps a persistent copy of that announcement here.
    package static let members: ZnodePath = "/aviary/members"
    /// The key that signs session tokens. No HTTP client can read this znode, whatever its ACL
    /// allows.
    package static let secret: ZnodePath = "/aviary/secret"
    /// The credentials of clients, and the keys of members. No client can read it either.
    package static let access: ZnodePath = "/aviary/access"
    /// The names of the ensemble and of its history.
    package static let lineage: ZnodePath = "/aviary/lineage"
    /// The parent of the records of idempotency keys.
    package static let outcomes: ZnodePath = "/aviary/outcomes"
    /// The parent of the marks of `aviary forget`.
    package static let forgotten: ZnodePath = "/aviary/forgotten"
    /// The paths of guards begin with this path. No znode may exist there.
    package static let guards: ZnodePath = "/aviary/guard"

    package static let zookeeper: ZnodePath = "/zookeeper"
    /// Clients write below this znode to set quotas.
    package static let quota: ZnodePath = "/zookeeper/quota"
    /// The members of the ensemble, as ZooKeeper prints them.
    package static let config: ZnodePath = "/zookeeper/config"

    /// The roots of the subtrees that belong to Aviary and to ZooKeeper.
    package static let roots = [aviary, zookeeper]
    /// The znodes that every tree has. They cannot be deleted.
    package static let builtIn = [.root, zookeeper, quota, config]

    /// The znode in which a member publishes its HTTP address.
    package static func node(_ id: PeerID) -> ZnodePath { nodes.appending("\(id)".utf8) }

    /// The znode that says what a member runs, also while the member is down.
    package static func member(_ id: PeerID) -> ZnodePath { members.appending("\(id)".utf8) }

    /// Whether no client may read this znode, not even an administrator.
    package static func isPrivate(_ path: ZnodePath) -> Bool { path == secret || path == access }

    /// Whether to leave out `path` when the znodes below `above` are listed. True if `path` belongs
    /// to the system and `above` does not.
    package static func isHidden(_ path: ZnodePath, from above: ZnodePath) -> Bool {
        roots.contains { path.isAtOrBelow($0) && !above.isAtOrBelow($0) }
    }
}

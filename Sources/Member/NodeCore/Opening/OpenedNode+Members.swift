import Jute
import Logging
import Replica
package import Storage
package import Zab
import ZnodeTree

extension OpenedNode {
    /// Reads `aviary.members`. Nil if the members have never changed.
    static func savedMembers(
        _ settings: NodeSettings, on disk: any Disk, logger: Logger
    ) throws(StorageError) -> MembershipState? {
        let saved: SavedMembers?
        do throws(StorageError) {
            saved = try SavedMembers(in: settings.directory.dataDirectory, on: disk)
        } catch {
            guard case .damagedFile(let path, _) = error, settings.allowsChanges else {
                throw error
            }
            // The snapshot and the log have every change that this node has acknowledged.
            logger.error("\(path) is damaged: the members are taken from the log")
            return nil
        }
        guard let saved, let committed = Membership(ifValid: saved.committed) else { return nil }
        var memberships = MembershipState(
            committed: committed, announced: Membership(ifValid: saved.announced))
        // The node has got lines since it saved this file, see `MarkerFiles.save`.
        if settings.own == nil, !memberships.hasChanged { return nil }
        // A line that cannot be read counts as none.
        memberships.own = try? Server(id: settings.id, parsing: saved.own)
        return memberships
    }

    /// The members at the start: the newest of those in the configuration, in `aviary.members` and
    /// in the tree. Nil if the members are static.
    static func memberships(
        _ settings: NodeSettings, saved: MembershipState?, tree: DataTree
    ) -> MembershipState? {
        guard settings.allowsChanges || saved != nil else { return nil }
        // A node without lines has read its settings from `aviary.members` when its process began.
        // The file may have changed since then.
        var configured = settings.membership
        if settings.own != nil, let saved { configured = saved.committed }
        // The members from before a restore may be gone, so the lines replace them. A node without
        // lines must learn the new members from others.
        if settings.own == nil, let restoredAt = Lineage(in: tree)?.discarded.last?.base {
            configured.version = max(configured.version, restoredAt)
        }
        var memberships = MembershipState(committed: configured, announced: saved?.announced)
        // The tree may be the state of a ZooKeeper leader that has never had a quorum.
        let inTree = Membership(in: tree).flatMap {
            $0.version == saved?.announced?.version ? nil : $0
        }
        for known in [saved?.committed, inTree].compactMap(\.self) {
            memberships.commit(known)
        }
        let own = settings.own ?? settings.membership[settings.id]
        memberships.own = own
        if saved?.own.flatMap({ own?.hasAddresses(of: $0) }) != true {
            memberships.ownChangedAt = memberships.committed.version
        }
        return memberships
    }
}

extension MembershipState {
    /// Why this node must not run; nil if it listens where the members expect it.
    package var wrongAddress: String? {
        guard let own, let other = replacement else { return nil }
        return """
            member \(own.id) has the address \(other.addresses), and this node listens at \
            \(own.addresses): leave it stopped if another machine has replaced it. Otherwise correct \
            its line server.\(own.id), or run aviary join. If the line is right, delete \
            \(FileNames.members)
            """
    }
}

extension NodeSettings {
    /// For a node without lines `server.N`, which cannot start without `aviary.members`: its members
    /// with the version 0, so that those of any leader replace them.
    var firstMembers: SavedMembers? {
        var members = membership
        members.version = .zero
        return own.map { SavedMembers(committed: members.text, own: $0.addresses) }
    }
}

extension MarkerFiles {
    /// Performs the effect `saveMembers`. `hasLines` says whether the node's configuration has
    /// lines `server.N`.
    package func save(
        committed: Membership, announced: Membership?, own: Server?, hasLines: Bool
    ) throws(StorageError) {
        // Members that no transaction has set come from the lines, and must not replace later ones.
        // A node without lines has only this file.
        if hasLines, !MembershipState(committed: committed, announced: announced).hasChanged {
            return try members.remove()
        }
        try save(
            SavedMembers(
                committed: committed.text, announced: announced?.text ?? [],
                own: own?.addresses ?? ""))
        // If `aviary.members` is ever lost, these voters keep the node from starting alone.
        if committed.voters.count > 1 { try setVoters(Set(committed.voters)) }
    }
}

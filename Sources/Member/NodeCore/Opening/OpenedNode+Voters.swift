package import Jute
import Logging
import Replica
package import Storage
import Zab
package import ZnodeTree

extension OpenedNode {
    /// Opens the data directory, and compares the configured voters with those of the last start.
    ///
    /// If several nodes first ran alone and are now configured as one ensemble, their data belong
    /// to different ensembles. They would never elect a leader. So if such a node has no znodes of
    /// clients, its data are set aside, and it starts as a new member.
    ///
    /// - Parameters:
    ///   - settings: The node's settings.
    ///   - saved: The members, if they were changed at run time.
    ///   - disk: The disk with the data directory.
    ///   - logger: Gets a line if the data are set aside.
    /// - Returns: The directory.
    /// - Throws: The errors of `DataDirectory.init`.
    static func openDirectory(
        _ settings: NodeSettings, saved: MembershipState?, on disk: any Disk, logger: Logger
    ) throws(StorageError) -> DataDirectory {
        if let saved {
            var configuration = settings.directory
            configuration.isReplicated = saved.ensemble.voters != [settings.id]
            return try DataDirectory(configuration, on: disk)
        }
        let directory = try DataDirectory(settings.directory, on: disk)
        let voters = settings.ensemble.voters
        guard voters != [settings.id], let before = try directory.markers.voters() else {
            return directory
        }
        if let node = directory.findings.identity?.node, before == [node],
            try !directory.markers.hadObservers()
        {
            guard try isUnused(settings.directory, by: node, on: disk) else { return directory }
            logger.notice(
                """
                this node ran alone and has no znodes of clients: its data are set aside, and it \
                starts as a new member
                """)
            try directory.markers.requestNewStart()
            directory.close()
            return try DataDirectory(settings.directory, on: disk)
        }
        return directory
    }

    /// Refuses what a start would refuse: voters that do not follow from those of these data. Changes
    /// nothing.
    package static func checkVoters(_ settings: NodeSettings, of directory: DataDirectory)
        throws(StorageError)
    {
        guard try !directory.markers.members.exists(), try directory.hasLogs(),
            let before = try directory.markers.voters(),
            !VoterChange(from: before, to: settings).isSafe
        else { return }
        let members = try directory.readableTree(skippingDamage: true).flatMap {
            Membership(in: $0)
        }
        // The start would use the members in the tree.
        if settings.allowsChanges, members?.version.beginsEpoch == false { return }
        try directory.checkMayContinue(with: settings, members: members)
    }

    /// Makes sure that a node can join an ensemble with this data directory. If the node has run
    /// alone and has no znodes of clients, its data are set aside.
    ///
    /// - Parameters:
    ///   - settings: The node's settings.
    ///   - ensemble: The `cluster.id` of the ensemble to join, and the name in its data.
    ///   - disk: The disk with the data directory.
    /// - Throws: `.locked` if a node uses the directory, `.layout` if the data must be kept.
    package static func prepareToJoin(
        _ settings: NodeSettings, ensemble: (id: String?, name: String?), on disk: any Disk
    ) throws(StorageError) {
        if let own = settings.clusterName, let other = ensemble.id, own != other {
            throw .layout("the ensemble at this URL has the cluster.id \(other), not \(own)")
        }
        let directory = try DataDirectory(settings.directory, on: disk)
        defer { directory.close() }
        guard let node = directory.findings.identity?.node else {
            // One of the two disks may be missing, or the data may be ZooKeeper's.
            if !directory.findings.isFresh {
                try checkMember(of: ensemble, settings, directory, on: disk)
            }
            return
        }
        let path = settings.directory.dataDirectory
        let hasRunAlone = try directory.markers.voters() == [node]
        if hasRunAlone, try !directory.markers.members.exists() {
            guard try isUnused(settings.directory, by: node, on: disk) else {
                throw .layout(
                    "\(path) has the znodes of a node that ran alone: use an empty folder")
            }
            try directory.markers.requestNewStart()
        } else if node != settings.id {
            throw .layout("\(path) has the data of node \(node): use an empty folder")
        } else {
            try checkMember(of: ensemble, settings, directory, on: disk)
        }
    }

    /// Checks that the data belong to an ensemble. Otherwise this node would tell its own ensemble
    /// that the other's members have replaced it.
    private static func checkMember(
        of ensemble: (id: String?, name: String?), _ settings: NodeSettings,
        _ directory: DataDirectory, on disk: any Disk
    ) throws(StorageError) {
        // A start would use the data before a damage, and find the name in them.
        let tree = try DataDirectory(settings.directory, on: disk, readOnly: true)
            .readableTree(skippingDamage: true)
        // Without data, a start replaces the saved `cluster.id`. See `NodeOpener.holdReason`.
        let hasData = tree.map { directory.mayHaveData(readTo: $0.lastApplied) } ?? true
        let pairs = [
            (hasData ? try directory.markers.clusterName() : nil, ensemble.id),
            (tree.flatMap { Lineage(in: $0) }?.name, ensemble.name),
        ]
        for case (let own?, let other?) in pairs where own != other {
            throw .layout(
                """
                \(settings.directory.dataDirectory) has data of the ensemble \(own), not of \
                \(other): correct the URL, or use an empty folder
                """)
        }
    }

    /// Whether the data contain only the znodes that every node creates itself, and no znodes of
    /// clients.
    package static func isUnused(
        _ configuration: DataDirectory.Configuration, by node: PeerID, on disk: any Disk
    ) throws(StorageError) -> Bool {
        let directory = try DataDirectory(configuration, on: disk, readOnly: true)
        guard try directory.knownLoss() == nil else { return false }
        // Damaged data count as used, so they are kept. `open` then reports the damage.
        guard let tree = try directory.readableTree(skippingDamage: false),
            let root = tree.stat(of: ZnodePath.root),
            root.version == 0, root.aversion == 0
        else { return false }
        let own =
            SystemPath.builtIn + [
                SystemPath.aviary, SystemPath.secret, SystemPath.lineage, SystemPath.nodes,
                SystemPath.outcomes, SystemPath.node(node), SystemPath.members,
                SystemPath.member(node),
            ]
        let recordsOfKeys = Int(tree.stat(of: SystemPath.outcomes)?.numChildren ?? 0)
        return tree.nodeCount == own.count(where: { tree.find($0) != nil }) + recordsOfKeys
    }
}

extension DataDirectory {
    /// Refuses configured voters that could form a quorum beside those of the last start, unless the
    /// operator has created the file `initialize`. `members` are those in the tree.
    func checkMayContinue(with settings: NodeSettings, members: Membership?) throws(StorageError) {
        guard !findings.hasInitializeMarker, let saved = try markers.voters() else { return }
        // Changes at run time are only in the tree, if `aviary.members` is lost.
        let changed = members.flatMap { $0.version.beginsEpoch ? nil : Set($0.voters) }
        if settings.ensemble.voters == [settings.id] {
            let voters = saved.union(changed ?? [])
            if VoterChange(from: voters, to: settings).isSafe { return }
            throw .layout(
                """
                the data belong to an ensemble (voters: \(voters.listed)), but the configuration has no other \
                server: add all lines server.N, even if only one server is left, or use aviary data restore. \
                Only if the others are gone for good, and this node has all their writes, create the file \
                \(markers.initialize.path) instead
                """)
        }
        let lists = [saved, changed ?? saved]
        if lists.contains(where: { VoterChange(from: $0, to: settings).isSafe }) { return }
        // The data of another ensemble are held, and do not vote.
        if let name = settings.clusterName, try markers.clusterName() ?? name != name { return }
        throw .layout(
            """
            the voters were \(saved.listed), and are now \(settings.ensemble.voters.listed). Both lists could \
            elect a leader, so add or remove one voter at a time, on all members. If these are the data of \
            another ensemble, use this node's own folder, or an empty one. Only if no member runs \
            with another list any more, and most of the new voters have all writes, create the file \
            \(markers.initialize.path) instead
            """)
    }

    /// Like `newestTree`, but nil for every error except `.disk`.
    package func readableTree(skippingDamage: Bool) throws(StorageError) -> DataTree? {
        do throws(StorageError) {
            return try newestTree(skippingDamage: skippingDamage)
        } catch {
            if case .disk = error { throw error }
            return nil
        }
    }
}

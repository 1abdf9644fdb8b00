import Access
import Commands
import DataTools
import Jute
import Node
import NodeCore
import Replica
import Settings
import Storage
import Text
import Zab
import ZnodeTree

/// The state that `aviary restore` would install, and what its operator must know.
struct RestoredState {
    let restoration: Restoration
    private let origin: String
    private var access: AccessList?
    /// Whether the node's own data tell which access was taken back after this state.
    private var knowsRevocations: Bool = false
    let oldMembers: [Server]
    private var warnings: [String] = []
    private let isOwn: Bool
    /// Whether the node's own data have newer writes than this state.
    private var losesWrites: Bool = false

    private var tree: DataTree { restoration.tree }
    var oldKeys: [String] { access?.members.records.map(\.key) ?? [] }

    /// `path` is nil for the node's own data. `logs` is the source's `dataLogDir`.
    init(
        from path: String?, logs: String? = nil, for present: ExistingNode, mayBeInUse: Bool = false
    ) throws {
        let (disk, path) = (PosixDisk(), path ?? present.directory)
        isOwn = path == present.directory
        if isOwn, try present.data() == nil {
            throw SetUpError(
                "this node has no data; name a backup, such as \(present.home.backupFolder), or a folder in \(path)/set-aside"
            )
        }
        let backup = try BackupFolder(path, on: disk).latestFile()
        origin = isOwn ? "this node's own data, in \(path)" : backup ?? path
        // The logs of the node's own data, also of those that were set aside.
        let ownLogs =
            isOwn || path.hasPrefix(present.directory + "/set-aside/")
            ? present.configuration.folders.logDirectory.map {
                $0 + path.dropFirst(present.directory.count)
            } : nil
        restoration = try withFileProgress("reading") { disk throws(StorageError) in
            let source = try DataSource(backup ?? path, logDirectory: logs ?? ownLogs, on: disk)
            if logs != nil, !source.isDirectory {
                throw .refused(
                    "\(source.path) is a snapshot, which is restored without logs. With --data-log-dir, name the data directory, which has version-2"
                )
            }
            return try Restoration(to: nil, from: source, mayBeInUse: mayBeInUse)
        }
        access = AccessList(in: restoration.tree)
        oldMembers = (present.servers + (Membership(in: restoration.tree)?.servers ?? [])).reduce(
            into: []) { all, server in
                if !all.contains(where: { $0.addresses == server.addresses }) { all.append(server) }
            }
        if let folder = backup == nil ? present.configuration.backup.directory : path {
            // A restore must work even if the disk of the backups is gone.
            let ahead = (try? BackupFolder(folder, on: disk).preservedPaths()) ?? []
            warnings += ahead.filter { $0 != path }.map {
                "WARNING: the backup \($0) has writes that the ensemble has lost. To restore it instead, name that file."
            }
        }
        // Damaged data of this node are a usual reason for a restore.
        if isOwn { return }
        let own = withElapsedTime("reading this node's own data") {
            try? present.data()?.readableTree(skippingDamage: true)
        }
        if let own { checkForLostWrites(with: own) }
    }

    private mutating func checkForLostWrites(with own: DataTree) {
        let last = LastWrite(in: own)
        if let source = Lineage(in: tree), let earlier = Lineage(in: own),
            source.family.contains(where: earlier.family.contains)
        {
            losesWrites = last.zxid > tree.lastApplied || !source.mayContain(last.zxid)
        }
        guard let name = Lineage(in: tree)?.ensemble, let lineage = Lineage(in: own),
            ([lineage.ensemble] + lineage.replaced).contains(name),
            own.lastApplied > tree.lastApplied
        else { return }
        if let later = AccessList(in: own) {
            access?.restrict(to: later)
            knowsRevocations = true
        }
        warnings.append(
            name != lineage.ensemble
                ? "WARNING: this node's ensemble was restored before. The writes since that restore are lost."
                : "WARNING: this node's own data are newer (\(own.lastApplied), last write: \(LastWrite(in: own).timeText)). Without a source, they are restored instead."
        )
        if ForgottenValues.version(in: own) > tree.lastApplied {
            warnings.append(
                "WARNING: `aviary forget` was used after this backup. Replace and forget those values again."
            )
        }
    }

    /// A member that still has its configuration keeps it.
    func settings(for present: ExistingNode) -> [String: String] {
        present.configuration.ensemble.isManaged ? [:] : access?.settings ?? [:]
    }

    func add(to content: inout SetUpContent, replacingSecret: Bool) {
        content.losesWrites = losesWrites
        content.generation = Int(restoration.epoch)
        content.family = Set(Lineage(in: tree)?.family ?? [])
        content.state = (restoration, newValues(replacingSecret: replacingSecret))
    }

    /// The access list without invitations and old members, and perhaps a new secret.
    func newValues(replacingSecret: Bool) -> [(ZnodePath, [UInt8])] {
        var values: [(ZnodePath, [UInt8])] = []
        if var access {
            access.members = MemberRegistry()
            values.append((SystemPath.access, access.data))
        }
        if replacingSecret, tree.find(SystemPath.secret) != nil {
            values.append(
                (
                    SystemPath.secret,
                    (0..<ServedTree.secretBytes).map { _ in .random(in: .min ... .max) }
                ))
        }
        return values
    }

    private static func describeExclusion(of others: [String]) -> String {
        others.isEmpty
            ? "none."
            : """
            \(others.joined(separator: ", ")). They can only come back with an invitation.
                       This node ends each one that it reaches, if the CA stays the same.
                       Otherwise keep them stopped, or they go on as a second ensemble, whose writes are lost.
            """
    }

    func preview(_ plan: NodePlan, authority: String, isDrill: Bool) throws -> [String] {
        let others = oldMembers.filter { $0.addresses != plan.own.addresses }.map(\.addresses)
        let unaffected =
            "are not affected. This is a drill, with its own CA and its own folder of backups."
        return try preview(
            plan.configuration, others: isDrill ? unaffected : Self.describeExclusion(of: others),
            authority: authority)
    }

    func preview(_ configuration: Configuration, others: String, authority: String) throws
        -> [String]
    {
        let file = try configuration.http.tokensFile.flatMap(PosixDisk().content)
        let names = (access?.clients ?? ClientRegistry()).names(
            at: Node.wallClock, beside: TokensFileEntries(parsing: file ?? []))
        let published = (access?.publicSubtrees.paths ?? []).map {
            "\nPublic:    anybody can read \($0)"
        }.joined()
        let anonymous = configuration.http.anonymous ?? Role.none
        let open =
            anonymous > .none
            ? "\nAnonymous: anybody can \(anonymous) without a token (http.anonymous)" : ""
        let revoked =
            knowsRevocations
            ? "What this node's newer data no longer have stays revoked."
            : "Revoke again any of them that you revoked after this state, unless a member that knows of it will join."
        return [
            "Source:    \(origin)",
            "State:     \(tree.nodeCount) znodes, at the zxid \(restoration.zxid).",
            "Written:   \(LastWrite(in: tree).timeText). Later writes are lost.",
            "This node: the only member, at \(configuration.memberURL), with TLS and tokens.\(open)\(published)",
            "Others:    " + others,
            "Sessions:  all end, with their locks and ephemerals. So do open invitations.",
            "History:   " + (isOwn ? "is kept." : "begins anew."),
            "CA:        "
                + authority,
            "Access:    "
                + (names.isEmpty
                    ? "no tokens."
                    : "\(names.joined(separator: ", ")). \(revoked)"),
        ] + (access?.issuers.summary ?? []) + restoration.doubts + warnings
    }
}

extension LastWrite {
    package var timeText: String { time > 0 ? TimeText.local(time) : "never" }
}

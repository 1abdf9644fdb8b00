package import Jute

extension MemberSetUp.Remark {
    /// The notice for a remark that this member has reported.
    func advice(for member: PeerID) -> Advice {
        Advice(member: member, problem: problem(of: "Node \(member)"), action: action)
    }

    static let freeSpaceInTree: String =
        "Find large subtrees with `aviary du /`, and delete znodes. Or give the nodes more memory, and restart them one by one."

    private func problem(of node: String) -> String {
        switch kind {
        case .writesSetAside:
            "\(node) has set aside committed writes that the ensemble may lack, in \(detail)."
        case .backupAhead:
            "\(node) has a backup with writes that the ensemble has lost, as after a reset of its volumes: \(detail)."
        case .backupsGiveWay:
            "\(node) has room for only \(detail) backups on the disk of its data. The oldest ones give way, down to two."
        case .backupsFillDisk:
            "\(node) has room for only \(detail) backups (backup.keep) on the disk of its data. When that disk is full, writes stop."
        case .treeNearlyFull:
            "\(node) has a tree that is \(detail) % full. At 100 %, it refuses new data."
        case .webCertificateUnused:
            "\(node) cannot use the files of http.web.certificate. Browsers get the earlier certificate until it restarts, and then one that they refuse."
        case .secretDiffers:
            "\(node) does not find the ensemble's CA in cluster.ca. A node that loses its data cannot come back."
        case .declaredNoMember:
            "\(detail) is in cluster.declared, but is no member."
        case .memberNotDeclared:
            "Member \(detail) is not in cluster.declared, but still counts for the quorum."
        }
    }

    private var action: String {
        switch kind {
        case .writesSetAside, .backupAhead:
            "Unless you have rescued the missing znodes, run `aviary import / \(detail) --on-conflict skip` on that node, with sudo for the package, and first with --dry-run. That repeats no changed values\(kind == .backupAhead ? ", revocations" : "") or deletions: see docs/operations/recovery.md. When you need nothing more, `rm -r \(detail)` ends this notice."
        case .backupsGiveWay, .backupsFillDisk:
            "Put backup.directory on another disk, enlarge this disk, or lower backup.keep. Move its folders ensemble-* away: they have the backups from before a restore, which never give way."
        case .treeNearlyFull:
            Self.freeSpaceInTree
        case .webCertificateUnused:
            "Run `aviary config check` there, and correct the files. No restart is needed."
        case .secretDiffers:
            #"Put ca.pem and ca.key from a member's folder ca back into the secret; see "Repairing the secret" in docs/reference/chart.md."#
        case .declaredNoMember:
            "A new node joins by itself. If this lasts, `aviary health` on that node says what it waits for."
        case .memberNotDeclared:
            "If it is gone for good, run `aviary members remove \(detail)`. Otherwise declare it again."
        }
    }
}

extension ClusterView {
    /// What the running members of this ensemble have reported.
    package var remarks: [(member: PeerID, remark: MemberSetUp.Remark)] {
        members.filter { !$0.isForeign && !$0.isRemoved }.flatMap { member in
            (member.setUp?.remarks ?? []).map { (member.id, $0) }
        }
    }
}

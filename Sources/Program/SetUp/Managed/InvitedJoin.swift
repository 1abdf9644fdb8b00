import AviaryKit
package import Basics
package import Commands
import DataTools
import Glibc
package import Jute
import NodeCore
import Settings
import Storage
import TLS
import Zab
import ZnodeTree

/// `aviary join INVITATION`. It prepares the node, which finishes the join when it runs.
///
/// - Source: docs/internals/trust.md, "Joining".
package struct InvitedJoin {
    let invitation: InvitationCode
    var present: ExistingNode
    let address: MemberAddress
    let replaced: PeerID?
    let staysObserver: Bool
    let isAgreed: Bool

    package init(
        invitation: InvitationCode, present: ExistingNode, address: MemberAddress,
        replaced: PeerID?,
        staysObserver: Bool, isAgreed: Bool
    ) {
        self.invitation = invitation
        self.present = present
        self.address = address
        self.replaced = replaced
        self.staysObserver = staysObserver
        self.isAgreed = isAgreed
    }

    private var home: NodeHome { present.home }
    private var record: SetUpRecord {
        SetUpRecord(command: .join, request: replaced.map { ["replace": "\($0)"] } ?? [:])
    }

    package func run() async throws {
        if let pending = try present.journal.pending(), pending.command != .join {
            // A useless invitation must not spoil the other command's set-up.
            let key = try CertificateAuthority.newKey()
            _ = try await JoinClient(invitation).requestJoin(
                at: address, key: key.certificate + key.key, replacing: replaced,
                asObserver: staysObserver, isDryRun: true)
        }
        var resumed = self
        resumed.present = try await present.resumed(by: .join)
        try await resumed.join()
    }

    private func join() async throws {
        if present.stated["cluster.id"] != nil {
            throw SetUpError("--cluster-id: a new member gets the ensemble's name")
        }
        let key = try home.asOwner(of: present.directory) {
            try present.files.key(for: invitation.name)
        }
        let used = try present.files.ownCertificate()
        if present.isComplete, used?.key == Certificate(pem: key)?.key, let own = present.own {
            printAndFlush(
                "This node has used the invitation already, as member \(own.id) at \(own.addresses). The options of that first join stay in force."
            )
            return try await start(present.configuration)
        }
        let applicant = try await JoinClient(invitation)
        if let own = present.own, try await isMember(own, asking: applicant, key: key) {
            printAndFlush(
                "This node is member \(own.id) of that ensemble already. Nothing was changed, and the invitation is still unused."
            )
            if !present.hasStatedSettings {
                warn("the given settings are not used; change them in \(home.file)")
            }
            return try await start(present.configuration)
        }
        func apply(isDryRun: Bool) async throws -> (JoinClient.Grant, Membership, NodePlan) {
            let grant = try await applicant.requestJoin(
                at: address, key: key, replacing: replaced, asObserver: staysObserver,
                isDryRun: isDryRun)
            let members = try Membership(parsing: grant.members)
            guard let own = members[grant.id] else {
                throw SetUpError("member \(grant.id) was removed during its join")
            }
            return (
                grant, members,
                try NodePlan(
                    present, own: own, among: members, shared: grant.settings,
                    authority: grant.authority.certificate)
            )
        }
        let (preview, planned, rehearsed) = try await apply(isDryRun: true)
        rehearsed.printSettingChanges()
        let losesWrites = try checkData(
            for: preview, planned, generation: used.flatMap(PeerRules.generation))
        let plan = try await home.stop(in: present.directory) {
            try rehearsed.checkPorts()
            let (grant, _, plan) = try await apply(isDryRun: false)
            var content = try plan.content(signedBy: grant.authority)
            content.generation = grant.generation
            content.family = Set(grant.ensembles)
            content.key = key
            content.losesWrites = losesWrites
            try plan.write(content, for: record)
            return plan
        }
        printAndFlush(
            "This node is member \(plan.own.id), at \(plan.configuration.memberURL). It finishes its join when it has the ensemble's data, and the voters reach its ports."
        )
        if let replaced, replaced != plan.own.id {
            printAndFlush(
                "If member \(replaced) still runs, stop it only when `aviary members` no longer lists it: it may have the only copy of the history."
            )
        }
        try await start(plan.configuration)
    }

    /// Whether this node is already what the command would make it, as when a script runs again.
    private func isMember(_ own: Server, asking applicant: JoinClient, key: [UInt8]) async throws
        -> Bool
    {
        guard present.isComplete,
            own.hasAddresses(of: Server(id: own.id, at: address)),
            let certificate = try present.files.ownCertificate()
        else { return false }
        let isReplacing = try present.journal.finished()?.request == record.request
        // A member that does not work may replace itself once more.
        if replaced == own.id, try await !present.isServing() { return false }
        let grant: JoinClient.Grant
        do throws(AviaryError) {
            grant = try await applicant.requestJoin(
                at: address, key: key, replacing: own.id, asObserver: false, isDryRun: true)
        } catch {
            guard ["no-member", "member-exists"].contains(error.code) else { throw error }
            return false
        }
        let members = try Membership(parsing: grant.members)
        let authorities = [try present.files.authority.pair(), grant.authority].map {
            Certificate(pem: $0.certificate)
        }
        return grant.id == own.id && grant.generation == PeerRules.generation(of: certificate)
            && authorities[0] == authorities[1]
            && (isReplacing || replaced.flatMap { members[$0] } == nil)
    }

    /// Refuses to set aside the data of another ensemble, and names writes that a restore has left out.
    ///
    /// - Returns: Whether there are such writes.
    private func checkData(for grant: JoinClient.Grant, _ members: Membership, generation: Int?)
        throws -> Bool
    {
        guard let data = try present.data() else { return false }
        if let tree = try data.readableTree(skippingDamage: true), let lineage = Lineage(in: tree),
            lineage.family.contains(where: grant.ensembles.contains)
        {
            if let own = present.own, generation == grant.generation, own.id != replaced,
                members[own.id] != nil
            {
                throw SetUpError(
                    try present.adviceOnCopy()
                        ?? "this node is member \(own.id) of that ensemble. To give it a new address, add --replace \(own.id). \(MemberPlace.warningToClones(of: own))"
                )
            }
            if present.isComplete, let name = grant.ensembles.first,
                lineage.family.dropFirst().contains(name)
            {
                throw SetUpError(
                    "this node was restored, and the invitation comes from the ensemble that it has replaced. Invite from here instead"
                )
            }
            let last = LastWrite(in: tree)
            guard grant.lacks(last, of: lineage) else { return false }
            try confirmLoss(upTo: last)
            return true
        }
        guard
            try OpenedNode.isUnused(
                present.configuration.folders, by: data.findings.owner ?? 1, on: PosixDisk())
        else {
            throw SetUpError(
                """
                \(present.directory) has data that do not belong to the inviting ensemble. If you need its znodes, save them \
                with `aviary export`. Then stop the node, move the folder \(present.directory)/\(FileNames.version) \
                elsewhere, and run this command again. The invitation is still unused
                """)
        }
        return false
    }

    /// Asks on the terminal. A script needs `--yes`.
    private func confirmLoss(upTo last: LastWrite) throws {
        warn(
            """
            this node has newer writes than the restored ensemble got, up to \(last.timeText) (zxid \(last.zxid)). \
            Joining moves them to \(present.directory)/set-aside, from where `aviary import` can bring them back. To go on from them instead, do not join: stop all members, and run `aviary restore` here
            """)
        if isAgreed { return }
        // The standard input may have been the pipe with the invitation.
        let terminal = isatty(STDERR_FILENO) == 1 ? open("/dev/tty", O_RDONLY | O_CLOEXEC) : -1
        guard terminal >= 0 else {
            throw SetUpError(
                "nothing was changed, and the invitation is still unused; add --yes to join without these writes"
            )
        }
        defer { close(terminal) }
        dup2(terminal, STDIN_FILENO)
        try requireConsent("Join without these writes?")
    }

    private func start(_ configuration: Configuration) async throws {
        guard let voters = try await home.start(configuration)?.voters else { return }
        printAndFlush(
            "Joined. The voters are \(Set(voters).listed)."
                + (voters.count == 2
                    ? " Add a third one: with two, writes stop if either fails." : ""))
    }
}

extension JoinClient.Grant {
    /// Whether the granting ensemble lacks the last write of a node's earlier data.
    func lacks(_ last: LastWrite, of earlier: Lineage) -> Bool {
        Lineage(lineage)?.mayContain(last.zxid) == false || !ensembles.contains(earlier.name)
    }
}

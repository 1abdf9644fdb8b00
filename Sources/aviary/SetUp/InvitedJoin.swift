import Commands
import Jute
import NodeCore
import Storage
import TLS
import Zab
import ZnodeTree

/// `aviary join INVITATION`. It prepares the node, which finishes the join when it runs.
///
/// - Source: docs/internals/trust.md, "Joining".
struct InvitedJoin {
    let invitation: InvitationCode
    let present: PresentNode
    let address: MemberAddress
    let replaced: PeerID?
    let staysObserver: Bool

    private var home: NodeHome { present.home }

    func run() async throws {
        if present.stated["cluster.id"] != nil {
            throw SetUpError("--cluster-id: a new member gets the ensemble's name")
        }
        let key = try home.asOwner(of: present.directory) {
            try present.files.key(for: invitation.name)
        }
        let used = try PosixDisk().content(of: present.files.certificate).flatMap(
            Certificate.init(pem:))
        if present.isComplete, used?.key == Certificate(pem: key)?.key, let own = present.own {
            say(
                "This node has used the invitation already, as member \(own.id) at \(own.addresses). The options of that first join stay in force."
            )
            return try await start(present.configuration, as: own.id, willVote: false)
        }
        let applicant = try await Applicant(invitation)
        func apply(isDryRun: Bool) async throws -> (Applicant.Grant, Membership, NodePlan) {
            let grant = try await applicant.apply(
                at: address, key: key, replacing: replaced, asObserver: staysObserver,
                isDryRun: isDryRun)
            let members = try Membership(parsing: grant.members)
            guard let own = members[grant.id] else {
                throw SetUpError("member \(grant.id) was removed during its join")
            }
            return (
                grant, members,
                try NodePlan(present, own: own, among: members, shared: grant.settings)
            )
        }
        let (preview, planned, rehearsed) = try await apply(isDryRun: true)
        let hasData = try checkData(
            for: preview, planned, generation: used.flatMap(PeerRules.generation))
        let (grant, members, plan) = try await home.stop(in: present.directory) {
            try rehearsed.checkPorts()
            return try await apply(isDryRun: false)
        }
        try plan.write(members, authority: grant.authority, generation: grant.generation, key: key)
        {
            if try plan.replacement.setAsideAll(), hasData {
                say("The earlier data of this node are now in \(plan.replacement.place).")
            }
        }
        say(
            "This node is member \(grant.id), at \(plan.configuration.memberURL). It finishes its join when it has the ensemble's data."
        )
        let replacesObserver = replaced.flatMap { members[$0] }?.role == .observer
        try await start(
            plan.configuration, as: grant.id, willVote: !staysObserver && !replacesObserver)
    }

    /// Refuses to set data aside that the ensemble does not have.
    ///
    /// - Returns: Whether the node has data of this ensemble, or of one that this ensemble has replaced.
    private func checkData(for grant: Applicant.Grant, _ members: Membership, generation: Int?)
        throws -> Bool
    {
        guard let data = try present.data() else { return false }
        let name = try data.readableTree(skippingDamage: true).flatMap { Lineage(in: $0) }?.name
        if let name, grant.ensembles.contains(name) {
            if let own = present.own, generation == grant.generation, own.id != replaced,
                members[own.id] != nil
            {
                throw SetUpError(
                    "this node is member \(own.id) of that ensemble. To give it a new address, add --replace \(own.id)"
                )
            }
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

    private func start(_ configuration: Configuration, as id: PeerID, willVote: Bool) async throws {
        let members = try await home.start(configuration) { members in
            (!willVote || members.voters.contains(id))
                && replaced.map { $0 == id || members[$0] == nil } != false
        }
        guard let voters = members?.voters else { return }
        say(
            "Joined. The voters are \(Set(voters).listed)."
                + (voters.count == 2
                    ? " Add a third one: with two, writes stop if either fails." : ""))
    }
}

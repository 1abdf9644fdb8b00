import Access
package import ArgumentParser
import Basics
import Commands
import Foundation
import Node
import NodeCore
import Pipeline
import Settings
import Storage
import TLS
import Text
import Zab
import ZnodeTree

/// Founds a managed ensemble.
package struct InitCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "init",
        abstract: "Set up an ensemble's first node, with TLS, tokens and backups.",
        discussion: """
            Run it on one machine only; the others use `aviary invite` and `aviary join`. With the Debian package, \
            it configures and starts the service. A single node keeps its data.

              sudo aviary init --address a.example.org
              sudo aviary init --address a.example.org --name prod --aliases aviary.example.org
              aviary init --address 127.0.0.1 --dir node1
            """)

    @Option(help: MemberAddress.help) var address: MemberAddress
    @Option(help: "The name of the ensemble, such as prod (cluster.id; default: a random one).")
    var name: String?
    @Option(
        help: .init(
            "Further names of all nodes, such as a load balancer's (http.hosts).", valueName: "a,b")
    ) var aliases: String?
    @Option(
        help: .init(
            "Use the ca.pem and ca.key in this folder, instead of a new CA.", valueName: "folder"),
        completion: .directory)
    var ca: String?
    @Option(
        help: .init("Keep everything in this folder, and start no service.", valueName: "folder"),
        completion: .directory)
    var dir: String?
    @Argument(
        parsing: .allUnrecognized,
        help: "Further settings to save, as flags, such as --http-port 7182.")
    var settings: [String] = []

    package init() {}

    package func run() async {
        await runSetUpCommand {
            let given = try ca.map { try AuthorityFolder($0).pair() }
            let flags =
                settings
                + [name.map { "--cluster-id=" + $0 }, aliases.map { "--http-hosts=" + $0 }]
                .compactMap(\.self)
            let present = try await ExistingNode(dir: dir, flags: flags).resumed(by: .initialize)
            if present.isComplete { return try await handleRepeatedInit(present, with: given) }
            if try await present.regainSettings(at: address, with: given) { return }
            let data = try present.data()
            try check(present, data)
            let own = Server(
                id: try data?.findings.owner ?? present.draft.givenServerID() ?? 1, at: address)
            let members = try Membership(alone: own)
            let ensemble =
                try present.configuration.gateway.clusterID ?? data?.markers.clusterName()
                ?? "aviary-\(newSecret().prefix(6))"
            let authority = try given ?? CertificateAuthority.forEnsemble()
            let plan = try NodePlan(
                present, own: own, among: members, shared: ["cluster.id": ensemble],
                authority: authority.certificate)
            let content = try plan.content(signedBy: authority)
            plan.printSettingChanges()
            try await present.home.stop(in: present.directory) {
                try plan.checkPorts()
                try plan.write(content, for: SetUpRecord(command: .initialize))
            }
            printAndFlush(
                "This node is member \(own.id) of the ensemble \(ensemble), at \(plan.configuration.memberURL)."
            )
            if data != nil {
                printAndFlush("It keeps its data. Its clients now need HTTPS and a token.")
                for line in try keptAccess(present, plan.configuration) { printAndFlush(line) }
            }
            try await present.home.start(plan.configuration)
            printAndFlush(
                """

                \(present.home.adviceOnAuthority(present.files))
                Backups are written to \(plan.configuration.backup.directory ?? ""). Copy them to another machine too.

                Add a machine:  \(present.home.commandLine("invite"))
                Add a user:     \(present.home.commandLine("access add NAME admin --login"))
                """)
        }
    }

    /// Who still has access. Any client of the single node could also make a token there.
    private func keptAccess(_ present: ExistingNode, _ configuration: Configuration) throws
        -> [String]
    {
        let tree = try present.data()?.readableTree(skippingDamage: true)
        let list = tree.flatMap { AccessList(in: $0) } ?? AccessList()
        let file = try configuration.http.tokensFile.flatMap(PosixDisk().content)
        let names =
            list.clients.names(at: Node.wallClock, beside: TokensFileEntries(parsing: file ?? []))
            + list.issuers.rules.map(\.name)
        let revoke = present.home.commandLine("access revoke NAME")
        let tokens =
            "These names keep their access: \(names.joined(separator: ", ")). If you do not know one, run `\(revoke)`."
        return (names.isEmpty ? [] : [tokens])
            + list.publicSubtrees.paths.map { "Anybody can still read \($0)." }
    }

    /// The same command again changes nothing, so a provisioning tool can repeat it.
    private func handleRepeatedInit(_ present: ExistingNode, with given: CertificateAuthority.Pair?)
        async throws
    {
        guard let own = present.own, own.hasAddresses(of: Server(id: own.id, at: address)),
            present.hasStatedSettings
        else {
            if let advice = try present.adviceOnCopy() {
                throw SetUpError(
                    "\(advice). To found another ensemble, move the copy away too, and remove the lines cluster.managed and cluster.id from \(present.home.file)"
                )
            }
            throw SetUpError(
                """
                this node is set up already, with another address or other settings. Change settings in \(present.home.file). \
                The only member of an ensemble gets a new address with `\(present.home.commandLine("restore --address NEW"))`, \
                and one of several with `\(present.home.commandLine("join INVITATION --address NEW --replace \(present.own?.id ?? 1)"))`\
                \(present.own.map { ". " + MemberPlace.warningToClones(of: $0) } ?? "")
                """)
        }
        printAndFlush("This node is set up already, as member \(own.id). Nothing was changed.")
        if let given, try given.certificate != present.files.authority.pair().certificate {
            warn(
                "--ca is not used: this node keeps another CA. See \"Replacing a managed CA\" in docs/operations/security.md"
            )
        }
        if try !present.home.isRunning(in: present.directory) {
            try await present.home.start(present.configuration)
        }
    }

    private func check(_ present: ExistingNode, _ data: DataDirectory?) throws {
        if present.configuration.ensemble.isManaged,
            let removal = try present.files.removalReason()
        {
            throw removal
        }
        if let lack = present.configuration.lackOfData {
            throw SetUpError(
                "\(lack). If you do want a new ensemble, remove the line cluster.managed from \(present.home.file)"
            )
        }
        let restore = "`\(present.home.commandLine("restore"))`"
        guard present.servers.count <= 1, present.configuration.ensemble.membersFile == nil,
            try data?.markers.voters()?.count ?? 1 == 1, try data?.markers.members.exists() != true,
            data?.findings.isOurs != false
        else {
            throw SetUpError(
                """
                this node or its data belong to an ensemble, or to ZooKeeper. `aviary access enable` replicates the tokens \
                of a running ensemble. To begin a new one with these data, stop all members, and run \(restore)
                """)
        }
        if present.configuration.http.certificate != nil, ca == nil {
            throw SetUpError(
                """
                this node has a certificate, and its clients would not trust a new CA. Name the folder of your ca.pem and \
                ca.key with --ca, or remove http.tls.certificate from \(present.home.file)
                """)
        }
        if let known = try data?.markers.clusterName(),
            present.configuration.gateway.clusterID ?? known != known
        {
            throw SetUpError("the data have the name \(known); leave --name out")
        }
    }
}

extension Membership {
    init(alone server: Server) throws {
        try self.init(parsing: Array("server.\(server.id)=\(server.addresses)".utf8))
    }
}

extension MemberAddress {
    package static var help: ArgumentHelp {
        .init(
            "Where the other members reach this node. The ports are 2888 and 3888 by default.",
            valueName: "host[:quorumPort:electionPort]")
    }
}

import ArgumentParser
import Commands
import Foundation
import Gateway
import Jute
import Node
import NodeCore
import Replica
import Storage
import TLS
import Zab
import ZnodeTree

/// Founds a managed ensemble with the state of a lost one.
struct RestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract:
            "After the loss of the quorum, make this node the only member, with a backup or its own data.",
        discussion: """
            Stop all old members, and restore only one node. The others then join it with `aviary invite` and \
            `aviary join`. The old files are set aside. To undo a mistake in a running ensemble, use \
            `aviary rollback` or `aviary import` instead.

              sudo aviary restore
              sudo aviary restore /var/backups/aviary
              sudo aviary restore backups --ca aviary-ca --address d.example.org
            """)

    @Argument(
        help:
            "A folder of backups, a snapshot file or a data directory (default: this node's data).",
        completion: .file())
    var source: String?
    @Option(help: MemberAddress.help) var address: MemberAddress?
    @Option(
        help: .init(
            "Your copy of ca.pem and ca.key, if this node has lost them.", valueName: "folder"),
        completion: .directory)
    var ca: String?
    @Flag(help: "Make a new CA. Every client then needs the new ca.pem.") var newCa: Bool = false
    @Option(
        help: .init("Keep everything in this folder, and start no service.", valueName: "folder"),
        completion: .directory)
    var dir: String?
    @Option(help: .init("The HTTP port (default: the configured one, or 7181).", valueName: "port"))
    var httpPort: String?
    @Option(help: .init("Listen for HTTP here, such as 0.0.0.0 behind NAT.", valueName: "address"))
    var httpAddress: String?
    @Flag(help: "Listen for other members on all addresses of this machine.")
    var quorumListenOnAllIps: Bool = false
    @Flag(help: "Only show what would happen.") var dryRun: Bool = false
    @Flag(
        name: .shortAndLong,
        help: "Confirm that all old members are stopped, and that only this node is restored.")
    var yes: Bool = false

    func validate() throws {
        if ca != nil, newCa { throw ValidationError("Use --ca or --new-ca, not both.") }
        if source == "" { throw ValidationError("The source must not be empty.") }
    }

    func run() async {
        await settingUp {
            let (path, given) = (
                source.map(absolutePath), try ca.map { try AuthorityFolder($0).pair() }
            )
            let present = try PresentNode(
                dir: dir, flags: settings)
            // On a new machine, the package has started a single node. That one can be stopped later.
            if try present.home.isRunning(in: present.directory),
                path == nil || !present.servers.isEmpty
            {
                throw SetUpError(
                    "this node is running; stop it first"
                        + (present.home.isService ? ": sudo systemctl stop aviary" : ""))
            }
            let state = try RestoredState(from: path, for: present)
            let own = try server(present)
            var members = try Membership(alone: own)
            members.version = state.restoration.base
            let plan = try NodePlan(
                present, own: own, among: members, shared: state.settings(for: present))
            let authority = try given ?? ownAuthority(present)
            _ = try authority.map(CertificateAuthority.init)
            say(
                state.preview(plan, authority: try describe(authority, present)).joined(
                    separator: "\n"))
            try state.requireSilence()
            if dryRun { return }
            try confirm()
            try await present.home.stop(in: present.directory) {
                try state.requireSilence()
                try plan.checkPorts()
            }
            try plan.write(
                members, authority: authority ?? CertificateAuthority.forEnsemble(),
                generation: Int(state.restoration.epoch)
            ) {
                let keepsHistory = try plan.replacement.install(
                    state.restoration, as: own.id, setting: state.newValues)
                say(
                    "Restored. The history \(keepsHistory ? "goes on" : "begins anew"). Earlier files are in \(plan.replacement.place)."
                )
            }
            _ = try await present.home.start(plan.configuration)
            if authority == nil { say(plan.adviceOnAuthority) }
            say(
                "Each further member, also an old one, needs an invitation: \(present.home.command("invite"))"
            )
        }
    }

    private var settings: [String] {
        [
            httpPort.map { "--http-port=" + $0 }, httpAddress.map { "--http-address=" + $0 },
            quorumListenOnAllIps ? "--quorum-listen-on-all-ips" : nil,
        ]
        .compactMap(\.self)
    }

    private func server(_ present: PresentNode) throws -> Server {
        if let address { return Server(id: present.own?.id ?? 1, at: address) }
        guard let own = present.own else {
            throw SetUpError("this node has no address yet; add --address with this machine's name")
        }
        return own
    }

    /// Nil for a new CA.
    private func ownAuthority(_ present: PresentNode) throws -> CertificateAuthority.Pair? {
        if newCa { return nil }
        guard try present.files.authority.has("ca.key") else {
            throw SetUpError(
                "this node has no CA. Name your copy of ca.pem and ca.key with --ca FOLDER. If you have none, add --new-ca; every client then needs the new ca.pem"
            )
        }
        return try present.files.authority.pair()
    }

    private func describe(_ authority: CertificateAuthority.Pair?, _ present: PresentNode) throws
        -> String
    {
        let known = try PosixDisk().content(of: present.home.publicCertificate).flatMap(
            Certificate.init(pem:))
        if let ca, known == nil {
            return "the one in \(ca). Clients work as before only if it is the old ensemble's."
        }
        guard let authority, ca == nil || Certificate(pem: authority.certificate) == known else {
            return "is another one than before, so every client needs the new ca.pem."
        }
        return "stays the same."
    }

    private func confirm() throws {
        if yes { return }
        let claim = "all old members are stopped, and that only this node is restored"
        guard isatty(STDIN_FILENO) == 1 else {
            throw SetUpError("nothing was changed; add --yes to confirm that \(claim)")
        }
        writeLine(
            "\nA member that is only cut off would go on as a second ensemble.\nDo you confirm that \(claim)? [y/N]",
            to: STDERR_FILENO)
        guard ["y", "yes"].contains(readLine()?.lowercased()) else {
            throw SetUpError("nothing was changed")
        }
    }
}

package import ArgumentParser
import Basics
import Commands
import DataTools
import Foundation
import Node
import NodeCore
import Replica
import Settings
import Storage
import TLS
import Text
import Zab
import ZnodeTree

/// Founds a managed ensemble with the state of a lost one.
package struct RestoreCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract:
            "Rebuild a lost ensemble from a backup or this node's data.",
        discussion: """
            Stop all old members, and restore only one node. The others then join it with `aviary invite` and \
            `aviary join`. The old files are set aside. To undo a mistake in a running ensemble, use \
            `aviary rollback` or `aviary import` instead. If the command is interrupted, run it again.

              sudo aviary restore
              sudo aviary restore /var/backups/aviary
              sudo aviary restore backups --ca aviary-ca --address d.example.org

            In a pod of the Helm chart, stop nothing. The other pods join by themselves.

              kubectl exec -it aviary-1 -- aviary restore

            A drill restores a copy beside the running ensemble: with a new CA, on loopback, in a new folder.

              aviary restore backups --new-ca --address 127.0.0.1:2889:3889 --http-port 7182 --dir drill
            """)

    @Argument(
        help:
            "A folder of backups, a snapshot file or a data directory (default: this node's data).",
        completion: .file())
    var source: String?
    @Option(
        help: .init(
            "The source's dataLogDir, if its log is in another folder.", valueName: "folder"),
        completion: .directory)
    var dataLogDir: String?
    @Option(help: MemberAddress.help) var address: MemberAddress?
    @Option(
        help: .init(
            "Your copy of ca.pem and ca.key, if this node has lost them.", valueName: "folder"),
        completion: .directory)
    var ca: String?
    @Flag(help: "Make a new CA and a new secret. Every client then needs the new ca.pem.")
    var newCa: Bool = false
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

    package init() {}

    package func validate() throws {
        if ca != nil, newCa { throw ValidationError("Use --ca or --new-ca, not both.") }
        if source == "" { throw ValidationError("The source must not be empty.") }
        if dataLogDir != nil, source == nil || dataLogDir == "" {
            throw ValidationError(
                "--data-log-dir needs a folder, and a data directory as the source.")
        }
    }

    package func run() async {
        await runSetUpCommand {
            // These paths start at the user's working directory, which `ExistingNode` leaves.
            let path = source.map(absolutePath)
            let logs = dataLogDir.map(absolutePath)
            if dir == nil, let declaration = try DeclaredSettings(ContainerVolume.draft()) {
                guard address == nil, ca == nil, !newCa, settings.isEmpty else {
                    throw SetUpError(
                        "a declared node keeps its address, CA and settings; leave these options out"
                    )
                }
                return try await DeclaredRestore(
                    declaration: declaration, source: path, sourceLogs: logs
                ).run(
                    isDryRun: dryRun
                ) {
                    try confirm("the writes after this state may be lost")
                }
            }
            let given = try ca.map { try AuthorityFolder($0).pair() }
            var record = SetUpRecord(command: .restore)
            record.request["source"] = path
            record.request["logs"] = logs
            record.request["ca"] =
                newCa ? "new" : given.flatMap { Certificate(pem: $0.certificate)?.key }
            record.request["address"] = address.map { Server(id: 1, at: $0).addresses }
            record.request["settings"] = settings.joined(separator: " ")
            var present = try ExistingNode(dir: dir, flags: settings)
            if let pending = try present.journal.pending() {
                if dryRun {
                    return printAndFlush(
                        "`aviary \(pending.command.rawValue)` was interrupted here, and would be finished first."
                    )
                }
                try await requireOldMembersStopped(pending)
                if pending.command != .restore { try confirm() }
                present = try await present.resumed(by: .restore)
                if pending.request == record.request {
                    return try await start(present.configuration, present)
                }
            }
            if let done = try present.journal.finished(), done.request == record.request,
                try await isInForce(done, present)
            {
                printAndFlush(
                    """
                    The same restore was done at \(TimeText.local(done.time)). Nothing was changed: not the data, and not the CA.
                    To restore once more, first stop \(done.isDrill ? "the drill's node" : "all members").
                    """)
                if !dryRun { try await present.home.start(present.configuration) }
                return
            }
            try await restore(present, record, authority: given)
        }
    }

    /// Whether the ensemble of a finished restore serves, or has never started.
    private func isInForce(_ done: SetUpRecord, _ present: ExistingNode) async throws -> Bool {
        guard present.isComplete else { return false }
        if try await present.isServing() { return true }
        guard try !present.home.hasRun(in: present.directory) else { return false }
        try await requireOldMembersStopped(done)
        // A folder may have got a newer backup meanwhile.
        guard let path = done.request["source"], path != present.directory else { return true }
        return try done.restoredZxid
            == "\(RestoredState(from: path, logs: done.request["logs"], for: present).restoration.zxid)"
    }

    private func restore(
        _ present: ExistingNode, _ asked: SetUpRecord, authority given: CertificateAuthority.Pair?
    ) async throws {
        // A single node that is no member can be stopped later.
        if try present.home.isRunning(in: present.directory),
            source == nil || !present.servers.isEmpty
        {
            guard !dryRun, try present.files.removalReason() != nil else {
                throw SetUpError(
                    "this node is running; stop it first"
                        + (present.home.isService ? ": sudo systemctl stop aviary" : ""))
            }
            try await present.home.stop(in: present.directory) {}
        }
        let state = try RestoredState(
            from: asked.request["source"], logs: asked.request["logs"], for: present)
        let own = try server(present)
        var members = try Membership(alone: own)
        members.version = state.restoration.base
        let kept = try given ?? ownAuthority(present)
        let authority = try kept ?? CertificateAuthority.forEnsemble()
        let plan = try NodePlan(
            present, own: own, among: members, shared: state.settings(for: present),
            authority: authority.certificate)
        var content = try plan.content(signedBy: authority)
        state.add(to: &content, replacingSecret: newCa || !plan.trust.retired.isEmpty)
        var record = asked
        record.restoredZxid = "\(state.restoration.zxid)"
        record.isDrill = try isDrill(present, own)
        content.state?.restoration.isDrill = record.isDrill
        record.oldMembers =
            record.isDrill ? [] : state.oldMembers.map { "server.\($0.id)=\($0.addresses)" }
        record.oldKeys = state.oldKeys
        record.oldAuthorities =
            (try present.earlierAuthorities() + [given?.certificate].compactMap(\.self))
            .map { String(decoding: PEM.publicPart(of: $0), as: UTF8.self) }
        printAndFlush(
            try state.preview(plan, authority: describe(kept, present), isDrill: record.isDrill)
                .joined(separator: "\n"))
        plan.printSettingChanges()
        try await requireOldMembersStopped(record)
        if dryRun { return }
        if !record.isDrill { try confirm() }
        try await present.home.stop(in: present.directory) {
            try await requireOldMembersStopped(record)
            try plan.checkPorts()
            try plan.write(content, for: record)
        }
        printAndFlush(
            "Restored. The history \(try present.journal.finished()?.history == nil ? "begins anew" : "goes on")."
        )
        try await start(plan.configuration, present)
    }

    private func start(_ configuration: Configuration, _ present: ExistingNode) async throws {
        try await present.home.start(configuration)
        guard try present.journal.finished()?.isDrill != true else {
            return printAndFlush(
                "Then look at the data: \(present.home.commandLine("tree /"))\nThis copy has all your secrets, so delete its folder afterwards."
            )
        }
        if newCa { printAndFlush(present.home.adviceOnAuthority(present.files)) }
        printAndFlush(
            "Each further member, also an old one, needs an invitation: \(present.home.commandLine("invite"))"
        )
    }

    /// No member or client of the running ensemble accepts such a node, and it shares no folder with them.
    private func isDrill(_ present: ExistingNode, _ own: Server) throws -> Bool {
        guard newCa, source != nil, !present.home.isService, own.quorumAddress.isLoopback else {
            return false
        }
        if try present.journal.finished()?.isDrill == true { return present.servers.count == 1 }
        let backups = present.home.backupFolder
        let hasBackups = try PosixDisk().exists(backups) && !PosixDisk().names(in: backups).isEmpty
        return try present.lines.isEmpty && !hasBackups && present.data() == nil
    }

    private func requireOldMembersStopped(_ record: SetUpRecord) async throws {
        guard let running = try await OldMembers(of: record).firstRunning() else { return }
        throw SetUpError(
            """
            nothing was changed, because the old member \(running.id) answers at \(running.electionAddress). Stop it first. \
            If it has a quorum, or was restored already, join it with `aviary invite` instead
            """)
    }

    private var settings: [String] {
        [
            httpPort.map { "--http-port=" + $0 }, httpAddress.map { "--http-address=" + $0 },
            quorumListenOnAllIps ? "--quorum-listen-on-all-ips" : nil,
        ]
        .compactMap(\.self)
    }

    private func server(_ present: ExistingNode) throws -> Server {
        if let address { return Server(id: present.own?.id ?? 1, at: address) }
        guard let own = present.own else {
            throw SetUpError("this node has no address yet; add --address with this machine's name")
        }
        return own
    }

    /// Nil for a new CA.
    private func ownAuthority(_ present: ExistingNode) throws -> CertificateAuthority.Pair? {
        if newCa { return nil }
        guard try present.files.authority.has("ca.key") else {
            throw SetUpError(
                "this node has no CA. Name your copy of ca.pem and ca.key with --ca FOLDER. If you have none, add --new-ca; every client then needs the new ca.pem"
            )
        }
        return try present.files.authority.pair()
    }

    private func describe(_ authority: CertificateAuthority.Pair?, _ present: ExistingNode) throws
        -> String
    {
        if newCa { return "is new, like the secret. Clients of this node need the new ca.pem." }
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

    private func confirm(
        _ claim: String = "all old members are stopped, and that only this node is restored"
    ) throws {
        if yes { return }
        guard isatty(STDIN_FILENO) == 1 else {
            throw SetUpError("nothing was changed; add --yes to confirm that \(claim)")
        }
        try requireConsent("\nDo you confirm that \(claim)?")
    }
}

import ArgumentParser
import AviaryKit
import Basics
import Commands
import Foundation
import Jute
import Logging
import Node
import NodeCore
import SetUp
import Settings
import Storage
import Zab

/// Adds a new node to a running ensemble, and runs it.
///
/// The node is first added as an observer, so that the other members accept its connections. It
/// becomes a voter only when it has the whole state. So no quorum needs a node that cannot start.
struct Join: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Add a new node to a running ensemble.",
        discussion: """
            With the invitation that `aviary invite` prints, this sets up the node's certificate and settings, and \
            starts the service. With --dir, it keeps everything in that folder, and you start the node. If the \
            command is interrupted, run it again. On a member, it changes nothing.

              sudo aviary join INVITATION --address b.example.org
              sudo aviary join INVITATION --address d.example.org --replace 2
              aviary join INVITATION --address 127.0.0.1:2889:3889 --http-port 7182 --dir node2

            An ensemble that was not set up with `aviary init` is joined by its URL, and needs \
            reconfigEnabled=true. The command then runs the node, which needs no lines server.N. Later, start it \
            with `aviary serve` and the same settings.

              aviary join https://a:7181 --address d --config aviary.cfg --cacert ca.pem --cert admin.pem
              aviary join 127.0.0.1:7181 --address 127.0.0.1:2891:3891 --data-dir n4 --http-port 7184
            """)

    @Argument(
        help: .init(
            "An invitation (or @FILE, or - for standard input), or the URLs of nodes with commas.",
            valueName: "invitation-or-url"))
    var url: String

    @Option(help: MemberAddress.help) var address: MemberAddress

    @Option(
        help: .init(
            "With an invitation: take the place of this member, which is removed.",
            valueName: "number"))
    var replace: PeerID?

    @Flag(help: "Stay an observer, for example until `aviary members replace`.")
    var observer = false

    @Flag(help: "Add the node as an observer, and exit. A service or `aviary serve` then runs it.")
    var prepare: Bool = false

    @Flag(
        name: .shortAndLong, help: "Do not ask before writes that the ensemble lacks are set aside."
    )
    var yes: Bool = false

    @Option(help: "The configuration, as for `aviary serve`.")
    var config: String?

    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    @Argument(parsing: .allUnrecognized, help: "Any key as a flag, such as --myid 4.")
    var settings: [String] = []

    func validate() throws {
        if InvitationCode.looksLikeCode(by: url) {
            if prepare || config != nil {
                throw ValidationError(
                    "With an invitation, use --dir instead of --prepare and --config.")
            }
            if observer, replace != nil {
                throw ValidationError(
                    "With --replace, the node gets the role of that member; leave --observer out.")
            }
        } else if replace != nil || connection.dir != nil {
            throw ValidationError(
                "--replace and --dir need an invitation as the first argument. `aviary invite` prints one."
            )
        }
    }

    func run() async throws {
        if InvitationCode.looksLikeCode(by: url) {
            return await runSetUpCommand {
                try await InvitedJoin(
                    invitation: InvitationCode(argument: url),
                    present: ExistingNode(dir: connection.dir, flags: settings),
                    address: address, replaced: replace, staysObserver: observer, isAgreed: yes
                ).run()
            }
        }
        let (id, members): (PeerID, MemberList)
        do {
            (id, members) = try await addObserver()
        } catch let failure as AviaryError {
            failure.exit()
        } catch {
            fail(error)
        }
        if prepare {
            return print(
                "Start the node. Then run `aviary members promote \(id)` or `aviary members replace OLD \(id)`."
            )
        }
        await Serve.run(file: config, settings: settings) { node, logger in
            if !observer { await promote(id, in: members, node: node, logger: logger) }
        }
    }

    /// Prepares the data directory, and adds this node to the members.
    private func addObserver() async throws -> (PeerID, MemberList) {
        let known = try await MemberList(at: url, connection)
        guard let present = Membership(ifValid: known.text) else {
            throw Refusal("\(url) stands alone: it needs a line server.1 and reconfigEnabled")
        }
        var draft = try ConfigurationDraft(
            file: config, environment: ProcessInfo.processInfo.environment, arguments: settings)
        let given = try draft.givenServerID()
        try checkServerID(given, among: present)
        let cluster = try await known.clusterInfo()
        let id = given ?? (cluster.numbersInUse.max() ?? 0) + 1
        let joined = present[id] == nil ? try present.changed(joining: [server(id)]) : present
        let configuration = try draft.finished(joining: joined, as: id)
        if let problem = try SecurityFiles(configuration).problemOfOwnCertificate {
            throw Refusal(problem)
        }
        // Without a `cluster.id`, the answer has the name in its place.
        let clusterID = cluster.id == cluster.name ? nil : cluster.id
        try OpenedNode.prepareToJoin(
            NodeSettings(configuration), ensemble: (clusterID, cluster.name), on: PosixDisk())
        let members: MemberList
        do {
            members = try await known.add(id, at: address)
        } catch {
            guard given == nil, error.knownCode == .memberExists else { throw error }
            // Another node has just got this number.
            try await Task.sleep(for: .milliseconds(200))
            return try await addObserver()
        }
        try save(id, members, in: configuration.dataDirectory)
        writeLine(
            """
            aviary: this node is member \(id). If it does not start, run this command again, or \
            `aviary members remove \(id)`
            """, to: STDERR_FILENO)
        return (id, members)
    }

    /// Checks that the number from the key or file `myid` fits this node's address.
    private func checkServerID(_ given: PeerID?, among members: Membership) throws {
        if let given, let listed = members[given], !listed.hasAddresses(of: server(given)) {
            throw Refusal("myid is \(given), but member \(given) is at \(listed.addresses)")
        }
        let listed = members.servers.first { $0.hasAddresses(of: server($0.id)) }
        if let listed, listed.id != given {
            throw Refusal(
                """
                member \(listed.id) has the address \(listed.addresses): use another one, or \
                --myid \(listed.id) if this node is that member
                """)
        }
    }

    private func save(_ id: PeerID, _ members: MemberList, in directory: String) throws {
        let disk = PosixDisk()
        try disk.replaceContent(of: directory + "/" + FileNames.myID, with: Array("\(id)\n".utf8))
        // A damaged file is replaced.
        let saved = try? SavedMembers(in: directory, on: disk)
        var new = SavedMembers(committed: members.text, own: server(id).addresses)
        let versions = [saved, new].map { Membership(ifValid: $0?.committed)?.version ?? .zero }
        if let saved, versions[0] >= versions[1] {
            (new.committed, new.announced) = (saved.committed, saved.announced)
        }
        try new.save(in: directory, on: disk)
    }

    private func server(_ id: PeerID) -> Server {
        Server(
            id: id, host: address.host, quorumPort: address.quorumPort,
            electionPort: address.electionPort, role: .observer)
    }

    /// Makes this node a voter as soon as it is synchronized.
    private func promote(_ id: PeerID, in members: MemberList, node: Node, logger: Logger) async {
        var pause = Duration.milliseconds(50)
        while (try? await Task.sleep(for: pause)) != nil {
            guard node.status.isSynchronized else { continue }
            do {
                _ = try await members.setRole(of: id, to: "participant")
                return logger.notice("this node has joined as voter \(id)")
            } catch {
                guard error.mayPass else { return logger.error("this node is no voter: \(error)") }
                if pause < .seconds(1) { logger.warning("this node is no voter yet: \(error)") }
                pause = .seconds(1)
            }
        }
    }

    private struct Refusal: Error, CustomStringConvertible {
        let description: String

        init(_ description: String) { self.description = description }
    }
}

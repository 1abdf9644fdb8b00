import ArgumentParser
import Client
import Foundation
import Jute
import Logging
import Node
import Storage
import Zab

/// Adds a new node to a running ensemble, and runs it.
///
/// The node is first added as an observer, so that the other members accept its connections. It
/// becomes a voter only when it has the whole state. So a node that cannot start does no harm.
struct Join: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Add a new node to a running ensemble, and run it.",
        discussion: """
            The ensemble needs reconfigEnabled=true. The new node needs no lines server.N: it keeps \
            its number and the members in its data directory. Later, start it with `aviary serve` \
            and the same settings.

              aviary join https://a:7181 --address d --config aviary.cfg --cacert ca.pem --cert admin.pem
              aviary join 127.0.0.1:7181 --address 127.0.0.1:2891:3891 --data-dir n4 --http-port 7184
            """)

    @Argument(help: "A node of the ensemble, or several with commas.")
    var url: String

    @Option(
        help: .init(
            "Where the other members reach this node. The ports are 2888 and 3888 by default.",
            valueName: "host[:quorumPort:electionPort]"))
    var address: MemberAddress

    @Flag(help: "Stay an observer, for example until `aviary members replace`.")
    var observer = false

    @Option(help: "The configuration, as for `aviary serve`.")
    var config: String?

    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    @Argument(parsing: .allUnrecognized, help: "Any key as a flag, such as --myid 4.")
    var settings: [String] = []

    func run() async throws {
        let (id, members): (PeerID, MemberList)
        do {
            (id, members) = try await addObserver()
        } catch let failure as ClientFailure {
            failure.exit()
        } catch {
            fail(error)
        }
        await Serve.run(file: config, settings: settings) { node, logger in
            if !observer { await promote(id, in: members, node, logger) }
        }
    }

    /// Prepares the data directory, and adds this node to the members.
    private func addObserver() async throws -> (PeerID, MemberList) {
        let known = try await MemberList(at: url, connection)
        guard let present = Membership(ifValid: known.text) else {
            throw Security.Failure(
                description: "\(url) stands alone: it needs a line server.1 and reconfigEnabled")
        }
        var draft = try Draft(
            file: config, environment: ProcessInfo.processInfo.environment, arguments: settings)
        // If this command has run before, the node may be a member already.
        let listed = present.servers.first { $0.hasAddresses(of: server($0.id)) }
        let id = try draft.givenIdentity() ?? listed?.id ?? (present.servers.last?.id ?? 0) + 1
        // Everything that can be wrong is checked before the members change.
        let joined = present[id] == nil ? try present.changed(joining: [server(id)]) : present
        let configuration = try draft.finished(joining: joined, as: id)
        _ = try Security(configuration)
        let disk = PosixDisk()
        try disk.makeDirectory(configuration.dataDirectory)
        let members = try await known.add(id, at: address)
        try disk.replaceContent(
            of: configuration.dataDirectory + "/" + FileNames.myID, with: Array("\(id)\n".utf8))
        try SavedMembers(committed: members.text).save(in: configuration.dataDirectory, on: disk)
        return (id, members)
    }

    private func server(_ id: PeerID) -> Server {
        Server(
            id: id, host: address.host, quorumPort: address.quorumPort,
            electionPort: address.electionPort, role: .observer)
    }

    /// Makes this node a voter as soon as it is synchronized.
    private func promote(_ id: PeerID, in members: MemberList, _ node: Node, _ logger: Logger) async
    {
        var lastProblem: String?
        while (try? await Task.sleep(for: .milliseconds(lastProblem == nil ? 50 : 1_000))) != nil {
            guard node.status.isSynchronized else { continue }
            do {
                _ = try await members.setRole(of: id, to: "participant")
                return logger.notice("this node has joined as voter \(id)")
            } catch {
                if "\(error)" != lastProblem {
                    logger.warning("this node is no voter yet: \(error)")
                }
                lastProblem = "\(error)"
            }
        }
    }
}

import Foundation
import SetUp
import Text

/// An ensemble of real processes on loopback, for first experiments: `aviary local`.
///
/// Each member has a folder `<id>` below the root, with its configuration and its data. The next
/// run continues with these data.
struct LocalEnsemble: Equatable, Sendable {
    /// One member, with its folder and its ports.
    struct Member: Equatable, Sendable {
        let id: Int
        let folder: String
        let httpPort: Int
        let quorumPort: Int
        let electionPort: Int
        var clientPort: Int?
        /// The folder with the member's certificate; nil without TLS.
        var certificates: String?

        var tokenFile: String { (folder + "/admin-token").quotedForShell }
        var configurationFile: String { folder + "/aviary.cfg" }
        var url: String { "\(certificates == nil ? "http" : "https")://127.0.0.1:\(httpPort)" }

        /// The user's environment variables can override the file, but not these flags.
        var arguments: [String] {
            [
                "serve", "--config", configurationFile, "--data-dir", folder, "--http-port",
                "\(httpPort)", "--myid", "\(id)",
            ]
        }

        /// A line for any shell. The member's paths may be relative to `directory`.
        func command(_ executable: String, in directory: String) -> String {
            "cd \(directory.quotedForShell) && "
                + ([executable] + arguments).map(\.quotedForShell).joined(separator: " ")
        }
    }

    private(set) var members: [Member]
    private let root: String
    /// Whether the nodes cannot tell their own user from others, so that every client needs a token.
    private var needsToken: Bool = false

    /// Chooses the folders and ports of an ensemble. Does not write or start anything.
    ///
    /// - Parameters:
    ///   - nodes: How many members, 1 to 9.
    ///   - root: The folder that contains the members' folders.
    ///   - httpPort: The HTTP port of member 1. Each port of a further member is 1
    ///     higher than that of the member before it.
    ///   - quorumPort: The port of member 1 for learners.
    ///   - electionPort: The port of member 1 for elections.
    ///   - clientPort: The port of member 1 for ZooKeeper's clients; nil for none.
    /// - Throws: An error if `nodes` is not from 1 to 9.
    init(
        nodes: Int, root: String = "aviary-data/local", httpPort: Int = 7181,
        quorumPort: Int = 2888, electionPort: Int = 3888, clientPort: Int? = nil
    ) throws(LocalEnsembleError) {
        guard 1...9 ~= nodes else { throw .init("a local ensemble has 1 to 9 nodes, not \(nodes)") }
        self.root = root
        members = (1...nodes).map { id in
            Member(
                id: id, folder: "\(root)/\(id)", httpPort: httpPort + id - 1,
                quorumPort: quorumPort + id - 1, electionPort: electionPort + id - 1,
                clientPort: clientPort.map { $0 + id - 1 })
        }
    }

    /// Lets all members use TLS, with the files of `aviary certificates`.
    mutating func useTLS(from folder: String) throws(LocalEnsembleError) {
        let names = members.map { "node\($0.id)" }
        guard names.allSatisfy({ FileManager.default.fileExists(atPath: "\(folder)/\($0).pem") })
        else {
            let list = names.joined(separator: ",")
            throw .init("certificates are missing: aviary certificates \(folder) --nodes \(list)")
        }
        for index in members.indices { members[index].certificates = folder }
    }

    /// For a system whose kernel does not tell whose a connection is.
    ///
    /// - Throws: An error if the members would refuse each other.
    mutating func expectUnknownUsers(isInsecure: Bool) throws(LocalEnsembleError) {
        guard members[0].certificates == nil else { return }
        needsToken = true
        guard members.count > 1, !isInsecure else { return }
        let names = members.map { "node\($0.id)" }.joined(separator: ",")
        throw .init(
            """
            this system does not tell which Unix user a connection belongs to, so the nodes could not \
            keep other users out. Run `aviary certificates tls --nodes \(names)`, and add --tls tls. \
            If you trust all users of this machine, set AVIARY_QUORUM_INSECURE=true instead
            """)
    }

    /// Writes the configuration and the `myid` file of every member.
    ///
    /// - Throws: An error if a port is not free, or if the folder belongs to an ensemble with a
    ///   different number of members. In these cases, nothing is written. Also an error if a write
    ///   fails.
    func prepare() throws(LocalEnsembleError) {
        for member in members {
            let ports: [(Int?, String)] = [
                (member.httpPort, "HTTP"), (member.quorumPort, "quorum"),
                (member.electionPort, "election"), (member.clientPort, "client"),
            ]
            for case (let port?, let purpose) in ports where !Loopback.isFree(port) {
                throw .init(
                    "port \(port) (\(purpose), node \(member.id)) is in use: "
                        + "is an ensemble running already?")
            }
        }
        try refuseOtherSize()
        for member in members {
            do {
                try FileManager.default.createDirectory(
                    atPath: member.folder, withIntermediateDirectories: true)
                try configuration(of: member).write(
                    toFile: member.configurationFile, atomically: true, encoding: .utf8)
                try "\(member.id)\n".write(
                    toFile: member.folder + "/myid", atomically: true, encoding: .utf8)
            } catch {
                throw .init("\(member.folder) cannot be written: \(error.localizedDescription)")
            }
        }
    }

    /// Refuses a folder that has the data of a different number of members. Otherwise new, empty
    /// members could elect a leader without the members that have data.
    private func refuseOtherSize() throws(LocalEnsembleError) {
        let present = (1...9).filter {
            FileManager.default.fileExists(atPath: "\(root)/\($0)/myid")
        }
        guard present.isEmpty || present == members.map(\.id) else {
            throw .init(
                "\(root) holds an ensemble of \(present.count): start it with "
                    + "--nodes \(present.count), or move the folder away")
        }
    }

    /// The lines of a member's `aviary.cfg`.
    func configuration(of member: Member) -> String {
        let servers = members.map {
            "server.\($0.id)=127.0.0.1:\($0.quorumPort):\($0.electionPort):participant\n"
        }
        let clients = member.clientPort.map { "clientPort=\($0)\nclientPortAddress=127.0.0.1\n" }
        let tls = member.certificates.map {
            CertificatesCommand.settings(of: "node\(member.id)", in: $0)
        }
        return """
            # Written by `aviary local` at each start.
            dataDir=\(member.folder.replacing("\\", with: "\\\\"))
            http.port=\(member.httpPort)
            log.format=text
            reconfigEnabled=true
            \(servers.joined())\(clients ?? "")\(tls ?? "")
            """
    }

    /// The text for the user when the ensemble is ready: the addresses, and commands to try.
    func welcomeText(pids: [Int: Int32]) -> String {
        let addresses = members.map { member in
            let pid = pids[member.id].map { "  pid \($0)" } ?? ""
            return "  node \(member.id)  \(member.url)\(pid)"
                + (member.clientPort.map { "  ZooKeeper's clients: 127.0.0.1:\($0)" } ?? "")
        }.joined(separator: "\n")
        let (first, second) = (members[0], members[1 % members.count])
        return """
            The ensemble is up:

            \(addresses)

            Each address shows the dashboard in a browser. In another terminal, write on one node
            and read on another:

              \(curl(at: first)) -X PUT -d 'hello, world' '\(first.url)/v1/znodes/greeting'
              \(curl(at: second)) \(second.url)/v1/znodes/greeting

            Or use the command line, which continues with another node if one fails:

              export \(variables)
              \(CommandLine.arguments[0]) status

            \(needsToken ? "On this system, the dashboard" : "Another Unix user, or a Windows browser under WSL 2,") needs a node's token, such as the one in \(first.tokenFile).

            To see a failover, end a node with `kill -9 PID`. The command for its restart then appears here.

            Ctrl-C stops the ensemble. The data stays in \(root).
            """
    }

    private func curl(at member: Member) -> String {
        if needsToken { return #"curl -H "Authorization: Bearer $(cat \#(member.tokenFile))""# }
        return member.certificates.map { "curl --cacert \($0)/ca.pem --cert \($0)/admin.pem" }
            ?? "curl"
    }

    private var variables: String {
        // A node's token works only at that node.
        if needsToken {
            return "AVIARY_ENDPOINTS=\(members[0].url) AVIARY_TOKEN=@\(members[0].tokenFile)"
        }
        let identity = members[0].certificates.map {
            " AVIARY_CACERT=\($0)/ca.pem AVIARY_CERT=\($0)/admin.pem"
        }
        return "AVIARY_ENDPOINTS=\(members.map(\.url).joined(separator: ","))\(identity ?? "")"
    }
}

/// Why an ensemble was not started: one line for the user.
struct LocalEnsembleError: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

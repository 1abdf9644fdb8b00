import ArgumentParser
import Commands
import Foundation
import LocalUsers
import Node
import SetUp

/// Runs an ensemble of several processes on loopback.
struct Local: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Run an ensemble on loopback, for trying it out.",
        discussion: "The data stays in ./aviary-data/local, and the next run continues with it.")

    @Option(help: "Number of nodes, 1 to 9.")
    var nodes = 3

    @Option(help: "The folder with one data folder for each node.")
    var data = "aviary-data/local"

    @Option(help: "HTTP port of node 1; each further node has the next port.")
    var httpPort = 7181

    @Option(help: "First port for learners.")
    var quorumPort = 2888

    @Option(help: "First port for elections.")
    var electionPort = 3888

    @Option(help: "First port for ZooKeeper's clients; without it, they are not served.")
    var clientPort: Int?

    @Option(help: "Use TLS, with a folder of `aviary certificates DIR --nodes node1,node2,…`.")
    var tls: String?

    func run() async throws {
        let signals = Signals(SIGINT, SIGTERM)
        guard let executable = Bundle.main.executablePath else {
            throw ValidationError("cannot find out where this program is")
        }
        let stoppedAsAsked: Bool
        do {
            var ensemble = try LocalEnsemble(
                nodes: nodes, root: data, httpPort: httpPort, quorumPort: quorumPort,
                electionPort: electionPort, clientPort: clientPort)
            if let tls { try ensemble.useTLS(from: tls) }
            if !LocalUser.isOwnRecognizable {
                try ensemble.expectUnknownUsers(
                    isInsecure: ProcessInfo.processInfo.environment["AVIARY_QUORUM_INSECURE"]
                        == "true")
            }
            try ensemble.prepare()
            stoppedAsAsked = try await ensemble.run(
                executable: executable, until: { await signals.wait() },
                show: { line in writeLine(line, to: STDOUT_FILENO) })
        } catch {
            fail(error)
        }
        if !stoppedAsAsked { throw ExitCode.failure }
    }
}

import ArgumentParser
import AviaryKit
import Foundation
import JSON

struct ExecCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "exec", abstract: "Run a program with a subtree as its environment.",
        discussion: """
            The znode db/host becomes DB_HOST. After a change, COMMAND gets SIGTERM and is started \
            again. During an outage it runs on. If it ends by itself, its exit status is returned.

              aviary exec /app -- ./server
              aviary exec /app --prefix APP_ --once -- ./migrate
            """)

    enum Signal: String, CaseIterable, ExpressibleByArgument {
        case hup = "HUP", usr1 = "USR1", usr2 = "USR2", int = "INT", term = "TERM", quit = "QUIT"

        init?(argument: String) {
            self.init(rawValue: String(argument.uppercased().trimmingPrefix("SIG")))
        }

        var number: Int32 {
            switch self {
            case .hup: SIGHUP
            case .usr1: SIGUSR1
            case .usr2: SIGUSR2
            case .int: SIGINT
            case .term: SIGTERM
            case .quit: SIGQUIT
            }
        }
    }

    @Argument(help: "The top of the subtree.") var path: PathArgument
    @Option(help: .init("Put this in front of each name.", valueName: "text")) var prefix: String =
        ""
    @Option(
        help: .init(
            "Set this variable although it can run code, such as PATH or LD_PRELOAD.",
            valueName: "name"))
    var allow: [String] = []
    @Flag(help: "Do not change names to upper case, as for no_proxy.") var keepCase: Bool = false
    @Option(
        help: "Send this signal instead of restarting. The variables then keep their old values.")
    var signal: Signal?
    @Option(help: .init("In a restart, send SIGKILL after this time.", valueName: "duration"))
    var grace: DurationArgument = DurationArgument(.seconds(10))
    @OptionGroup var follow: FollowOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions
    @Argument(parsing: .postTerminator, help: "The command, after --.") var command: [String] = []

    func validate() throws {
        if command.isEmpty { throw ValidationError("The command is missing: add -- COMMAND.") }
    }

    private struct State: Sendable {
        var feed: DocumentFeed
        var variables: [String: String]
    }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let supervisor = Supervisor(.server)
        await supervisor.run {
            var feed = DocumentFeed(client, path, follow)
            let first = try await feed.first()
            var state = State(feed: feed, variables: try variables(of: first.document))
            feed.remember(first)
            while true {
                let child = try supervisor.start(
                    command, connection.childVariables.merging(state.variables) { $1 })
                if follow.once { return await child.wait() }
                let following = Task { [state] in await stopAfterChange(child, state) }
                let status = await child.wait()
                following.cancel()
                guard let next = await following.value, !supervisor.wasAskedToEnd else {
                    return status
                }
                state = next
            }
        }
    }

    /// - Returns: The state for the next start; nil if the command has ended by itself.
    private func stopAfterChange(_ child: Child, _ first: State) async -> State? {
        var state = first
        while let next = await state.feed.next(), !Task.isCancelled {
            do {
                let new = try variables(of: next.document)
                state.feed.remember(next)
                guard exchange(&state.variables, with: new) != new else { continue }
            } catch {
                note("\(error); keeping the last state")
                continue
            }
            note(
                "\(path.path) has changed: "
                    + (signal.map { "sending SIG\($0.rawValue)" } ?? "restarting \(command[0])"))
            if let signal {
                child.notify(signal.number)
                continue
            }
            child.send(SIGTERM)
            if await pause(grace.value) { child.send(SIGKILL) }
            return state
        }
        return nil
    }

    private func variables(of document: Document) throws(AviaryError) -> [String: String] {
        if document.children.isEmpty {
            note("\(path.path) has no children, so there are no variables")
        }
        var variables = try Variables(document, prefix: prefix, keepsCase: keepCase)
        for name in variables.removeDangerous(except: allow) {
            note("\(name) is not set; --allow \(name) would set it")
        }
        // With more, Linux would refuse the start, after the running program has been stopped.
        let sizes = variables.all.map { $0.utf8.count + $1.utf8.count + 10 }
        guard sizes.allSatisfy({ $0 < 128 << 10 }),
            sizes.reduce(0, +) < sysconf(Int32(_SC_ARG_MAX)) / 2
        else {
            throw AviaryError(
                .conflict,
                "the values are too large for an environment; a variable has less than 128 KiB")
        }
        return variables.all
    }
}

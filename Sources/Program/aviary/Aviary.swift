import ArgumentParser
import Commands
import Dispatch
import Foundation
import Node
import Proxy
import SetUp

struct Aviary: AsyncParsableCommand {
    static let version = "0.10.0"

    static let configuration = CommandConfiguration(
        commandName: "aviary",
        abstract: "ZooKeeper you can curl.",
        discussion: """
              aviary local        # try it: three nodes, dashboard at http://127.0.0.1:7181
              sudo aviary init    # set up real machines
              aviary login CODE   # reach them, or set AVIARY_ENDPOINTS=a:7181,b:7181,c:7181
              source <(aviary --generate-completion-script bash)   # or zsh, or fish

            \(ClientCommands.exitStatusHelp)
            """,
        version: version,
        groupedSubcommands: named.map { [CommandGroup(name: "Named", subcommands: [$0])] } ?? groups
    )

    private static let groups: [CommandGroup] =
        ClientCommands.groups(proxy: ProxyCommand.self) + [
            CommandGroup(
                name: "Backup",
                subcommands: ClientCommands.ofBackups + [RestoreCommand.self, DataCommand.self]),
            CommandGroup(
                name: "Server",
                subcommands: [
                    Local.self, InitCommand.self, Join.self, Serve.self, ConfigCommand.self,
                    HealthCommand.self, CertificatesCommand.self, TokenCommand.self,
                ]),
        ]

    /// The command in the first argument. The parser gets only this one, because preparing all
    /// commands and their help would take longer than most of them run.
    private static var named: (any ParsableCommand.Type)? {
        let name = CommandLine.arguments.dropFirst().first
        return groups.flatMap { $0.subcommands }.first { $0._commandName == name }
    }
}

/// The entry point. `main` is not asynchronous. With an asynchronous `main`, Dispatch would open
/// file descriptors before the first line of `main`. If standard input, output or error is closed,
/// one of these descriptors could get its number.
@main
enum Program {
    static func main() {
        // If standard output is closed, the next file that is opened gets its descriptor number.
        // This could be a data file, and log messages would be written into it. So open `/dev/null`
        // for each closed standard descriptor.
        var descriptor: Int32
        repeat { descriptor = open("/dev/null", O_RDWR) } while 0...2 ~= descriptor
        close(descriptor)
        // Ignore SIGPIPE. Otherwise the process would end when it writes to a pipe or a connection
        // whose reader has closed it.
        signal(SIGPIPE, SIG_IGN)
        // Without it, Swift finds no arguments, and each command would print the help and succeed.
        guard access("/proc/self/cmdline", R_OK) == 0 else {
            writeLine(
                "aviary: /proc is not mounted, and this program cannot run without it",
                to: STDERR_FILENO)
            exit(1)
        }
        ClientCommands.runWatchdogIfRequested()
        SecretArguments.overwrite()
        // ArgumentParser would only say that there are unexpected arguments.
        let names = Aviary.configuration.subcommands.map { $0._commandName }
        if let name = CommandLine.arguments.dropFirst().first, !name.hasPrefix("-"),
            name != "help", !names.contains(name)
        {
            ClientCommands.refuseArguments(UnknownCommand.message(for: name, commands: names))
        }
        Task {
            await ClientCommands.$localNodes.withValue(InstalledService()) { await run() }
            exit(0)
        }
        dispatchMain()
    }

    /// `aviary help COMMAND` prints all of it, and `--help` leaves the long sections out.
    private static func formatted(help: String) -> String {
        let root = Aviary.configuration
        if help.hasPrefix("OVERVIEW: \(root.abstract)") { return HelpLayout.overview(of: root) }
        return HelpLayout.arranged(
            help, isComplete: CommandLine.arguments.dropFirst().first == "help")
    }

    private static func refuseRepeatedOptions(
        in arguments: [String], of command: any ParsableCommand.Type
    ) throws {
        let repeated = RepeatedOptions(in: arguments)
        guard repeated.arePossible else { return }
        let mistakes = repeated.mistakes(
            for: try ValueOption.table(of: command, spellings: repeated.spellings))
        if mistakes.isEmpty { return }
        for mistake in mistakes { writeLine("aviary: \(mistake)", to: STDERR_FILENO) }
        throw ExitCode.validationFailure
    }

    /// Like ArgumentParser's `main`, which would repeat the control characters of a wrong argument.
    private static func run() async {
        let arguments = Array(CommandLine.arguments.dropFirst())
        do {
            var command = try await Aviary.asyncParseAsRoot()
            try refuseRepeatedOptions(in: arguments, of: type(of: command))
            guard var waiting = command as? any AsyncParsableCommand else {
                return try command.run()
            }
            try await waiting.run()
        } catch {
            let (status, message) = (Aviary.exitCode(for: error), Aviary.fullMessage(for: error))
            if status.isSuccess, message.hasPrefix("OVERVIEW:") {
                let unwrapped = Aviary.fullMessage(for: error, columns: 10_000)
                let help = HelpLayout.joiningExamples(in: message, unwrapped: unwrapped)
                return print(formatted(help: help))
            }
            if status.isSuccess || message.isEmpty { Aviary.exit(withError: error) }
            let wantsTTL = arguments.first == "set" && message.contains("Unknown option '--ttl'")
            writeLine(
                wantsTTL
                    ? "Error: Only a new znode can get a time to live: aviary create PATH VALUE --ttl 1h"
                    : message, to: STDERR_FILENO)
            if message.contains(/Unknown option '-[0-9.]/) {
                writeLine(
                    "Put -- before a value that begins with a dash: aviary set /app/limit -- -1",
                    to: STDERR_FILENO)
            }
            if message.contains(/Unknown option|[Uu]nexpected argument/),
                let advice = MisplacedOption.advice(for: arguments, root: Aviary.self)
            {
                writeLine(advice, to: STDERR_FILENO)
            }
            exit(status.rawValue)
        }
    }
}

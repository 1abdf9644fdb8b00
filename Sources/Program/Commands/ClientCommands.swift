package import ArgumentParser
package import AviaryKit
import Foundation

/// What the program needs to know about the commands that talk to an ensemble over HTTP.
package enum ClientCommands {
    /// `proxy` is the one command that needs an HTTP server.
    package static func groups(proxy: any ParsableCommand.Type) -> [CommandGroup] {
        [
            CommandGroup(
                name: "Data",
                subcommands: [
                    GetCommand.self, SetCommand.self, CreateCommand.self, RemoveCommand.self,
                    CopyCommand.self, MoveCommand.self,
                    ListCommand.self, TreeCommand.self, WatchCommand.self, EventsCommand.self,
                    FindCommand.self, SizeCommand.self,
                ]),
            CommandGroup(
                name: "Configuration",
                subcommands: [
                    EditCommand.self, DiffCommand.self, ApplyCommand.self, ExecCommand.self,
                    RenderCommand.self,
                ]),
            CommandGroup(
                name: "Coordination",
                subcommands: [
                    LockCommand.self, ElectCommand.self, RegisterCommand.self, LocksCommand.self,
                    SessionsCommand.self,
                ]),
            CommandGroup(
                name: "History",
                subcommands: [
                    HistoryCommand.self, UndoCommand.self, RollbackCommand.self, ForgetCommand.self,
                ]),
            CommandGroup(
                name: "Access",
                subcommands: [
                    LoginCommand.self, proxy, WhoAmICommand.self, ContextCommand.self,
                    AccessCommand.self, ProtectCommand.self,
                    ClientsCommand.self, QuotaCommand.self,
                ]),
            CommandGroup(
                name: "Cluster",
                subcommands: [
                    StatusCommand.self, MembersCommand.self, InviteCommand.self,
                    RecoveryCommand.self,
                ]),
        ]
    }

    /// These share their group with commands of the server.
    package static let ofBackups: [any ParsableCommand.Type] = [
        SnapshotCommand.self, ExportCommand.self, ImportCommand.self,
    ]

    /// The part of `--help` that lists the exit statuses.
    package static let exitStatusHelp = AviaryError.help

    /// Only the program can read a node's configuration.
    @TaskLocal package static var localNodes: (any LocalNodes)?

    /// Does not return if this process was started as the `Watchdog` of another command.
    package static func runWatchdogIfRequested() { Watchdog.runIfRequested() }

    /// Ends the program because its arguments are wrong.
    package static func refuseArguments(_ reason: String) -> Never {
        printNotice(reason)
        exit(AviaryError.Kind.usage.exitStatus)
    }
}

/// Finds a node on this machine.
package protocol LocalNodes: Sendable {
    /// The administrator's connection to the node in a folder, or else to the package's service. Nil if
    /// there is no such service. Without `anyService`, only a managed one counts, or for root
    /// a single node at the default address.
    func connection(in folder: String?, anyService: Bool) throws(AviaryError) -> ConnectionSettings?
}

package func machineName() -> String {
    var name = [UInt8](repeating: 0, count: 256)
    gethostname(&name, name.count - 1)
    return String(decoding: name.prefix { $0 != 0 }, as: UTF8.self)
}

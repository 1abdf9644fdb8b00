import ArgumentParser
import Foundation
import Jute
import Node
import NodeCore
import SetUp
import Settings
import Storage
import Text
import Zab
import ZnodeTree

/// Works on configuration files, without starting a node.
struct ConfigCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "config", abstract: "Check a configuration, or list all settings.",
        subcommands: [Check.self, Reference.self])

    struct Check: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract:
                "Check a configuration, and the certificates, tokens and folders that it names.",
            discussion: """
                Reads the file and the environment as `aviary serve` would, and changes nothing. \
                Run it as the node's user, in the node's working directory. If dataDir belongs to \
                the user aviary, root checks as that user. The exit status is 0 if a node would \
                work with the configuration, and otherwise 1.

                  aviary config check /etc/aviary/aviary.cfg
                """)

        @Argument(help: "The configuration file.", completion: .file())
        var file: String

        @Argument(parsing: .allUnrecognized, help: "Any key as a flag, such as --myid 2.")
        var settings: [String] = []

        func run() {
            var draft = Preflight.draft(file: file, arguments: settings)
            if becomeServiceUser(ifOwning: draft.configuration.dataDirectory) {
                draft = Preflight.draft(file: file, arguments: settings)
            }
            let preflight = Preflight(draft, file: file)
            let configuration = preflight.configuration
            let web = configuration.http.web
            web.warnings(now: Int(Node.wallClock / 1_000)).forEach(warn)
            // A node only warns of these, because it can load other certificates while it runs.
            preflight.report(
                adding: SecurityFiles.problemsAmongMembers(of: configuration)
                    + [web.problem, closedPlainPort(of: configuration)].compactMap(\.self))
            let count = configuration.members.servers.count
            let place = count > 1 ? "node \(configuration.myID) of \(count)" : "a single node"
            let scheme = configuration.http.certificate == nil ? "http" : "https"
            print(
                """
                \(file) is valid: \(place), at \(scheme)://\(configuration.http.address), with its \
                data in \(configuration.dataDirectory)\(preflight.isEmpty ? " (none yet)" : "")
                """.printable)
        }

        /// A node that was set up by hand starts with such a port, but refuses its clients. Only the data
        /// tell whether access is replicated.
        private func closedPlainPort(of configuration: Configuration) -> String? {
            guard !configuration.ensemble.isManaged,
                let problem = configuration.clients.plainPortProblem
            else { return nil }
            do throws(StorageError) {
                let data = try DataDirectory(configuration.folders, on: PosixDisk(), readOnly: true)
                let isReplicated =
                    try data.readableTree(skippingDamage: true)?.hasAccessList == true
                return isReplicated ? "\(file): clientPort: \(problem)" : nil
            } catch {
                // `Preflight` reports folders that cannot be used.
                return nil
            }
        }

        /// Root can read files that the package's service cannot.
        private func becomeServiceUser(ifOwning folder: String) -> Bool {
            var status = stat()
            guard geteuid() == 0, let user = getpwnam("aviary")?.pointee,
                stat(folder, &status) == 0,
                status.st_uid == user.pw_uid
            else { return false }
            return initgroups("aviary", user.pw_gid) == 0 && setgid(user.pw_gid) == 0
                && setuid(user.pw_uid) == 0
        }
    }

    struct Reference: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List all settings, as Markdown.")

        func run() {
            print(
                """
                # Settings

                `aviary config reference` writes this page from the code.

                A setting can be a line `key=value` in the configuration file, a flag, or an \
                environment variable. For the key `http.tls.clientCA`, the flag is \
                `--http-tls-client-ca` and the variable is `AVIARY_HTTP_TLS_CLIENT_CA`. A flag \
                overrides a variable, and both override the file. [Values and files](values.md) has the \
                forms of durations and sizes, and the format of the file.

                SIGHUP applies new values of `http.cors.origins`, `http.rate.max` and the keys that begin with `log.`. All other keys need a \
                restart.
                """)
            for (title, rows) in Configuration.reference {
                print("\n## \(title)\n\n| key | default | meaning |\n|---|---|---|")
                for row in rows {
                    let cells = ["`\(row.name)`", row.note ?? row.defaultText ?? "", row.summary]
                    print(
                        "| " + cells.map { $0.replacing("|", with: "\\|") }.joined(separator: " | ")
                            + " |")
                }
            }
        }
    }
}

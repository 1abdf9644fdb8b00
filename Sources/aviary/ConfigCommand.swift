import ArgumentParser
import Foundation
import Jute
import Logging
import Node
import Zab

/// Works on configuration files, without starting a node.
struct ConfigCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "config", abstract: "Check a configuration, or list all settings.",
        subcommands: [Check.self, Reference.self])

    struct Check: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Check a configuration, and the certificates and tokens that it names.",
            discussion: """
                Reads the file and the environment as `aviary serve` would, and changes nothing. \
                Run it as the node's user, in the node's working directory. The exit status is 0 \
                if a node would accept the configuration, and otherwise 1.

                  aviary config check /etc/aviary/aviary.cfg
                """)

        @Argument(help: "The configuration file.", completion: .file())
        var file: String

        @Argument(parsing: .allUnrecognized, help: "Any key as a flag, such as --myid 2.")
        var settings: [String] = []

        func run() {
            let configuration = Configuration.loadOrExit(file: file, arguments: settings)
            OutputLogHandler.configure(Configuration.Output(format: .text))
            do {
                let logger = Logger(label: "aviary") { _ in OutputLogHandler() }
                try Security(configuration).checkOwnCertificate(logger: logger)
            } catch {
                fail(error)
            }
            let count = configuration.members.servers.count
            let place = count > 1 ? "node \(configuration.myID) of \(count)" : "a single node"
            let scheme = configuration.http.certificate == nil ? "http" : "https"
            print(
                """
                \(file) is valid: \(place), at \(scheme)://\(configuration.http.address), with its \
                data in \(configuration.dataDirectory)
                """)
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
                overrides a variable, and both override the file. Durations are written as `500ms`, \
                `30s`, `5m`, `2h` or `7d`, unless the meaning names another unit.

                SIGHUP applies new values of the keys that begin with `log.`. All other keys need a \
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

extension Configuration {
    /// Like `load`, with the environment of this process. Prints the warnings. After an error, ends
    /// the program.
    static func loadOrExit(file: String?, arguments: [String]) -> Configuration {
        do throws(ConfigurationError) {
            let (configuration, warnings) = try load(
                file: file, environment: ProcessInfo.processInfo.environment, arguments: arguments)
            for warning in warnings { writeLine("aviary: warning: \(warning)", to: STDERR_FILENO) }
            return configuration
        } catch {
            fail(error)
        }
    }
}

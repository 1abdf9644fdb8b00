import ArgumentParser
import AviaryKit
import JSON
import Text

struct ContextCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "context",
        abstract: "Save the nodes and credentials of an ensemble under a name.",
        discussion: """
            The contexts are in ~/.config/aviary/contexts.json, which only you can read.

              aviary context save prod --endpoints a,b,c --cacert ca.pem --token @prod.token
              aviary status --context prod
              aviary context use prod
            """,
        subcommands: [List.self, Save.self, Use.self, Run.self, Remove.self],
        defaultSubcommand: List.self)

    struct List: ContextSubcommand {
        static let configuration = CommandConfiguration(abstract: "Show the contexts.")

        func execute() throws(AviaryError) {
            let saved = try Contexts.atStart.get()
            if saved.contexts.isEmpty {
                return output(
                    line: "There is no context. `aviary login` or `aviary context save` makes one.")
            }
            let rows = saved.contexts.sorted { $0.key < $1.key }.map { name, context in
                [name, name == saved.current ? "yes" : "no", context.endpoints ?? "-"].map {
                    oneLine(Array($0.utf8))
                }
            }
            output(table: [["NAME", "DEFAULT", "NODES"]] + rows)
        }
    }

    struct Save: ContextSubcommand {
        static let configuration = CommandConfiguration(
            abstract: "Save these options as a context, or replace it. Variables are not saved.",
            discussion: """
                With --context, the other options come from that context. This changes only the nodes:

                  aviary context save prod --context prod --endpoints a,b,d
                """)
        @Argument(help: "The name of the context.") var name: String
        @Option(help: "The default of --values in this context.") var values: Document.Values?
        @OptionGroup(title: "Connection") var connection: ConnectionOptions

        func validate() throws {
            if name.isEmpty { throw ValidationError("The name must not be empty.") }
            if connection.endpoints == nil {
                throw ValidationError("Name the nodes with --endpoints.")
            }
            if connection.timeout != nil || connection.dir != nil {
                throw ValidationError("A context cannot have --dir or --timeout.")
            }
        }

        func execute() throws(AviaryError) {
            var context = connection.flags.withAbsolutePaths
            context.values = values?.rawValue
            if let earlier = connection.context {
                context = context.overriding(saved: try Contexts.atStart.get().context(earlier))
            }
            // The token may come from a pipe, which can be read only once.
            context.token = try context.token.map(readToken)
            _ = try context.client(timeout: nil)
            try Contexts.change { $0.contexts[name] = context }
        }
    }

    struct Use: ContextSubcommand {
        static let configuration = CommandConfiguration(
            abstract: "Choose the context of commands that name no nodes.")
        @Argument(help: "The name of the context.") var name: String?
        @Flag(help: "Have no default context.") var none: Bool = false
        @Option(help: "Also save this default of --values in the context.") var values:
            Document.Values?

        func validate() throws {
            if none == (name != nil) { throw ValidationError("Give a name or --none.") }
        }

        func execute() throws(AviaryError) {
            try Contexts.change { saved throws(AviaryError) in
                if let name { _ = try saved.context(name) }
                if let name, let values { saved.contexts[name]?.values = values.rawValue }
                saved.current = name
            }
            if name != nil { ConnectionOptions.warnOfOverridingVariables() }
        }
    }

    struct Run: ClientCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Run a program with the nodes and credentials of your context as variables.",
            discussion: "  aviary context run -- python3 app.py")
        @OptionGroup(title: "Connection") var connection: ConnectionOptions
        @Argument(parsing: .postTerminator, help: "The command, after --.") var command: [String] =
            []

        func validate() throws {
            if command.isEmpty { throw ValidationError("The command is missing: add -- COMMAND.") }
        }

        func run(_ client: EnsembleClient) async throws(AviaryError) {
            var variables = try connection.childVariables(lending: .token)
            // Node reads only one file, and a company's proxy often needs it already.
            if let earlier = environment("NODE_EXTRA_CA_CERTS"),
                let own = try connection.effectiveConnection().cacert, own != earlier
            {
                do {
                    let both = try [earlier, own].flatMap {
                        PEM.certificates(
                            in: try readInput("@" + $0, as: TextDecoder.utf8WithoutZeros))
                    }
                    variables["NODE_EXTRA_CA_CERTS"] = try Contexts.save(
                        authorities: both.flatMap(PEM.text))
                } catch {
                    printNotice(
                        "warning: the ensemble's CA could not be added to NODE_EXTRA_CA_CERTS: \(error)"
                    )
                }
            }
            let supervisor = Supervisor(.server)
            await supervisor.run { [variables] in
                try await supervisor.start(command, variables).wait()
            }
        }
    }

    struct Remove: ContextSubcommand {
        static let configuration = CommandConfiguration(
            abstract: "Delete a context. Its token stays valid.")
        @Argument(help: "The name of the context.") var name: String

        func execute() throws(AviaryError) {
            try Contexts.change { saved throws(AviaryError) in
                _ = try saved.context(name)
                saved.contexts[name] = nil
                if saved.current == name { saved.current = nil }
            }
        }
    }
}

protocol ContextSubcommand: ParsableCommand {
    func execute() throws(AviaryError)
}

extension ContextSubcommand {
    func run() {
        do { try execute() } catch { error.exit() }
    }
}

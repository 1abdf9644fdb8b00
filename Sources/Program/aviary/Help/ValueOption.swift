import ArgumentParser
import Foundation
import Settings
import Zab

/// An option that takes a value: one row of a command's table of options.
struct ValueOption {
    /// Its spellings, such as `--endpoints` and `-e`. Messages use the first one.
    let names: [String]
    /// Whether all values count if the option is repeated.
    var isRepeating: Bool = false
    /// Whether the option means true without a value.
    var isSwitch: Bool = false
    var mayBeSecret: Bool = true
    /// A sentence on how to give several values, if there is a way.
    var advice: String?
}

extension ValueOption {
    /// The options of a command. This reads the command's whole help, so it is slow.
    /// Numbered settings such as `--server-3` get a row if they are among the typed `spellings`.
    static func table(of command: any ParsableCommand.Type, spellings: [String] = []) throws
        -> [ValueOption]
    {
        let dump = try JSONDecoder().decode(HelpDump.self, from: Data(command._dumpHelp().utf8))
        let arguments = dump.command.arguments
        let declared = arguments.filter { $0.kind == "option" }.map(ValueOption.init(declared:))
        // Such a command takes each setting as a flag.
        guard arguments.contains(where: { $0.parsingStrategy == "allUnrecognized" }) else {
            return declared
        }
        let numbered = Set(spellings).sorted().filter { spelling in
            MembershipLines.families.contains { spelling.hasPrefix("--\($0)-") }
        }
        return declared + ConfigurationKey.all.map(ValueOption.init(setting:))
            + numbered.map { ValueOption(names: [$0], mayBeSecret: false) }
    }

    /// The placeholders of the help whose values a message may show. All others count as secrets, so
    /// that a new option is safe: tokens, passwords, invitations, free text and shell commands.
    private static let publicPlaceholders: Set<String> = [
        "a,b", "a,b,c", "address", "aliases", "audience", "claim", "client-port", "clients",
        "config", "data", "data-log-dir", "days", "depth", "duration", "election-port", "file",
        "folder", "host[:quorumPort:electionPort]", "http-port", "limit", "lock", "moment", "n",
        "name", "nodes", "number", "octal",
        "output", "port", "quorum-port", "signal", "since", "size", "tls", "to", "types", "url",
    ]

    private init(declared argument: HelpDump.Argument) {
        let names = (argument.names ?? []).map { ($0.kind == "long" ? "--" : "-") + $0.name }
        self.init(names: names.sorted { $0.count > $1.count }, isRepeating: argument.isRepeating)
        let placeholder = argument.valueName ?? ""
        mayBeSecret = argument.allValues == nil && !Self.publicPlaceholders.contains(placeholder)
        if placeholder.contains(",") || argument.abstract?.contains("separated by commas") == true {
            advice = listAdvice
        } else if placeholder == "line" {
            advice = "For several commands, write \(self.names[0]) 'A && B'"
        } else if names == ["--check"] {
            advice = "For several checks, write --check-command 'A && B'"
        } else if names == ["--audience"] {
            advice = "For another audience, trust the URL under a second name"
        }
    }

    private init(setting key: ConfigurationKey) {
        self.init(names: [key.flag], isSwitch: key.isFlag, mayBeSecret: key.isSecret)
        if key.isList { advice = listAdvice }
    }

    private var listAdvice: String { "For several values, write \(names[0]) a,b,c" }
}

/// The part of ArgumentParser's help in JSON that describes a command's arguments.
private struct HelpDump: Decodable {
    struct Command: Decodable {
        let arguments: [Argument]
    }

    struct Argument: Decodable {
        let kind: String
        let names: [Name]?
        let valueName: String?
        let allValues: [String]?
        let abstract: String?
        let isRepeating: Bool
        let parsingStrategy: String
    }

    struct Name: Decodable {
        let kind: String
        let name: String
    }

    let command: Command
}

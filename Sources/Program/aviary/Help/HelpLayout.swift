import ArgumentParser

/// Puts first in a help text what a reader needs first. ArgumentParser's own order is fixed.
enum HelpLayout {
    /// The long sections, and how the short help of a command names them.
    private static let appendices: [(heading: String, summary: String)] = [
        ("CONNECTION:", "Connection options, such as --endpoints and --token"),
        ("SETTINGS:", "Every setting as a flag"),
    ]

    /// The help of `aviary` itself, with one line for each command.
    static func overview(of root: CommandConfiguration) -> String {
        // The discussion has the first commands to try, and after an empty line the exit statuses.
        let discussion = root.discussion.split(separator: "\n\n", maxSplits: 1).map(String.init)
        var lines = [
            "Aviary is \(root.abstract) It is a replicated key-value store for",
            "configuration, service discovery, locks and leader election.", "", "GETTING STARTED:",
        ]
        lines += discussion.prefix(1) + ["", "USAGE: aviary <command> [--help] | --version"]
        for group in root.groupedSubcommands {
            lines.append("\(group.name.uppercased()) COMMANDS:")
            lines += group.subcommands.map { command in
                let name = command._commandName
                // The command's own help names the role that it needs.
                let purpose = command.configuration.abstract.replacing(/\ \(\w+\)\.$/, with: ".")
                return "  " + name + String(repeating: " ", count: 14 - name.count) + purpose
            }
        }
        return (lines + [""] + discussion.dropFirst()).joined(separator: "\n")
    }

    /// Joins the indented lines of the discussion that ArgumentParser has wrapped. They are examples,
    /// and must stay whole to be pasted.
    ///
    /// ArgumentParser wraps a discussion by replacing spaces with line breaks. So each line has the
    /// same offset in `help` as in `unwrapped`, which is the same help for a very wide terminal.
    static func joiningExamples(in help: String, unwrapped: String) -> String {
        var rest = help[...]
        var lines: [Substring] = []
        for line in unwrapped.split(separator: "\n", omittingEmptySubsequences: false) {
            if line.hasPrefix("USAGE:") || line.hasPrefix("SETTINGS:") { break }
            lines.append(line.hasPrefix("  ") ? line : rest.prefix(line.count))
            rest = rest.dropFirst(line.count + 1)
        }
        lines.append(rest)
        return lines.joined(separator: "\n")
    }

    /// Moves the long sections of a command's help to its end. Unless `isComplete`, one line stands for each.
    static func arranged(_ help: String, isComplete: Bool) -> String {
        var paragraphs = help.split(separator: "\n\n").map {
            $0.split(separator: "\n").joined(separator: "\n")
        }
        let words = help.firstMatch(of: /USAGE:\s+aviary((?: [a-z][a-z-]*)*)/)?.1 ?? ""
        for (heading, summary) in appendices {
            guard let index = paragraphs.firstIndex(where: { $0.hasPrefix(heading) }) else {
                continue
            }
            let section = paragraphs.remove(at: index)
            paragraphs.append(isComplete ? section : "\(summary): aviary help\(words)")
        }
        return paragraphs.joined(separator: "\n\n")
    }
}

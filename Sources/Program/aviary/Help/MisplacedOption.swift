import ArgumentParser

/// Advice for an option before the name of a command, where etcdctl and kubectl accept it.
enum MisplacedOption {
    /// Nil if no option precedes a command. Takes arguments that the parser has refused.
    static func advice(for arguments: [String], root: any ParsableCommand.Type) -> String? {
        var command = root
        var names = ["aviary"]
        var followsOption = false
        var isMisplaced = false
        for word in arguments.prefix(while: { $0 != "--" }) {
            let subcommands = command.configuration.subcommands
            if let subcommand = subcommands.first(where: { $0._commandName == word }) {
                command = subcommand
                names.append(word)
                isMisplaced = followsOption
            } else if word.hasPrefix("-") {
                followsOption = true
            }
        }
        if isMisplaced {
            return "Options follow the command. Put them after `\(names.joined(separator: " "))`."
        }
        // The command is missing, or has the name that another tool gives it.
        return followsOption && names.count == 1
            ? "Options follow the command, as in `aviary get /app --endpoints a,b,c`." : nil
    }
}

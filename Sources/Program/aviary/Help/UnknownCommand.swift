/// What the user may have meant by a word that is no command.
enum UnknownCommand {
    /// The words of etcdctl, Consul and zkCli.
    private static let counterparts: [String: String] = [
        "put": "set", "del": "rm", "delete": "rm", "remove": "rm", "list": "ls",
        "backup": "snapshot", "copy": "cp", "move": "mv", "rename": "mv",
        "start": "serve", "version": "--version",
    ]

    /// These commands can delete data, so a similar spelling is no reason to suggest them.
    private static let destructive: Set<String> = [
        "rm", "mv", "forget", "undo", "rollback", "restore",
    ]

    static func message(for word: String, commands: [String]) -> String {
        "there is no command '\(word)'. " + (advice(for: word, commands: commands) ?? "")
            + "`aviary --help` lists all commands."
    }

    private static func advice(for word: String, commands: [String]) -> String? {
        func distance(_ command: String) -> Int {
            Array(command).difference(from: Array(word)).count
        }
        let similar = commands.filter {
            !destructive.contains($0) && abs($0.count - word.count) <= 1 && distance($0) <= 2
        }
        let guess = counterparts[word] ?? similar.min { distance($0) < distance($1) }
        return guess.map { "Did you mean `\($0)`? " }
    }
}

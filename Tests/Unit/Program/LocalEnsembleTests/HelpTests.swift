import ArgumentParser
import Testing

@testable import aviary

@Suite struct HelpTests {
    @Test func `the overview begins with what Aviary is and how to start, and fits a terminal`() {
        let lines = HelpLayout.overview(of: Aviary.configuration).split(separator: "\n")
        #expect(lines[0].contains("key-value store"))
        #expect(lines[3].hasPrefix("  aviary local "))
        #expect(lines[9].hasPrefix("  get "))
        #expect(lines.filter { $0.count > 80 } == [])
    }

    @Test(arguments: [
        (true, "CONNECTION:\n  --token"),
        (false, "Connection options, such as --endpoints and --token: aviary help access add"),
    ])
    func `a command's own options come first`(isComplete: Bool, end: String) {
        let usage = "USAGE: aviary access add <name>\n\n"
        let help = usage + "CONNECTION:\n  --token\n\nOPTIONS:\n  --own\n"
        #expect(
            HelpLayout.arranged(help, isComplete: isComplete) == usage + "OPTIONS:\n  --own\n\n"
                + end)
    }

    @Test func `examples are joined, and other lines stay wrapped`() {
        let help = HelpLayout.joiningExamples(
            in: "Some\nprose.\n\n  aviary\nget /a\n\nUSAGE: get\n  --own Its\n        help.\n",
            unwrapped: "Some prose.\n\n  aviary get /a\n\nUSAGE: get\n  --own Its help.\n")
        #expect(
            help == "Some\nprose.\n\n  aviary get /a\n\nUSAGE: get\n  --own Its\n        help.\n")
    }

    @Test(arguments: [("put", "set"), ("member", "members"), ("gte", "get"), ("xyzzy", nil)])
    func `an unknown command gets one guess`(word: String, guess: Substring?) {
        let message = UnknownCommand.message(for: word, commands: ["set", "get", "members"])
        #expect(message.firstMatch(of: /mean `(\w+)`/)?.1 == guess)
    }

    private static let commands = Aviary.configuration.subcommands.map { $0._commandName }

    @Test(arguments: [("move", "mv"), ("rename", "mv"), ("copy", "cp")])
    func `a word for moving or copying leads to its command`(word: String, command: String) {
        #expect(UnknownCommand.message(for: word, commands: Self.commands).contains("`\(command)`"))
    }

    @Test(arguments: ["vm", "r", "arm", "forgot", "redo", "und", "rolback", "restor"])
    func `a spelling never suggests a command that deletes`(word: String) {
        let message = UnknownCommand.message(for: word, commands: Self.commands)
        #expect(!message.contains(/`(rm|forget|undo|rollback|restore)`/))
    }

    @Test(arguments: [
        ("--endpoints a get /a", "aviary get"), ("--json -e=a members list", "aviary members list"),
        ("access --token x add web read", "aviary access add"),
        ("--endpoints a put /a 1", "aviary get /app --endpoints a,b,c"),
        ("get /a --wrong ls", nil), ("access add web --wrong", nil), ("access --wrong -- add", nil),
    ])
    func `an option before its command gets advice`(line: String, shown: Substring?) {
        let words = line.split(separator: " ").map(String.init)
        let advice = MisplacedOption.advice(for: words, root: Aviary.self)
        #expect(advice?.firstMatch(of: /`(.*)`/)?.1 == shown)
    }
}

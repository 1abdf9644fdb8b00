import ArgumentParser
import Settings
import Testing

@testable import aviary

@Suite struct RepeatedOptionsTests {
    /// The mistakes for a line that the parser accepts.
    private func mistakes(_ line: String) throws -> [String] {
        let words = line.split(separator: " ").map(String.init)
        let command = type(of: try Aviary.parseAsRoot(words))
        let repeated = RepeatedOptions(in: words)
        guard repeated.arePossible else { return [] }
        return repeated.mistakes(
            for: try ValueOption.table(of: command, spellings: repeated.spellings))
    }

    private func descendants(of command: any ParsableCommand.Type) -> [any ParsableCommand.Type] {
        [command] + command.configuration.subcommands.flatMap(descendants)
    }

    @Test func `the message has the option, its values and the form for several`() throws {
        #expect(
            try mistakes("lock /job -e a:1 --endpoints=b:1 -e a:1 -e=c:1 -- ./job") == [
                "--endpoints takes one value, but has 3: 'a:1', 'b:1', 'c:1'. For several values, write --endpoints a,b,c"
            ])
    }

    @Test(arguments: [
        ("history /a -n 1 --limit 2", "'1', '2'. Keep one of them"),
        ("rm /a -re a -fe b", "'a', 'b'. For several values, write --endpoints a,b,c"),
        ("register /a x --check tcp://a:1 --check http://b/up", "--check-command 'A && B'"),
        ("register /a x --check-command a --check-command b", "--check-command 'A && B'"),
        ("events --types created --types deleted", "write --types a,b,c"),
        ("certificates d --nodes a --nodes b", "write --nodes a,b,c"),
        ("local --nodes 1 --nodes 3", "'1', '3'. Keep one of them"),
        ("access trust a https://a --audience x --audience y", "under a second name"),
        ("access --timeout 1s --timeout 2s", "'1s', '2s'. Keep one of them"),
        ("serve --http-hosts a --http-hosts=b", "write --http-hosts a,b,c"),
        (
            "serve --http-insecure --myid 1 --http-insecure false",
            "'true', 'false'. Keep one of them"
        ),
        (
            "config check f --server-1 a:1:2 --server-2 b:1:2 --server-1 c:1:2",
            "'a:1:2', 'c:1:2'. Keep one of them"
        ),
        (
            "get /a --cert a\u{1B}[2J\r\nb --cert c",
            #"'a\u001b[2J\u000d\nb', 'c'. Keep one of them"#
        ),
        (
            "get /a -e http://a:1/path?key -e b",
            "'http://a:1/…', 'b'. For several values, write --endpoints a,b,c"
        ),
    ])
    func `two values are one mistake`(line: String, end: String) throws {
        let mistakes = try mistakes(line)
        #expect(mistakes.map { $0.hasSuffix(end) } == [true], "\(mistakes)")
    }

    @Test(arguments: [
        "get /a -e a --endpoints a", "get /a --json --json", "lock /a -e a -- grep -e b -e c",
        "set /a -e a -- -e", "set /a 1 -m -e -e a", "set /a 1 -m --token --token a",
        "exec /a --allow A --allow B -- env", "invite -e a --expires 1h",
        "serve --http-insecure --http-insecure=true", "serve --server-1 a:1:2 --server-2 b:1:2",
    ])
    func `nothing is lost, so nothing is refused`(line: String) throws {
        #expect(try mistakes(line) == [])
    }

    @Test(arguments: [
        "get /a --token HUSH --token HUSH2", "get /a --user a:HUSH --user=a:HUSH2",
        "recovery --held-token HUSH --held-token b", "invite --cancel HUSH --cancel b",
        "elect /a --value HUSH --value b -- true", "set /a 1 -m HUSH -m b",
        "get /a -e https://a:HUSH@b -e c", "get /a -e https://a:HUSH/?,@b -e c",
        "get /a -e a:1?key=HUSH -e c", "get /a -e a,https://b/HUSH -e c",
        "register /a x --check http://a/HUSH --check http://b",
        "register /a x --check http://a?to=b@HUSH --check http://b",
        "register /a x --check-command HUSH --check-command b",
        "serve --http-token HUSH --http-token b", "get /a --key=-----BEGIN-HUSH --key b",
        "serve --data-dir --http-token=HUSH --data-dir b",
        "init --address a --http-tls-password HUSH --http-tls-password b",
    ])
    func `no message has a secret`(line: String) throws {
        #expect(try mistakes(line).map { $0.contains("HUSH") } == [false])
    }

    @Test(arguments: ["get /a", "rm -rf /a --endpoints a --token b", "lock /a -e a -- grep -e b"])
    func `an ordinary line needs no table`(line: String) {
        #expect(!RepeatedOptions(in: line.split(separator: " ").map(String.init)).arePossible)
    }

    @Test func `every option of every command is refused in all its spellings`() throws {
        var hidden: Set<String> = []
        var repeating: Set<String> = []
        for command in descendants(of: Aviary.self) {
            let table = try ValueOption.table(of: command)
            // Only the table of the last command in a line is read.
            #expect(command.configuration.subcommands.isEmpty || table.isEmpty)
            for option in table {
                for spelling in option.names {
                    let name = option.names[0]
                    let repeated = RepeatedOptions(in: [spelling, "one", "\(name)=two"])
                    let mistakes = repeated.mistakes(for: table)
                    #expect(repeated.arePossible, "\(command) \(spelling)")
                    #expect(mistakes.count == (option.isRepeating ? 0 : 1), "\(command) \(name)")
                    guard let mistake = mistakes.first else {
                        repeating.insert(name)
                        continue
                    }
                    #expect(mistake.hasPrefix("\(name) takes one value"))
                    if !mistake.contains("'one'") { hidden.insert(name) }
                }
            }
        }
        #expect(repeating == ["--acl", "--allow", "--claim", "--except", "--rights"])
        #expect(
            hidden.subtracting(ConfigurationKey.all.filter(\.isSecret).map(\.flag)) == [
                "--cancel", "--check", "--check-command", "--held-token", "--message", "--prefix",
                "--reason", "--token", "--user", "--value",
            ])
    }
}

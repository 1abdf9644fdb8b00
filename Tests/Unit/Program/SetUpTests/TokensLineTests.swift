import Testing

@testable import SetUp

@Suite struct TokensLineTests {
    @Test(
        arguments: [
            (nil, "new file"), ("other read CN=o", nil), ("web read CN=old", "stays valid"),
            ("web write CN=old", "other rights"),
        ] as [(String?, String?)])
    func `adding a line warns of slips`(content: String?, words: String?) throws {
        let line = try TokensLine(name: "web", proof: "CN=web", rights: ["read"])
        let warning = line.warning(addedTo: "tokens", content.map { Array($0.utf8) })
        #expect(words.map { warning?.contains($0) == true } ?? (warning == nil))
    }

    @Test(arguments: [("revoke", true), ("List", true), ("deploy", false)])
    func `a name that looks like a subcommand gets a warning`(name: String, isWarned: Bool) throws {
        #expect(
            try (TokensLine(name: name, proof: "CN=a", rights: ["admin"]).warningOfName != nil)
                == isWarned)
    }
}

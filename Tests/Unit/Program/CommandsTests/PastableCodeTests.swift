import AviaryKit
import Testing

@testable import Commands

struct PastableCodeTests {
    let fields: [[UInt8]] = [Array("https://a:7181".utf8), Array(0...255), []]

    @Test(arguments: [
        ("", ""), ("\u{FEFF}", "\r\n"), ("sudo aviary join ", " --address ADDRESS\n"), ("“", "”"),
    ])
    func `a code is found in what people paste`(before: String, after: String) throws {
        #expect(
            try PastableCode.invitation.fields(
                in: before + PastableCode.invitation.text(fields) + after) == fields)
    }

    @Test func `a shortened code and one of the other kind are refused`() {
        let text = PastableCode.invitation.text(fields)
        for length in 0..<text.count {
            #expect(throws: AviaryError.self) {
                try PastableCode.invitation.fields(in: String(text.prefix(length)))
            }
        }
        let error = #expect(throws: AviaryError.self) { try PastableCode.login.fields(in: text) }
        #expect(error?.description == "this code is for `aviary join`")
    }

    @Test func `a login neither reads a file nor replaces another ensemble`() throws {
        let code = LoginCode(ensemble: "prod", nodes: "a", token: "@secret", authorities: [])
        #expect(throws: AviaryError.self) { try LoginCode(argument: code.text) }
        var saved = Contexts()
        try saved.logIn(
            ConnectionSettings(endpoints: "a", cacert: "one"), as: "prod", isNamedByUser: false)
        try saved.logIn(
            ConnectionSettings(endpoints: "b", cacert: "one"), as: "prod", isNamedByUser: false)
        let other = ConnectionSettings(endpoints: "c", cacert: "two")
        #expect(throws: AviaryError.self) {
            try saved.logIn(other, as: "prod", isNamedByUser: false)
        }
        try saved.logIn(other, as: "test", isNamedByUser: true)
        #expect(saved.current == "prod" && saved.contexts["prod"]?.endpoints == "b")
    }
}

import Jute
import Testing

struct IdentityTests {
    @Test(arguments: [
        ("alice", "alicf"), ("alice", "alice2"), ("\u{E9}", "e\u{301}"),
        // The Kelvin sign is another spelling of a letter of ASCII.
        ("K", "\u{212A}"),
    ])
    func `identities are equal only if they have the same bytes`(one: String, other: String) {
        func user(_ id: String) -> Identity { Identity(scheme: "x509", id: id) }
        #expect(user(one) == user(one) && user(other) == user(other))
        #expect(user(one) != user(other) && user(other) != user(one))
    }
}

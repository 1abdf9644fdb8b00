import AviaryKit
import Testing

@testable import Commands

@Suite struct ContextTests {
    static let prod = Connection(endpoints: "a,b", token: "saved", cacert: "/ca")
    static let none = Connection()

    func choose(_ flags: Connection, _ exported: Connection, _ name: String?) throws -> Connection {
        try Contexts.choose(flags: flags, exported: exported, name: name) {
            Contexts(current: "prod", contexts: ["prod": Self.prod])
        }
    }

    @Test(
        arguments: [
            (none, none, nil, prod),
            (none, Connection(endpoints: "x", token: "other"), "prod", prod),
            (none, Connection(endpoints: "x"), nil, Connection(endpoints: "x")),
            (
                Connection(endpoints: "y"), Connection(endpoints: "x", token: "t"), nil,
                Connection(endpoints: "y", token: "t")
            ),
            (
                none, Connection(token: "t"), nil,
                Connection(endpoints: "a,b", token: "t", cacert: "/ca")
            ),
            (
                Connection(cert: "c"), none, "prod",
                Connection(endpoints: "a,b", cacert: "/ca", cert: "c")
            ),
            (
                Connection(endpoints: "b:7181"), none, "prod",
                Connection(endpoints: "b:7181", token: "saved", cacert: "/ca")
            ),
        ] as [(Connection, Connection, String?, Connection)])
    func `flags, variables and contexts are combined`(
        flags: Connection, exported: Connection, name: String?, chosen: Connection
    ) throws {
        #expect(try choose(flags, exported, name) == chosen)
    }

    @Test(arguments: ["x", "a,x", "a:1", "http://a:7181"])
    func `a saved token goes to no other address`(endpoints: String) {
        #expect(throws: AviaryError.self) {
            try choose(Connection(endpoints: endpoints), Self.none, "prod")
        }
    }

    @Test func `a child gets no credentials of another ensemble`() {
        let variables = Self.prod.variables(over: Connection(user: "ann:pw", cacert: "/ca"))
        #expect(
            variables == ["AVIARY_ENDPOINTS": "a,b", "AVIARY_TOKEN": "saved", "AVIARY_USER": ""])
    }
}

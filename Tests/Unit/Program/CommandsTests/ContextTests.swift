import AviaryKit
import Testing

@testable import Commands

@Suite struct ContextTests {
    static let prod = ConnectionSettings(endpoints: "a,b", token: "saved", cacert: "/ca")
    static let none = ConnectionSettings()

    func choose(_ flags: ConnectionSettings, _ exported: ConnectionSettings, _ name: String?) throws
        -> ConnectionSettings
    {
        try Contexts.choose(flags: flags, exported: exported, name: name) {
            Contexts(current: "prod", contexts: ["prod": Self.prod])
        }
    }

    @Test(
        arguments: [
            (none, none, nil, prod),
            (none, ConnectionSettings(endpoints: "x", token: "other"), "prod", prod),
            (none, ConnectionSettings(endpoints: "x"), nil, ConnectionSettings(endpoints: "x")),
            (
                ConnectionSettings(endpoints: "y"), ConnectionSettings(endpoints: "x", token: "t"),
                nil,
                ConnectionSettings(endpoints: "y", token: "t")
            ),
            (
                none, ConnectionSettings(token: "t"), nil,
                ConnectionSettings(endpoints: "a,b", token: "t", cacert: "/ca")
            ),
            (
                ConnectionSettings(cert: "c"), none, "prod",
                ConnectionSettings(endpoints: "a,b", cacert: "/ca", cert: "c")
            ),
            (
                ConnectionSettings(endpoints: "b:7181"), none, "prod",
                ConnectionSettings(endpoints: "b:7181", token: "saved", cacert: "/ca")
            ),
        ] as [(ConnectionSettings, ConnectionSettings, String?, ConnectionSettings)])
    func `flags, variables and contexts are combined`(
        flags: ConnectionSettings, exported: ConnectionSettings, name: String?,
        chosen: ConnectionSettings
    ) throws {
        #expect(try choose(flags, exported, name) == chosen)
    }

    @Test(arguments: ["x", "a,x", "a:1", "http://a:7181"])
    func `a saved token goes to no other address`(endpoints: String) {
        #expect(throws: AviaryError.self) {
            try choose(ConnectionSettings(endpoints: endpoints), Self.none, "prod")
        }
    }

    @Test func `a child gets no credentials of another ensemble`() {
        let variables = Self.prod.variables(over: ConnectionSettings(user: "ann:pw", cacert: "/ca"))
        #expect(
            variables == ["AVIARY_ENDPOINTS": "a,b", "AVIARY_TOKEN": "saved", "AVIARY_USER": ""])
    }
}

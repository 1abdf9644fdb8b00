import AviaryKit
import Testing

@testable import Commands

@Suite struct ACLOptionsTests {
    @Test(arguments: [
        ("auth::cdrwa", ACLEntry(scheme: "auth")),
        ("ip:::1:r", ACLEntry(scheme: "ip", id: "::1", perms: [.read])),
        ("x509:CN=a,O=b:wr", ACLEntry(scheme: "x509", id: "CN=a,O=b", perms: [.read, .write])),
    ])
    func `an entry is read as in zkCli`(text: String, entry: ACLEntry) throws {
        #expect(try ACLOptions.entry(text) == entry)
    }

    @Test(arguments: [
        "world:anyone", "world:anyone:", "world:anyone:read", "digest:ann:secret:r",
        "auth:ann:secret:r",
    ])
    func `a wrong form and a password are refused`(text: String) {
        #expect(throws: (any Error).self) { try ACLOptions.entry(text) }
    }
}

import Access
import Pipeline
import TestSupport
import Testing

@testable import Settings
@testable import aviary

@Suite struct GatewayOptionsTests {
    private func options(_ lines: String) throws -> GatewayOptions {
        let scratch = try Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let file = try scratch.write("\(lines)\ndataDir=\(scratch.path)", to: "n1.cfg")
        return GatewayOptions(try Configuration.load(file: file).configuration)
    }

    @Test func `the audit log is in the data directory`() {
        #expect(GatewayOptions(Configuration()).audit.directory == "aviary-data/audit")
    }

    @Test(arguments: ["0.0.0.0", "::", "[::]", "192.168.1.4", "aviary.test", "127.0.0.1.test"])
    func `plain HTTP for other machines trusts nobody`(host: String) throws {
        let access = try options("http.address=\(host)\nhttp.insecure=true").access
        #expect(access.anonymous == .none && !access.trustsLocalClients)
    }

    @Test(arguments: [
        "http.token=0123456789", "http.tokens=t", "http.anonymous=write",
    ])
    func `a setting for access ends the trust in local clients`(line: String) throws {
        #expect(GatewayOptions(Configuration()).access.trustsLocalClients)
        #expect(try !options(line).access.trustsLocalClients)
    }

    @Test(arguments: ["http.tokens=t", "http.hosts=proxy.test"])
    func `a sign of other clients ends anonymous access on loopback`(line: String) throws {
        #expect(try options(line).access.anonymous == .none)
    }
}

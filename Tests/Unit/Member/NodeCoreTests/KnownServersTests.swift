import Jute
import Testing
import Zab

@testable import NodeCore

@Suite struct KnownServersTests {
    private func servers(_ hosts: [PeerID: String]) throws -> [Server] {
        try hosts.map { try Server(id: $0.key, parsing: "\($0.value):2888:3888") }
    }

    @Test(arguments: [true, false])
    func `a removed member is served for a minute, or without TLS for longer`(hasTLS: Bool) throws {
        var known = KnownServers(configured: try servers([1: "a", 4: "d"]), hasTLS: hasTLS)
        _ = known.update(try servers([1: "a", 2: "b"]), now: 0)
        let isLimited = known.update(try servers([1: "a"]), now: 1_000)
        #expect(isLimited == hasTLS)
        #expect(known.hosts(of: 2, now: 60_999) == ["b"])
        #expect(known.hosts(of: 2, now: 61_000) == (hasTLS ? [] : ["b"]))
        #expect(known.hosts(of: 4, now: 0) == (hasTLS ? [] : ["d"]))
        #expect(known.hosts(of: 9, now: 0).isEmpty)
    }

    @Test func `a member that is moving may have either host`() throws {
        var known = KnownServers(configured: [], hasTLS: true)
        _ = known.update(try servers([1: "old"]) + servers([1: "new"]), now: 0)
        #expect(known.hosts(of: 1, now: 0) == ["old", "new"])
        _ = known.update(try servers([1: "new"]), now: 1)
        #expect(known.hosts(of: 1, now: 1) == ["new"])
    }
}

import ClientTesting
import Jute
import Replica
import Testing
import ZnodeTree

@testable import ClientProtocol

@Suite struct WatchSummaryTests {
    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `the counters equal a count of all watches`(seed: UInt64) {
        let lone = LoneService()
        let connections = (0..<3).map { _ in lone.connect() }
        let paths: [ZnodePath] = ["/", "/a", "/a/b", "/c"]
        let modes: [WatchModes] = [.data, .children, .persistent, .recursive]
        let events: [WatchEvent] = [.created, .deleted, .dataChanged, .childrenChanged]
        var table = WatchTable()
        var state = seed

        func pick<Choice>(_ choices: [Choice]) -> Choice {
            state = state &* 6_364_136_223_846_793_005 &+ 1
            return choices[Int(state >> 33) % choices.count]
        }
        func counted(_ counts: (WatchModes) -> Bool) -> WatchSummary {
            let lists = connections.map { $0.watches.filter { counts($0.value) }.map(\.key) }
            return WatchSummary(
                connections: lists.count { !$0.isEmpty }, paths: Set(lists.joined()).count,
                watches: lists.joined().count)
        }

        for _ in 0..<300 {
            switch pick(Array(0..<10)) {
            case 0: table.removeAll(for: pick(connections))
            case 1, 2: table.remove(pick(modes), on: pick(paths), for: pick(connections))
            case 3, 4: _ = table.fire(pick(events), on: pick(paths))
            default: table.add(pick(modes), on: pick(paths), for: pick(connections))
            }
            #expect(table.summary == counted { _ in true })
            #expect(table.dataSummary == counted { $0 != .children })
        }
    }
}

@Suite struct ChildListTests {
    let lone = LoneService()

    func write(_ operations: [Operation], on client: ClientConnection) throws {
        lone.send(LoneService.request(.multi(operations)), on: client)
        lone.commit()
        try #require(try lone.takeReplies(of: client).map(\.error) == [.ok])
    }

    func create(_ path: String) -> Operation { .create(CreateOperation(path: ZnodePath(path))) }

    func fillFolder(on client: ClientConnection) throws -> Set<String> {
        let names = (0..<ChildListCache.minChildCount).map { "child-\($0)" }
        try write([create("/f")] + names.map { create("/f/\($0)") }, on: client)
        return Set(names)
    }

    func listFolder(on client: ClientConnection) throws -> Set<String> {
        let request = LoneService.request(8) { body in
            body.write(path: "/f")
            body.write(bool: false)
        }
        lone.send(request, on: client)
        var reader = JuteReader(try #require(try lone.takeReplies(of: client).first).body)
        let names = try (0..<reader.readInt()).map { _ in try reader.readStringBytes() }
        return Set(names.map { String(decoding: $0, as: UTF8.self) })
    }

    @Test func `a list is kept until a child changes, also if the count stays`() throws {
        let client = lone.connect()
        var names = try fillFolder(on: client)
        #expect(try listFolder(on: client) == names)
        #expect(lone.service.childLists.sizeBytes > 0)
        #expect(try listFolder(on: client) == names)

        try write([.delete(path: "/f/child-0", version: -1), create("/f/new")], on: client)
        names.formSymmetricDifference(["child-0", "new"])
        #expect(try listFolder(on: client) == names)
    }

    @Test func `a list ends when the state is replaced, or when nobody reads it`() throws {
        var client = lone.connect()
        _ = try fillFolder(on: client)
        _ = try listFolder(on: client)
        lone.service.closeSessions()
        #expect(lone.service.childLists.sizeBytes == 0)

        client = lone.connect()
        _ = try listFolder(on: client)
        lone.wait(121_000)
        #expect(lone.service.childLists.sizeBytes == 0)
    }

    @Test func `the lists stay within their limit`() throws {
        _ = try fillFolder(on: lone.connect())
        let version = ChildListCache.Version(
            try #require(lone.replica.served.read { $0.stat(of: "/f") }))
        let list = [UInt8](repeating: 1, count: 60)
        var cache = ChildListCache(maxBytes: 100)
        for path: ZnodePath in ["/a", "/b", "/a"] { cache.keep(list[...], of: path, at: version) }
        #expect(cache.sizeBytes == 62)
        #expect(cache.list(of: "/a", at: version) == list)
        #expect(cache.list(of: "/b", at: version) == nil)
    }
}

import ClientTesting
import Jute
import Replica
import Testing
import ZnodeTree

@testable import ClientProtocol

private func getData(_ path: ZnodePath, xid: Int32 = 1, watch: Bool = false) -> [UInt8] {
    LoneService.request(4, xid: xid) { body in
        body.write(path: path)
        body.write(bool: watch)
    }
}

private func setData(_ data: [UInt8], xid: Int32 = 1) -> [UInt8] {
    LoneService.request(.setData(path: "/", data: data, version: -1), xid: xid)
}

private func addWatch(_ path: ZnodePath) -> [UInt8] {
    LoneService.request(106) { body in
        body.write(path: path)
        body.write(int: 1)
    }
}

@Suite struct OrderTests {
    let lone = LoneService()

    @Test func `a read between two writes sees only the first, and both writes are under way`()
        throws
    {
        let client = lone.connect()
        lone.send(setData([1], xid: 1) + getData("/", xid: 2) + setData([2], xid: 3), on: client)
        #expect(lone.service.outstandingWrites == 2)
        #expect(try lone.takeReplies(of: client).isEmpty)
        lone.commit()
        let replies = try lone.takeReplies(of: client)
        #expect(replies.map(\.xid) == [1, 2, 3])
        #expect(replies[1].body.starts(with: [0, 0, 0, 1, 1]))
    }

    @Test func `a read with a large reply keeps later writes back`() throws {
        let client = lone.connect()
        let large = [UInt8](repeating: 7, count: 500_000)
        lone.send(setData(large, xid: 1) + getData("/", xid: 2) + setData([2], xid: 3), on: client)
        #expect(lone.service.outstandingWrites == 1)
        lone.commit()
        #expect(try lone.takeReplies(of: client).map { $0.body.count } == [68, 500_072, 68])
    }

    @Test func `small writes whose ACLs will be large keep later writes back`() {
        let client = lone.connect()
        let login = LoneService.request(100, xid: -4) { body in
            body.write(int: 0)
            body.write(buffer: Array("digest".utf8))
            body.write(buffer: Array("\(String(repeating: "u", count: 3_900)):p".utf8))
        }
        var create = CreateOperation(path: "/a")
        create.acl = [ACL(.all, Identity(scheme: "auth", id: ""))]
        let write = LoneService.request(.multi(Array(repeating: .create(create), count: 200)))
        lone.send(login + write + write + write + write, on: client)
        #expect(lone.service.outstandingWrites == 2)
    }

    @Test func `a packet may arrive byte by byte`() throws {
        let client = lone.connect()
        for byte in getData("/", xid: 5) + getData("/", xid: 6) { lone.send([byte], on: client) }
        #expect(try lone.takeReplies(of: client).map(\.xid) == [5, 6])
    }

    @Test func `a client that does not wait for the end of its session still ends it`() {
        let client = lone.connect()
        (setData([1]) + LoneService.request(.closeSession)).withUnsafeBytes {
            lone.service.receive($0, on: client, now: lone.now)
        }
        lone.service.inputEnded(on: client)
        lone.serve()
        lone.commit()
        #expect(client.isClosed)
        #expect(lone.replica.served.read { $0.timeout(of: client.session) } == nil)
    }

    @Test func `writes wait while the disk is behind, and other clients read`() throws {
        let (writer, reader) = (lone.connect(), lone.connect())
        lone.service.delaysWrites = true
        lone.send(setData([1]), on: writer)
        lone.send(getData("/"), on: reader)
        lone.commit()
        #expect(try lone.takeReplies(of: writer).isEmpty && lone.takeReplies(of: reader).count == 1)
        lone.service.delaysWrites = false
        lone.serve()
        lone.commit()
        #expect(try lone.takeReplies(of: writer).map(\.error) == [.ok])
    }

    @Test func `small writes pass while only large ones are delayed`() throws {
        let (small, large) = (lone.connect(), lone.connect())
        lone.service.minDelayedBytes = 64 << 10
        lone.send(setData(Array(repeating: 0, count: 70_000)), on: large)
        lone.send(setData(Array(repeating: 0, count: 60_000)), on: small)
        lone.commit()
        #expect(try lone.takeReplies(of: large).isEmpty && lone.takeReplies(of: small).count == 1)
    }

    @Test func `a client whose pings are not read is disconnected before its session expires`() {
        let (heard, unheard) = (lone.connect(), lone.connect())
        lone.service.delaysWrites = true
        lone.send(setData([1]), on: heard)
        for _ in 0..<4 { lone.send(setData(Array(repeating: 0, count: 100_000)), on: unheard) }
        #expect(!unheard.wantsInput)
        lone.service.tick(now: lone.now + 5_001)
        #expect(unheard.isClosed && !heard.isClosed)
    }

    @Test func `with a full disk, only deletes are written`() throws {
        let client = lone.connect()
        lone.send(LoneService.request(.create(CreateOperation(path: "/a"))), on: client)
        lone.replica.refusesGrowth = true
        lone.send(setData([1]) + LoneService.request(.delete(path: "/a", version: -1)), on: client)
        lone.commit()
        #expect(try lone.takeReplies(of: client).map(\.error) == [.ok, .noSpace, .ok])
    }
}

@Suite struct LimitTests {
    @Test func `a client that does not read gets no more replies until it does`() throws {
        let lone = LoneService()
        let client = lone.connect()
        lone.send(setData(Array(repeating: 0, count: 100_000)), on: client)
        lone.commit()
        lone.areSocketsFull = true
        lone.send(Array(repeatElement(getData("/"), count: 100).joined()), on: client)
        #expect(lone.service.memoryBytes < 500_000)
        lone.areSocketsFull = false
        lone.service.note(unsentBytes: 0, on: client)
        lone.serve()
        #expect(try lone.takeReplies(of: client).count == 101)
    }

    @Test func `large writes of closed connections keep later large writes back`() throws {
        let lone = LoneService()
        let (earlier, last) = ((0..<5).map { _ in lone.connect() }, lone.connect())
        let write = setData(Array(repeating: 0, count: 900_000))
        for client in earlier {
            lone.send(write, on: client)
            lone.service.close(client)
        }
        lone.send(write, on: last)
        #expect(lone.service.outstandingWrites == 0)
        lone.commit()
        #expect(try lone.takeReplies(of: last).map(\.error) == [.ok])
        #expect(lone.service.abandonedWrites.sizeBytes == 0)
    }

    @Test func `small writes do not keep large writes back`() {
        let lone = LoneService()
        let (clients, last) = ((0..<8).map { _ in lone.connect() }, lone.connect())
        let small = setData(Array(repeating: 0, count: 16_000))
        for client in clients {
            lone.send(Array(repeatElement(small, count: 50).joined()), on: client)
        }
        lone.send(setData(Array(repeating: 0, count: 20_000)), on: last)
        #expect(lone.service.outstandingWrites == 401)
    }

    @Test func `few multis with many operations are under way, even if they have few bytes`() {
        let lone = LoneService()
        let client = lone.connect()
        let checks = Array(repeating: Operation.check(path: "/", version: -1), count: 700)
        let multi = LoneService.request(.multi(checks))
        lone.send(Array(repeatElement(multi, count: 15).joined()), on: client)
        #expect(multi.count < 16 << 10 && lone.service.outstandingWrites == 6)
    }

    @Test func `small writes of closed connections keep further writes back`() {
        var options = ClientOptions()
        options.maxOutstandingWrites = 3
        let lone = LoneService(options)
        let (first, second) = (lone.connect(), lone.connect())
        let writes = Array(repeatElement(setData([1]), count: 3).joined())
        lone.send(writes, on: first)
        lone.service.close(first)
        lone.send(writes, on: second)
        #expect(lone.service.outstandingWrites == 1)
    }

    @Test func `a reply that was cut off leaves no memory behind`() {
        let lone = LoneService()
        let client = lone.connect()
        lone.send(setData(Array(repeating: 0, count: 1_000_000)), on: client)
        lone.commit()
        lone.areSocketsFull = true
        lone.send(LoneService.request(11), on: client)
        let reads = LoneService.request(22) { body in
            for _ in 0..<20 {
                body.write(raw: [0, 0, 0, 4, 0, 255, 255, 255, 255])
                body.write(path: "/")
                body.write(bool: false)
            }
            body.write(raw: [255, 255, 255, 255, 1, 255, 255, 255, 255])
        }
        lone.send(reads, on: client)
        #expect(client.statistics.sent == 4 && client.output.bytes.capacity < 100_000)
    }

    @Test func `a waiting request with many short paths counts with their memory`() {
        let lone = LoneService()
        let client = lone.connect()
        let watches = LoneService.request(101) { body in
            body.write(zxid: .zero)
            body.write(int: 10_000)
            for _ in 0..<10_000 { body.write(path: "/") }
            body.write(long: 0)
        }
        lone.send(setData([1]) + watches, on: client)
        #expect(lone.service.memoryBytes > 10 * watches.count)
    }

    @Test func `a waiting write counts with the memory of its ACL`() {
        let lone = LoneService()
        let client = lone.connect()
        lone.service.delaysWrites = true
        let acl = Array(repeating: ACL.open[0], count: 900)
        let write = LoneService.request(.setACL(path: "/", acl: acl, version: -1))
        lone.send(write, on: client)
        #expect(lone.service.memoryBytes > 6 * write.count)
    }

    @Test func `fragmented memory closes the connections with the most watches`() {
        var options = ClientOptions()
        options.memoryBytes = 2_560_000
        let lone = LoneService(options)
        let clients = [30, 60, 1].map { count in
            let client = lone.connect()
            for number in 0..<count { lone.send(addWatch(ZnodePath("/\(number)")), on: client) }
            return client
        }
        lone.service.limitWatches { false }
        #expect(clients.map(\.isClosed) == [false, false, false])
        lone.service.limitWatches { true }
        #expect(clients.map(\.isClosed) == [false, true, false])
    }

    @Test func `a list of children must fit into an eighth of the memory`() throws {
        var options = ClientOptions()
        options.memoryBytes = 80_000
        let lone = LoneService(options)
        let client = lone.connect()
        let list = LoneService.request(8) { body in
            body.write(path: "/")
            body.write(bool: false)
        }
        for letter in "ab".utf8 {
            let path = ZnodePath(bytes: [UInt8(ascii: "/")] + repeatElement(letter, count: 6_000))
            lone.send(LoneService.request(.create(CreateOperation(path: path))) + list, on: client)
            lone.commit()
        }
        let errors = try lone.takeReplies(of: client).map(\.error)
        #expect(errors == [.ok, .ok, .ok, .marshallingError])
    }

    @Test func `an abandoned write that is never applied stops counting at its deadline`() {
        var writes = AbandonedWrites()
        writes.add(session: .none, cxid: 1, sizeBytes: 10, deadline: 100)
        writes.add(session: .none, cxid: 2, sizeBytes: 20, deadline: 200)
        writes.expire(100)
        #expect(writes.sizeBytes == 20)
    }

    @Test func `small notifications wait together while the socket is full`() throws {
        let lone = LoneService()
        let (watcher, writer) = (lone.connect(), lone.connect())
        lone.areSocketsFull = true
        lone.send(addWatch("/"), on: watcher)
        for _ in 0..<10 {
            lone.send(setData([1]), on: writer)
            lone.commit()
        }
        #expect(try lone.takeReplies(of: watcher).count == 1)
        lone.areSocketsFull = false
        lone.service.note(unsentBytes: 0, on: watcher)
        lone.serve()
        #expect(try lone.takeReplies(of: watcher).count == 10)
    }

    @Test func `a client that pings keeps its session while its socket is full`() {
        let lone = LoneService()
        let client = lone.connect()
        lone.send(setData(Array(repeating: 0, count: 500_000)), on: client)
        lone.commit()
        lone.areSocketsFull = true
        lone.send(getData("/"), on: client)
        for _ in 0..<10 {
            lone.wait(3_000)
            lone.send(LoneService.request(11), on: client)
        }
        #expect(!client.isClosed)
    }

    @Test func `a client that has closed its direction counts until it has read its replies`() {
        let lone = LoneService()
        let client = lone.connect()
        lone.areSocketsFull = true
        lone.send(getData("/"), on: client)
        lone.service.inputEnded(on: client)
        lone.serve()
        #expect(!client.isClosed && lone.service.memoryBytes > 0)
        lone.areSocketsFull = false
        lone.service.note(unsentBytes: 0, on: client)
        lone.serve()
        #expect(client.isClosed)
    }

    @Test func `waiting reads cannot be made large afterwards`() throws {
        let lone = LoneService()
        let (client, accomplice) = (lone.connect(), lone.connect())
        lone.send(setData(Array(repeating: 0, count: 900_000)), on: accomplice)
        let write = LoneService.request(.create(CreateOperation(path: "/a")))
        lone.send(write + repeatElement(getData("/"), count: 900).joined(), on: client)
        lone.commit()
        #expect(client.isClosed && client.statistics.sent < 10)
    }

    @Test func `a waiting list is not built if it has become very large`() {
        let lone = LoneService()
        let client = lone.connect()
        for (letter, accomplice) in "abcd".utf8.map({ ($0, lone.connect()) }) {
            let path = ZnodePath(bytes: [UInt8(ascii: "/")] + repeatElement(letter, count: 900_000))
            lone.send(LoneService.request(.create(CreateOperation(path: path))), on: accomplice)
        }
        let list = LoneService.request(8) { body in
            body.write(path: "/")
            body.write(bool: false)
        }
        lone.send(setData([1]) + list, on: client)
        lone.commit()
        #expect(client.isClosed && client.statistics.sent == 2)
    }

    @Test func `connections that close at the same moment keep only some of their replies`() {
        var options = ClientOptions()
        options.memoryBytes = 16 << 20
        let lone = LoneService(options)
        let (accomplice, clients) = (lone.connect(), (0..<4).map { _ in lone.connect() })
        lone.send(setData(Array(repeating: 0, count: 900_000)), on: accomplice)
        let write = LoneService.request(.create(CreateOperation(path: "/a")))
        for client in clients {
            lone.send(write + getData("/") + LoneService.request(.closeSession), on: client)
        }
        lone.commit()
        #expect(clients.map(\.discardsOutput) == [false, false, false, true])
    }

    @Test func `a long answer to a word is sent`() throws {
        var options = ClientOptions()
        options.memoryBytes = 80_000
        let lone = LoneService(options)
        lone.service.answerWord = { _ in String(repeating: "x", count: 20_000) }
        let client = try #require(lone.accept())
        lone.send(Array("dump".utf8), on: client)
        #expect(client.isClosed && !client.discardsOutput)
    }

    @Test func `reads with a large ACL do not wait in the queue by the hundred`() throws {
        let lone = LoneService()
        let client = lone.connect()
        let acl = (0..<500).map { ACL(.read, Identity(scheme: "digest", id: "user\($0):hash")) }
        lone.send(LoneService.request(.setACL(path: "/", acl: acl, version: -1)), on: client)
        lone.commit()
        lone.send(setData([1]) + repeatElement(getData("/"), count: 900).joined(), on: client)
        #expect(client.outstandingRequests < 30)
        lone.commit()
        #expect(try lone.takeReplies(of: client).count == 902)
    }

    @Test func `heartbeats can be sent between the notifications of one multi`() {
        func chances(isWatched: Bool) -> Int {
            let lone = LoneService()
            if isWatched { lone.send(addWatch("/"), on: lone.connect()) }
            let sets = Array(
                repeating: Operation.setData(path: "/", data: [], version: -1), count: 100)
            lone.send(LoneService.request(.multi(sets)), on: lone.connect())
            lone.commit()
            return lone.chancesForHeartbeats
        }
        #expect(chances(isWatched: true) >= chances(isWatched: false) + 100)
    }

    @Test func `removed watches leave no large table behind`() {
        let client = LoneService().connect()
        var table = WatchTable()
        let paths = (0..<10_000).map { ZnodePath("/\($0)") }
        for path in paths { table.add(.data, on: path, for: client) }
        for path in paths { _ = table.fire(.dataChanged, on: path) }
        #expect(client.watches.capacity <= 256)
    }

    @Test func `the connection that needs the most memory is closed`() {
        var options = ClientOptions()
        options.memoryBytes = 100_000
        let lone = LoneService(options)
        let (greedy, modest) = (lone.connect(), lone.connect())
        for number in 0..<400 { lone.send(addWatch(ZnodePath("/\(number)")), on: greedy) }
        #expect(!greedy.isClosed)
        for number in 0..<100 { lone.send(addWatch(ZnodePath("/\(number)")), on: modest) }
        #expect(greedy.isClosed && !modest.isClosed)
        #expect(lone.service.watchCount == 100)
    }

    @Test func `silent connections are closed, and pings keep a session`() {
        let lone = LoneService()
        let (silent, pinging, mute) = (lone.connect(), lone.connect(), lone.accept())
        for _ in 0..<10 {
            lone.wait(3_000)
            lone.send(LoneService.request(11), on: pinging)
        }
        #expect(silent.isClosed && mute?.isClosed == true && !pinging.isClosed)
        let tree = lone.replica.served.view()
        #expect(tree.timeout(of: silent.session) == nil && tree.timeout(of: pinging.session) != nil)
    }

    @Test func `an address may connect again when one of its connections is closed`() {
        var options = ClientOptions()
        options.maxConnectionsPerAddress = 1
        let lone = LoneService(options)
        let first = lone.connect()
        #expect(lone.accept() == nil)
        lone.service.close(first)
        #expect(lone.accept() != nil)
    }
}

@Suite struct DigestMD5Tests {
    /// The example in section 4 of RFC 2831.
    private let challenge = DigestMD5.Challenge(
        nonce: "OA6MG9tEQGm2hh", realm: "elwood.innosoft.com")
    private let response = Array(
        """
        charset=utf-8,username="chris",realm="elwood.innosoft.com",nonce="OA6MG9tEQGm2hh",\
        nc=00000001,cnonce="OA6MHXh6VqTrRk",digest-uri="imap/elwood.innosoft.com",\
        response=d388dad90d4bbd760a152321f2143af7,qop=auth
        """.utf8)

    private func passwords(_ password: String) -> [[UInt8]: [UInt8]] {
        [Array("chris".utf8): Array(password.utf8)]
    }

    @Test func `the example of the RFC is accepted`() throws {
        let checked = try #require(
            challenge.check(response: response, passwords: passwords("secret")))
        #expect(checked.user == "chris")
        #expect(checked.proof == Array("rspauth=ea40f60335c427b5527b84dbabcdfffd".utf8))
    }

    @Test func `a wrong password, or the response to another challenge, is refused`() {
        #expect(challenge.check(response: response, passwords: passwords("other")) == nil)
        let later = DigestMD5.Challenge(nonce: "new", realm: challenge.realm)
        #expect(later.check(response: response, passwords: passwords("secret")) == nil)
    }
}

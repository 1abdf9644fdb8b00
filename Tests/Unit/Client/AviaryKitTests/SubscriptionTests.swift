import Synchronization
import Testing

@testable import AviaryKit

@Suite(.timeLimit(.minutes(1))) struct SubscriptionTests {
    @Test(arguments: [
        (#"{"a":1.10,"b":null,"c":[1, 2]}"#, "{}", #"{"a":1.10,"b":null,"c":[1, 2]}"#),
        (#"{"a":1,"b":2}"#, #"{"a":[null],"b":null,"c":null}"#, #"{"a":[null]}"#),
        (#"{"a":{"b":1,"c":"}"}}"#, #"{"a":{"b":1e400}}"#, #"{"a":{"b":1e400,"c":"}"}}"#),
        (#"{"a":1,"b":{"c":1}}"#, #"{"a":{"x":null},"b":2}"#, #"{"a":{},"b":2}"#),
        (#"{"-":1,"b":1}"#, #"{".":2,"\"":2,"a":2}"#, #"{".":2,"\"":2,"-":1,"a":2,"b":1}"#),
        ("{\"\u{E9}\":1}", "{\"e\u{301}\":2}", "{\"e\u{301}\":2,\"\u{E9}\":1}"),
    ])
    func `a patch gives the text of the whole document`(old: String, patch: String, new: String)
        throws
    {
        #expect(try ReceivedPatch.apply(Array(patch.utf8), to: Array(old.utf8)) == Array(new.utf8))
    }

    static func patch(_ body: String) -> Script.Reply {
        .state(body, zxid: 2, type: ReceivedPatch.mediaType)
    }

    static let change = patch(#"{"n":2}"#)
    static let whole = Script.Reply.state(#"{"m":1,"n":2}"#, zxid: 2)

    @Test(
        arguments: [
            ([change], []),
            ([whole], []),
            ([patch(#"{"n":"no number"}"#), change], ["a zxid wait patch"]),
            ([patch("{"), whole], ["a quorum"]),
            ([.lost, change], ["b quorum patch"]),
            ([.problem(410, "zxid-diverged"), whole], ["a quorum patch"]),
            ([.problem(404, "no-node"), whole], ["a quorum wait"]),
            // The node is cut off.
            (
                [.node(status: 304), .electing, change],
                ["a quorum wait patch", "b quorum wait patch"]
            ),
        ] as [([Script.Reply], [String])])
    func `a subscriber asks for no more than it needs`(replies: [Script.Reply], later: [String])
        async throws
    {
        let waiting = Mutex(ArraySlice([.state(#"{"m":1,"n":1}"#)] + replies))
        let polls = Mutex<[String]>([])
        let script = Script { request, host in
            let traits = [("Aviary-Min-Zxid", " zxid"), ("Prefer", " wait"), ("Accept", " patch")]
                .map { request.headers[$0] == nil ? "" : $1 }.joined()
            let quorum = request.target.contains("linearizable") ? " quorum" : ""
            polls.withLock { $0.append(host + quorum + traits) }
            return waiting.withLock { $0.popFirst() } ?? .problem(400, "bad-request")
        }
        for try await state in script.client().live("/app", as: [String: Int].self) {
            if state == ["m": 1, "n": 2] { break }
        }
        #expect(polls.withLock { $0 } == ["a quorum", "a zxid wait patch"] + later)
    }

    @Test func `after its client's write, a subscriber asks a quorum`() async throws {
        let last = Mutex("")
        let client = Script { request, _ in
            last.withLock { $0 = request.target }
            return .state("{}")
        }.client(keepsOrder: false)
        var poller = try DocumentPoller(
            client: client.withRandomNodeOrder(), path: "/app", values: .text)
        for (writes, needsQuorum) in [(false, true), (false, false), (true, true), (false, false)] {
            if writes { _ = try await client.send(Request(.PUT, "/v1/znodes/app")) }
            _ = try await poller.poll()
            #expect(last.withLock { $0.contains("linearizable") } == needsQuorum)
        }
    }

    @Test(arguments: [(true, ["GET a"]), (false, ["GET a", "GET b"])])
    func `only subscriptions spread`(keepsOrder: Bool, expected: [String]) async throws {
        let script = Script { _, _ in .state("{}") }
        let client = script.client(keepsOrder: keepsOrder)
        for _ in 0..<64 {
            for try await _ in client.live("/app") { break }
            #expect(client.preferredEndpoint?.host == "a")
        }
        #expect(Set(script.sent) == Set(expected))
    }
}

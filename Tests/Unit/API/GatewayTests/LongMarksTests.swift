import GatewayTesting
import Glibc
import HTTPServer
import JSON
import Testing

/// Swift normalizes text before it compares it, which takes the square of the length for a run of
/// combining marks: one request of 60 KB held up a node for a minute.
@Suite(.enabled(if: getenv("AVIARY_TEST_SPEED") != nil, "asserts a speed"))
struct LongMarksTests {
    private static func marks(_ count: Int) -> String {
        "a" + String(repeating: "\u{301}", count: count / 2)
            + String(repeating: "\u{323}", count: count / 2)
    }

    @Test func `a long run of combining marks is compared like any other text`() async throws {
        let (long, short) = (Self.marks(60_000), Self.marks(5_000))
        let encoded = short.utf8.map { "%" + String($0, radix: 16) }.joined()
        try await LoneGateway.run { lone in
            #expect(await lone.send(.put, "/v1/znodes/a").status == 201)
            let entries = (0..<10).map { number in
                #"{"scheme":"digest","id":"\#(number)\#(Self.marks(700)):x","perms":["read"]}"#
            }
            #expect(
                await lone.send(.put, "/v1/acl/a", "[\(entries.joined(separator: ","))]").status
                    == 200)
            let began = ContinuousClock.now
            for (method, target, body) in [
                (HTTPMethod.post, "/v1/sessions", #"{"\#(long)":1}"#),
                (.post, "/v1/sessions", #"{"timeout":"\#(long)"}"#),
                (.post, "/v1/transactions", #"{"operations":[{"op":"\#(long)","path":"/a"}]}"#),
                (.post, "/v1/reads", #"{"operations":[{"op":"\#(long)","path":"/a"}]}"#),
                (.put, "/v1/acl/b", #"[{"scheme":"\#(long)","id":"x","perms":["read"]}]"#),
                (.put, "/v1/acl/b", #"[{"scheme":"world","id":"anyone","perms":["\#(long)"]}]"#),
                (.put, "/v1/acl/b", #"[{"scheme":"digest","id":"\#(long)","perms":["read"]}]"#),
                (.get, "/v1/znodes/b?\(encoded)", ""), (.get, "/v1/znodes/b?until=\(encoded)", ""),
                (.get, "/v1/znodes/b?wait=\(encoded)", ""),
                (.get, "/v1/znodes/b?raw=\(encoded)", ""),
                (.get, "/v1/events?path=/a&since=\(encoded)", ""),
                (.get, "/v1/events?path=/a&types=\(encoded)", ""),
                (.get, "/v1/problems/\(encoded)", ""), (.get, "/v1/sessions/\(encoded)", ""),
            ] {
                let response = await lone.send(method, target, body)
                #expect((400..<500).contains(response.status), "\(method) \(target.prefix(40))")
            }
            for (name, value) in [
                ("Host", short), ("Origin", short), ("Accept", "a/b;" + short),
                ("Prefer", "wait=" + short), ("Aviary-Min-Zxid", short), basic(short + ":x"),
            ] {
                _ = await lone.send(.put, "/v1/znodes/a", "", [(name, value)])
                _ = await lone.get("/v1/znodes/a", [(name, value)])
            }
            #expect(ContinuousClock.now - began < .seconds(20))
        }
    }
}

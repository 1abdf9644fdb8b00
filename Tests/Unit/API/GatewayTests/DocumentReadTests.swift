import GatewayTesting
import HTTPServer
import JSON
import Jute
import Node
import TestSupport
import Testing

@testable import Access
@testable import Edits
@testable import Pipeline

@Suite struct DocumentReadTests {
    private let target = "/v1/documents/app"

    private func since(_ answer: HTTPResponse) -> [Header] {
        [("If-None-Match", answer.approval.value), ("Accept", "application/merge-patch+json, */*")]
    }

    @Test func `a reader who asks gets a patch from a recent state`() async throws {
        try await LoneGateway.run(Teams.options) { lone in
            await lone.patch(flatDocument(0..<9))
            let first = await lone.get(target)
            let hash = Digest.sha256(first.body).hexadecimal.prefix(32)
            #expect(first.headers["ETag"] == #""d\#(hash)e""#)
            for number in 2...10 {
                await lone.patch(#"{"k1":\#(number)}"#)
                let answer = await lone.get(target, since(first))
                let whole = await lone.get(target, since(first).dropLast())
                #expect(answer.headers["ETag"] == whole.headers["ETag"])
                #expect(whole.headers["Content-Type"] == "application/json")
                #expect(await lone.get(target, since(answer)).status == 304)
                if number == 10 { return #expect(answer.text == whole.text) }
                #expect(answer.text == #"{"k1":\#(number)}\#n"#)
                #expect(answer.headers["Content-Type"] == "application/merge-patch+json")
                #expect(answer.headers["Cache-Control"] == "no-store")
            }
        }
    }

    @Test func `a patch does not name what was hidden`() async throws {
        var options = Teams.options
        options.access.adminToken = .init(token: "root".utf8)
        try await LoneGateway.run(options) { lone in
            let (root, team) = ([Teams.token("root")], [Teams.token("app")])
            await lone.patch(flatDocument(0..<9))
            await lone.send(.put, "/v1/acl/app/k1", Teams.acl(["write"]))
            #expect(await lone.get(target, team).status == 403)
            let first = await lone.get(target, root)
            await lone.send(.delete, "/v1/znodes/app/k1")
            #expect(await lone.get(target, since(first) + root).text == #"{"k1":null}\#n"#)
            #expect(await lone.get(target, since(first) + team).text == lone.document + "\n")
        }
    }

    @Test func `a patch does not confirm a guess of a withdrawn value`() async throws {
        try await LoneGateway.run(Teams.options) { lone in
            await lone.patch(flatDocument(0..<9))
            let first = await lone.get(target)
            await lone.patch(#"{"k1":null}"#)
            #expect(await lone.get(target, since(first)).text == #"{"k1":null}\#n"#)
            #expect(await lone.confirm("forget", #""path":"/app/k1""#).done.status == 200)
            #expect(await lone.get(target, since(first)).text == lone.document + "\n")
        }
    }

    @Test func `earlier states do not displace the present one of another document`() async throws {
        try await LoneGateway.run(Teams.options) { lone in
            let cache = RenderingCache(lone.node.served, maxBytes: 100_000)
            let other = RenderingCache.Key(path: "/other", values: .text)
            await lone.send(.put, "/v1/znodes/other", String(repeating: "x", count: 30_000))
            _ = cache.cachedOrRendered(other)
            for number in 0..<9 {
                await lone.patch(
                    flatDocument(0..<1, #""\#(String(repeating: "\(number)", count: 3_000))""#))
                _ = cache.cachedOrRendered(.init(path: "/app", values: .text))
            }
            #expect(cache.cached(other) != nil)
        }
    }

    @Test func `a condition is not judged by an outdated rendering`() async throws {
        try await LoneGateway.run(Teams.options) { lone in
            await lone.patch(#"{"a":1}"#)
            let read = await lone.get(target)
            #expect(await lone.patch(#"{"a":2}"#, read.approval).status == 200)
            #expect(await lone.patch(#"{"a":3}"#, read.approval).status == 412)
        }
    }
}

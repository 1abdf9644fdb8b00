import GatewayTesting
import HTTPServer
import JSON
import Testing

@testable import Routes

/// Rules that must hold for each row of `Resource.all`.
@Suite struct EveryResourceTests {
    private func requests(where isWanted: (Resource.Operation) -> Bool) -> [(
        method: HTTPMethod, target: String
    )] {
        Resource.all.flatMap { resource in
            resource.operations.filter(isWanted).map {
                ($0.method, resource.address.replacing(/\{\w+\}/, with: "7"))
            }
        }
    }

    @Test func `null is as good as no body`() async throws {
        try await LoneGateway.run { lone in
            let opened = await lone.send(.post, "/v1/sessions", #"{"timeout":"1h"}"#)
            let session = try #require(opened.json["token"]?.text)
            let headers = [("Aviary-Session", session)]
            var optional: [String] = []
            for (method, target) in requests(where: { $0.traits.contains(.json) }) {
                guard await lone.send(method, target, "", headers).status != 400 else { continue }
                optional.append(target)
                #expect(
                    await lone.send(method, target, "null\n", headers).status != 400, "\(target)")
            }
            #expect(
                Set(optional).isSuperset(of: ["/v1/sessions", "/v1/locks/7", "/v1/elections/7"]))
        }
    }

    @Test func `a wait that cannot wait says so`() async throws {
        let reads = requests { $0.traits.contains(.waits) && !$0.traits.contains(.unconditional) }
        #expect(reads.count >= 7)
        try await LoneGateway.run { lone in
            await lone.send(.put, "/v1/znodes/7")
            for (_, target) in reads {
                let first = await lone.get(target + "?wait=30s")
                #expect(
                    first.headers["Aviary-Warning"]?.contains("If-None-Match") == true, "\(target)")
                let next = await lone.get(
                    target + "?wait=1ms", [("If-None-Match", try #require(first.headers["ETag"]))])
                #expect(next.headers["Aviary-Warning"] == nil, "\(target)")
            }
        }
    }

    @Test func `the events of a folder have their hint beside a match`() async throws {
        try await LoneGateway.run { lone in
            await lone.send(.put, "/v1/znodes/app/a?parents=true")
            let text = String(
                decoding: await lone.get("/v1/events?path=/app&since=0000000000000000").body,
                as: UTF8.self)
            #expect(text.contains("created") && text.contains("scope=subtree"))
        }
    }
}

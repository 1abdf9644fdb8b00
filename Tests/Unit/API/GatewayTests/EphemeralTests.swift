import GatewayTesting
import HTTPServer
import JSON
import Jute
import Testing

/// Registrations of services that restart.
@Suite struct EphemeralTests {
    private static let target = "/v1/znodes/s?mode=ephemeral"

    private func owner(
        _ lone: LoneGateway, as headers: [(name: String, value: String)] = []
    ) async -> String? {
        await lone.get("/v1/znodes/s", headers).stat["ephemeralOwner"]?.text
    }

    @Test func `whoever registers last owns the znode`() async throws {
        try await LoneGateway.run { lone in
            let (old, new) = (try await lone.session(), try await lone.session())
            #expect(await lone.send(.put, Self.target, "1", [old]).status == 201)
            let tag = try #require(await lone.get("/v1/znodes/s").headers["ETag"])
            #expect(await lone.send(.put, Self.target, "2", [old]).status == 200)
            for condition in [("If-Match", tag), ("If-Match", "*")] {
                let refused = await lone.send(.put, Self.target, "3", [new, condition])
                #expect(["owned", "precondition-failed"].contains(refused.code))
            }
            #expect(await lone.send(.put, Self.target + "&version=1", "3", [new]).code == "owned")
            #expect(await lone.send(.put, Self.target, "3", [new]).status == 201)
            #expect(await owner(lone) == String(new.value.prefix(16)))
            // What the former session still sends takes it back: it is alive.
            #expect(await lone.send(.put, Self.target, "4", [old]).status == 201)
            #expect(await lone.send(.put, Self.target, "5", [new]).status == 201)
            let end = await lone.send(.delete, "/v1/sessions/\(old.value.prefix(16))", "", [old])
            #expect(end.status == 204)
            #expect(await lone.get("/v1/znodes/s").json["text"] == .text("5"))
        }
    }

    @Test func `permissions are kept, and needed`() async throws {
        try await LoneGateway.run { lone in
            let (old, new) = (try await lone.session(), try await lone.session())
            let joe = basic("joe:secret")
            let acl = #"[{"scheme":"auth","id":"","perms":["read","write","admin"]}]"#
            let body = #"{"text":"1","acl":\#(acl)}"#
            let type = ("Content-Type", "application/vnd.aviary.znode+json")
            #expect(await lone.send(.put, Self.target, body, [old, joe, type]).status == 201)
            // A request that is sent again says the same.
            #expect(await lone.send(.put, Self.target, body, [old, joe, type]).status == 200)
            #expect([401, 403].contains(await lone.send(.put, Self.target, "2", [new]).status))
            #expect(await owner(lone, as: [joe]) == String(old.value.prefix(16)))
            #expect(await lone.send(.put, Self.target, "2", [new, joe]).status == 201)
            #expect([401, 403].contains(await lone.get("/v1/znodes/s").status))
            #expect(await lone.get("/v1/znodes/s", [joe]).json["text"] == .text("2"))
        }
    }

    @Test func `a znode that took the place of an ephemeral is nobody's to take`() async throws {
        try await LoneGateway.run { lone in
            let (old, new) = (try await lone.session(), try await lone.session())
            let replacement = """
                {"operations":[{"op":"delete","path":"/s"},{"op":"create","path":"/s","text":"kept"}]}
                """
            for _ in 0..<60 {
                #expect(await lone.send(.put, Self.target, "1", [old]).status == 201)
                async let replaced = lone.send(.post, "/v1/transactions", replacement)
                async let taken = lone.send(.put, Self.target, "2", [new])
                let (first, second) = (await replaced.status, await taken.status)
                let left = await lone.get("/v1/znodes/s").json["text"]
                if first == 200 { #expect(left == .text("kept"), "\(second)") }
                await lone.send(.delete, "/v1/znodes/s")
            }
        }
    }
}

import Testing

@testable import AviaryKit

@Suite(.timeLimit(.minutes(1))) struct DocumentTests {
    static let numbers = ["1.10", "1.0", "-0", "18446744073709551615", "12e345"]

    @Test(arguments: numbers) func `a number that is written back keeps its text`(number: String)
        async throws
    {
        let json = #"{"a":\#(number),"b":[0.50]}"#
        let script = Script { request, _ in
            if request.method == .PUT { #expect(request.body == Array(json.utf8)) }
            return .state(request.target.contains("values=exact") ? json : "{}")
        }
        let client = script.client()
        let read = try #require(try await client.getDocument("/d"))
        #expect(read.value["b"] == .array([.number(0.5)]))
        _ = try await client.getDocument("/d", values: .text)
        try await client.putDocument("/d", read.value, ifMatch: read.tag)
        #expect(script.sent == ["GET a", "GET a", "PUT a"])
    }

    @Test(arguments: numbers) func `an update keeps untouched numbers`(number: String) async throws
    {
        let json = #"{"a":\#(number),"b":[\#(number),"\"\n",null]}"#
        let script = Script { request, _ in
            if request.method == .PUT { #expect(request.body == Array(json.utf8)) }
            return .state(request.method == .PUT ? "{}" : json)
        }
        await #expect(throws: AviaryError.self) {
            try await script.client().updateDocument("/d", values: .text) { $0 ?? .null }
        }
        try await script.client().updateDocument("/d") { $0 ?? .null }
        #expect(script.sent == ["GET a", "PUT a"])
    }

    @Test func `equivalent names are refused`() async {
        let client = Script { _, _ in .state("{\"caf\u{e9}\":1,\"cafe\u{301}\":2}") }.client()
        let error = await #expect(throws: AviaryError.self) { try await client.getDocument("/d") }
        #expect(error?.code == "inexact-document")
    }

    @Test func `live skips a bad state, and the type of a field decides`() async throws {
        struct Settings: Decodable, Equatable {
            let port: Int
            let version: String
            let weights: [Double?]?
        }
        var states = Script { request, _ in
            .state(
                request.headers["If-None-Match"] == nil
                    ? #"{"port":"x"}"# : #"{"port":80,"version":2.10,"weights":[1,null]}"#)
        }.client().live("/d", as: Settings.self)
        #expect(try await states.next() == Settings(port: 80, version: "2.10", weights: [1, nil]))
    }

    @Test(arguments: [
        "", "{", "[1,]", #"{"a" 1}"#, #""\"#, "nan", "1 2", String(repeating: "[", count: 999),
    ])
    func `damaged JSON is refused`(text: String) {
        #expect(throws: AviaryError.self) { try JSONTree(Array(text.utf8)) }
    }
}

import AviaryKit
import JSON
import Testing

@testable import Commands

struct DocumentCacheTests {
    private func state(_ counter: Int, _ ensemble: String?) throws -> DocumentState {
        let text = #"{"a": 1.10, "b": null, "c": {}, "d": "1", "e": [1]}"#
        return DocumentState(
            document: try Document(json: Array(text.utf8)), zxid: "000000010000000\(counter)",
            ensemble: ensemble)
    }

    private func cache(_ endpoints: [String], _ path: String, _ values: Document.Values)
        -> DocumentCache
    {
        DocumentCache(file: "unused", endpoints: endpoints, path: path, values: values)
    }

    @Test func `a cache serves only the same nodes and path`() throws {
        let saved = try state(5, "one")
        let text = cache(["a", "b"], "/app", .exact).text(of: saved)
        #expect(try cache(["b", "c"], "/app", .exact).state(in: text) == saved)
        for other in [
            cache(["c"], "/app", .exact), cache(["a"], "/b", .exact),
        ] {
            #expect(throws: AviaryError.self) { try other.state(in: text) }
        }
    }

    @Test func `a cache of the other view is converted`() throws {
        let exact = cache(["a"], "/app", .exact)
        let text = cache(["a"], "/app", .text)
        let texts = try text.state(in: exact.text(of: state(5, nil)))
        #expect(
            texts.document.json() == Array(#"{"a":"1.10","b":"","c":"","d":"1","e":"[1]"}"#.utf8))
        #expect(
            try exact.state(in: text.text(of: texts)).document.json()
                == Array(#"{"a":1.10,"b":"","c":"","d":1,"e":[1]}"#.utf8))
    }

    @Test func `the newer state of one ensemble wins`() throws {
        let cached = try state(5, "one")
        #expect(cached.supersedes(nil))
        let rows: [(Int, String?, Bool)] = [
            (4, "one", true), (4, nil, true), (5, "one", false), (6, "one", false),
            (4, "two", false),
        ]
        for (counter, ensemble, wins) in rows {
            let local = try state(counter, ensemble)
            #expect(cached.supersedes(local) == wins)
        }
    }
}

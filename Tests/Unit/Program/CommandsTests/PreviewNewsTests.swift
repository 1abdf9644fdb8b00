import JSON
import Jute
import Testing

@testable import Commands

@Suite struct PreviewNewsTests {
    /// A dry run from rows such as `change /app/a 1`: the list, the path and the mzxid.
    private func preview(_ rows: String, more: String = "") throws -> JSONValue {
        let words = rows.split(separator: ", ").map { $0.split(separator: " ") }
        let lists = ["create", "change", "delete"].map { list in
            let own = words.filter { $0[0] == list }.map {
                #"{"path":"\#($0[1])","mzxid":"\#($0.dropFirst(2).joined())"}"#
            }
            return #""\#(list)":[\#(own.joined(separator: ","))]"#
        }
        return try JSONParser.parse(Array("{\(lists.joined(separator: ","))\(more)}".utf8))
    }

    @Test(arguments: [
        ("change /app/a 1", "change /app/a 1", ""),
        ("change /app/a 1, change /app/b 1", "change /app/a 2, change /app/b 1", "/app/a"),
        ("", "delete /app/jobs/j-0000000007 1", "/app/jobs"),
        ("create /app/jobs/j-0000000001", "", "/app/jobs"),
        ("", "delete /app/config/a 1, delete /app/config/b 1", "/app/config/a /app/config/b"),
        ("", "delete /app/ttl/a 1, delete /app/ttl/b 1, create /app/ttl/c", "/app/ttl"),
        (
            "", "change /app/c/a 1, change /app/c/b 1, change /app/c/c 1",
            "/app/c/a /app/c/b /app/c/c"
        ),
        ("", "delete /app/f 1, delete /app/f/a 1", "/app/f"),
        // The top cannot be left out.
        ("change /app 1", "change /app 2", ""),
        ("", "delete /app/j-0000000007 1", ""),
    ])
    func `the paths to leave out`(seen: String, now: String, wanted: String) throws {
        let news = try PreviewNews(seen: preview(seen), now: preview(now))
        #expect(news.isEmpty == (seen == now))
        let paths = news.pathsInUse(below: "/app", besides: [])
        #expect(paths.map { "\($0)" }.joined(separator: " ") == wanted)
    }

    @Test func `new names in a folder with exceptions name the folder`() throws {
        let news = try PreviewNews(
            seen: preview("change /app/beat 1"), now: preview("delete /app/ttl/c 1"))
        let earlier: [ZnodePath] = ["/app/beat", "/app/ttl/a", "/app/ttl/b"]
        #expect(news.pathsInUse(below: "/app", besides: earlier) == ["/app/ttl"])
    }

    @Test func `a note is no reason to leave its folder out`() throws {
        let now = #"{"change":[{"path":"/app/f","onlyNote":true}],"delete":[{"path":"/app/f/a"}]}"#
        let news = try PreviewNews(seen: preview(""), now: JSONParser.parse(Array(now.utf8)))
        #expect(news.pathsInUse(below: "/app", besides: []) == ["/app/f/a"])
    }

    @Test func `a cut list is never the same, and only its changed rows count`() throws {
        let cut =
            #","truncated":true,"inUse":[{"path":"/app/y","writes":11},{"path":"/app/z","writes":50}]"#
        let seen = try preview("change /app/a 1, change /app/b 1", more: cut)
        #expect(!PreviewNews(seen: seen, now: seen).isEmpty)
        let now = try preview(
            "change /app/a 2, change /app/c 1", more: cut.replacing("50", with: "51"))
        let paths = PreviewNews(seen: seen, now: now).pathsInUse(below: "/app", besides: [])
        #expect(paths == ["/app/a", "/app/z"])
    }

    @Test(arguments: [
        ("change /a 1, change /b 2", "change /b 2"),
        ("change /a 1, change /b 1, delete /c 1", "delete /c 1"),
        // A row that has gone cannot be shown as new.
        ("change /a 1", "change /a 1"), ("change /a 1, delete /c 1", "change /a 1, delete /c 1"),
    ])
    func `a person sees what is new`(now: String, shown: String) throws {
        let news = try PreviewNews(seen: preview("change /a 1, change /b 1"), now: preview(now))
        #expect(try news.preview == preview(shown))
    }
}

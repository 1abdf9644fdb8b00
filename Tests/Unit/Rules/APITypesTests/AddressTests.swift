import JSON
import Jute
import Storage
import TestSupport
import Testing

@testable import APITypes

@Suite struct AddressTests {
    @Test(arguments: [
        ("", "/"), ("/", "/"), ("/app", "/app"), ("/app/config", "/app/config"),
        ("/a%20b", "/a b"), ("/a+b", "/a+b"), ("/a%2Bb", "/a+b"), ("/%C3%A4", "/ä"),
        ("/a%25b", "/a%b"), ("/%2525", "/%25"), ("/A", "/A"), ("/...", "/..."),
        ("/e%CC%81", "/e\u{301}"), ("/a;b=c,d@e:f", "/a;b=c,d@e:f"),
    ])
    func `each segment is decoded once`(address: String, path: String) throws {
        #expect(try ZnodePath(percentEncoded: slice(address)) == ZnodePath(path))
    }

    @Test(arguments: [
        "//", "/a//", "/a//b", "/.", "/..", "/a/../b", "/%2E", "/%2e%2E", "/a%2F..", "/%2f",
        "/a%00b", "/%01", "/%7F", "/%C2%80", "/%FF", "/%C3", "/%C0%80", "/%C0%AE", "/%ED%A0%80",
        "/%EE%80%80", "/%EF%BF%BF", "/%F0%9F%A6%9C", "app",
    ])
    func `what no znode can be called is refused`(address: String) {
        #expect(problem { try ZnodePath(percentEncoded: slice(address)) } == .badPath)
    }

    @Test func `names that look alike stay two names`() throws {
        let composed = try ZnodePath(percentEncoded: slice("/%C3%A9"))
        let decomposed = try ZnodePath(percentEncoded: slice("/e%CC%81"))
        #expect(composed != decomposed)
    }

    @Test(arguments: ["/", "/app/a b", "/ä+%/?#\"", "/~a.b_c-d"])
    func `an address leads back to its path`(path: String) throws {
        let address = ZnodePath(path).urlPath(below: "/v1/znodes")
        #expect(address.allSatisfy { (0x21...0x7E).contains($0) })
        #expect(
            try ZnodePath(percentEncoded: address.dropFirst("/v1/znodes".utf8.count))
                == ZnodePath(path))
    }

    @Test func `a path in JSON is checked as strictly`() throws {
        #expect(try ZnodePath.parse(Array("/a b/c".utf8)) == "/a b/c")
        for path in ["", "a", "/a/", "//a", "/./a", "/a\u{0}"] {
            #expect(problem { try ZnodePath.parse(Array(path.utf8)) } == .badPath)
        }
    }
}

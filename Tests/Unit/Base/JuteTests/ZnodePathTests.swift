import Jute
import Testing

@Suite struct ZnodePathTests {
    @Test(arguments: ["/", "/a", "/a/b c", "/...", "/.a/b.", "/é/日本", "/a-/~"])
    func `a path that ZooKeeper creates`(path: ZnodePath) {
        #expect(path.isValid)
    }

    @Test(arguments: [
        "", "a", "a/b", "//", "/a/", "/a//b", "/.", "/a/..", "/./a", "/../a", "/a\0b", "/\u{7F}",
        "/a/\u{85}", "/\u{FFFF}", "/\u{1F600}",
    ])
    func `a path that it refuses`(path: ZnodePath) {
        #expect(!path.isValid)
    }

    @Test func `a path that is no text`() {
        #expect(!ZnodePath(bytes: Array("/a".utf8) + [0xFF]).isValid)
    }

    @Test func `paths are in the order of their bytes`() {
        let sorted: [ZnodePath] = ["", "/", "/a", "/a/b", "/a0", "/b", "/é"]
        #expect(sorted.reversed().sorted() == sorted)
        #expect(![UInt8]([1, 2]).precede([1, 2]))
    }
}

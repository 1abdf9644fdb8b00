import Jute
import Testing
import ZnodeTree

@Suite struct SubtreeTableTests {
    private static let tops = ["", "/a", "/a/b", "/a/b/c", "/ab", "/b", "/a/bc"]

    @Test func `the subtrees around a path are those that a walk up finds`() {
        var table = SubtreeTable<String>()
        for top in Self.tops { table[Array(top.utf8)[...]] = top }
        #expect(table.count == Self.tops.count)
        for path in ["/", "/a", "/a/b", "/a/b/c/d", "/abc", "/a/bcd", "/b/x"] {
            var found: Set<String> = []
            table.forEach(around: (path == "/" ? [] : Array(path.utf8))[...]) { _, value in
                found.insert(value)
            }
            let expected = Self.tops.filter { top in
                top.isEmpty || path == top || path.hasPrefix(top + "/")
            }
            #expect(found == Set(expected), "\(path)")
            let deepest = table.deepest(around: (path == "/" ? [] : Array(path.utf8))[...])
            #expect(
                deepest.map(Array.init)
                    == expected.max { $0.count < $1.count }.map { Array($0.utf8) })
        }
        for top in Self.tops { table[Array(top.utf8)[...]] = nil }
        #expect(table.isEmpty)
    }

    @Test func `a path of a million levels is looked up at once`() {
        var table = SubtreeTable<Int>()
        table[Array("/a".utf8)[...]] = 1
        table[Array("/x".utf8)[...]] = 2
        let path = Array(repeatElement(Array("/a".utf8), count: 1_000_000).joined())
        var found: [Int] = []
        table.forEach(around: path[...]) { _, value in found.append(value) }
        #expect(found == [1])
    }
}

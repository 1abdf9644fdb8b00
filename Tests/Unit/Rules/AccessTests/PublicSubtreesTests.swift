import Jute
import Testing

@testable import APITypes
@testable import Access

@Suite struct PublicSubtreesTests {
    /// Nil stands for a refusal.
    @Test(
        arguments: [("/a", ["/ab"]), ("/", []), ("/a/b", nil), ("/c", nil)] as [(String, [String]?)]
    )
    func `a withdrawal leaves nothing public at its path`(path: String, left: [String]?) throws {
        var subtrees = PublicSubtrees()
        for top in ["/a", "/a/b", "/ab"] { try subtrees.publish(ZnodePath(top), after: .zero) }
        guard let left else {
            #expect(throws: Problem.self) { try subtrees.unpublish(ZnodePath(path)) }
            return
        }
        try subtrees.unpublish(ZnodePath(path))
        #expect(subtrees.paths == left.map { ZnodePath($0) })
    }
}

import Simulation
import Testing

@testable import Commands

struct LineDifferenceTests {
    @Test(arguments: 0..<20 as Range<UInt64>)
    func `the hunks lead to the new text, with as few lines as possible`(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let old = (0..<30).map { _ in Int.random(in: 0..<8, using: &random) }
        let new = old.flatMap {
            random.oneIn(5) ? [] : random.oneIn(5) ? [$0, Int(seed % 12)] : [$0]
        }
        let hunks = LineDifference(from: old, to: new).hunks
        var patched = old
        for hunk in hunks.reversed() {
            patched.replaceSubrange(hunk.removed, with: new[hunk.inserted])
        }
        #expect(patched == new)
        let shown = hunks.reduce(0) { $0 + $1.removed.count + $1.inserted.count }
        #expect(shown == new.difference(from: old).count)
    }

    @Test func `a long text shows its few changes, unless too many lines have moved`() {
        let old = Array(0..<20_000)
        let few = LineDifference(from: old, to: old.map { $0 % 9_000 == 5 ? -$0 : $0 })
        #expect(
            !few.isCoarse && few.hunks.map(\.removed) == [5..<6, 9_005..<9_006, 18_005..<18_006])
        let reversed = LineDifference(from: old, to: old.reversed())
        #expect(reversed.isCoarse && reversed.hunks.count == 1)
    }
}

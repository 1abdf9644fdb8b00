import JSON
import Jute
import Testing
import ZnodeTree

@testable import Pipeline

@Suite struct StatFormTests {
    @Test func `the longest stat fits into its buffer`() throws {
        let tree = DataTree()
        var state = ZnodeState(try #require(tree.find(ZnodePath.root)), in: tree)
        (state.stat.ctime, state.stat.mtime) = (.min, .min)
        (state.stat.version, state.stat.cversion, state.stat.aversion) = (.min, .min, .min)
        (state.stat.dataLength, state.stat.numChildren) = (.min, .min)
        (state.stat.ephemeralOwner, state.mode) = (
            SessionID(rawValue: -1), .ttl(milliseconds: .min)
        )
        var json = JSONWriter(reserving: 0)
        state.write(to: &json)
        #expect(String(decoding: json.bytes, as: UTF8.self).hasSuffix(#""ttlMs":\#(Int64.min)}"#))
    }
}

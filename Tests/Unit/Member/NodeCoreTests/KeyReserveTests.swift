import Testing
import Zab

@testable import NodeCore

@Suite struct KeyReserveTests {
    /// A node of 512 MiB whose data leave space for 18,000 keys. No key expires.
    private struct CrowdedNode {
        let memory = MemoryPlan(totalBytes: 512 << 20)
        var reserve = KeyReserve()
        var keys = 18_001

        mutating func write(_ name: String, at now: Milliseconds) -> Bool {
            let level = SpacePolicy(1, of: .majority(voters: [1]), memory: memory)
                .keyReserveLevel(keyBytes: 176 * keys, of: memory.treeBytes - 176 * (36_000 - keys))
            guard reserve.admitsKey(of: name, at: level, now: now) else { return false }
            keys += 1
            return true
        }
    }

    @Test func `a busy writer never stops a modest one`() {
        var node = CrowdedNode()
        var admitted: [String: Int] = [:]
        for now in stride(from: Milliseconds(0), to: 660_000, by: 20) {
            let name = now % 1_000 == 0 ? "modest" : "busy"
            if node.write(name, at: now) { admitted[name, default: 0] += 1 }
            if now == 10_020 { #expect(admitted["busy"] == 20 + 50) }
        }
        #expect(admitted["modest"] == 660)
    }

    @Test func `all names together stay within the reserve`() {
        var node = CrowdedNode()
        #expect((0..<10_000).count { node.write("\($0)", at: 0) } == 18_000 / 5)
    }
}

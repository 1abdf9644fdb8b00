import DataResources
import Node
import Storage
import Synchronization
import Testing

@Suite struct MemoryGrowthTests {
    @Test func `a read stops when the process has grown too much during it`() {
        let resident = Atomic(0)
        let growth = MemoryGrowth(maxBytes: 100, interval: .zero) {
            resident.load(ordering: .relaxed)
        }
        func stops(at bytes: Int) -> Bool {
            resident.store(bytes, ordering: .relaxed)
            return growth.isExceeded()
        }
        growth.begin()
        #expect(!stops(at: 0))
        growth.end()
        #expect(!stops(at: 1_000), "it waits without a copy")
        growth.begin()
        #expect([1_000, 1_100, 900, 1_001, 0].map(stops) == [false, false, false, true, true])
        #expect(growth.wasExceeded)
    }

    @Test func `the memory of this process is known`() {
        #expect((1 << 20..<1 << 40).contains(ProcessMemory().residentBytes))
    }
}

import Jute
import Simulation
import Synchronization
import Testing

@testable import Storage

@Suite struct ZerosAheadTests {
    /// The log then writes zeros up to each multiple of 2 KiB.
    private static let preallocation = 64 << 10

    /// Appends 100 batches. Returns the offsets at which zeros that followed a batch have ended.
    private func endsOfZeros(of member: Member, free: Int) throws -> [Int] {
        member.disk.freeBytes = free
        var log = try member.recover().log()
        try log.append(records(1, 1...1))
        return try (UInt32(2)...101).compactMap { counter in
            let start = log.bytesSinceRoll
            member.disk.freeBytes = free
            try log.append(records(1, counter...counter))
            // The simulated disk charges each byte that is written.
            let end = start + free - (try #require(member.disk.freeBytes))
            return end > log.bytesSinceRoll ? end : nil
        }
    }

    @Test func `zeros reach to the next step, once for each step`() throws {
        let member = Member(preallocationBytes: Self.preallocation)
        let ends = try endsOfZeros(of: member, free: 1 << 20)
        #expect(ends.count >= 2)
        #expect(ends == ends.indices.map { ($0 + 2) * (2 << 10) })
    }

    @Test(arguments: [(free: 1 << 20, isInPlace: false), (32 << 10, true)])
    func `no zeros are written if they are useless, or if space is low`(
        free: Int, isInPlace: Bool
    ) throws {
        var member = Member(preallocationBytes: Self.preallocation)
        member.configuration.overwritesInPlace = isInPlace
        #expect(try endsOfZeros(of: member, free: free).isEmpty)
    }

    @Test func `a write that fits succeeds if there is no space for its zeros`() throws {
        let member = Member(preallocationBytes: Self.preallocation)
        var log = try member.recover().log()
        try log.append(records(1, 1...1))
        let disk = member.disk
        // What is free at each write: the first has the zeros, and the second only the records.
        let spaces = Mutex([512, 1 << 20])
        disk.beforeWrite.withLock { hook in
            hook = { disk.freeBytes = spaces.withLock { $0.removeFirst() } }
        }
        try log.append(records(1, 2...60))
        disk.beforeWrite.withLock { $0 = nil }
        #expect(spaces.withLock { $0.isEmpty })
        try log.sync()
        disk.restart()
        #expect(try member.recover().zxids == zxids(1, 1...60))
    }

    @Test(arguments: UInt64(1)...40)
    func `a torn write with zeros loses nothing that was synced`(seed: UInt64) throws {
        let member = Member(preallocationBytes: Self.preallocation)
        var log = try member.recover().log()
        try log.append(records(1, 1...20))
        try log.sync()
        try log.append(records(1, 21...40))
        var generator = SeededGenerator(seed)
        member.disk.crash(using: &generator)
        let found = try member.recover().zxids
        #expect(found.count >= 20 && zxids(1, 1...40).starts(with: found))
    }

    @Test func `zeros in place of a synced record are damage`() throws {
        let member = Member(preallocationBytes: Self.preallocation)
        var log = try member.recover().log()
        try log.append(records(1, 1...19))
        let offset = log.bytesSinceRoll
        try log.append(records(1, 20...20))
        try log.sync()
        try log.flushWatermark()
        let file = try member.disk.open(Member.folder + "/" + FileNames.log(zxid(1, 1)), .update)
        try file.write([UInt8](repeating: 0, count: log.bytesSinceRoll - offset), at: offset)
        member.disk.restart()
        #expect(try !member.recover().state.damage.isEmpty)
    }

    @Test(arguments: [("ext4", true), ("xfs", true), ("btrfs", false)])
    func `some file systems copy on write`(type: String, isInPlace: Bool) {
        #expect(SpacePool.fileSystem(type: type, device: "0:1").overwritesInPlace == isInPlace)
    }
}

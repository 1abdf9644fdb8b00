import Jute
import Simulation
import Synchronization
import Testing

@testable import Storage

@Suite struct ZerosAheadTests {
    /// The log then writes zeros up to each multiple of 2 KiB.
    private static let preallocation = 64 << 10

    /// How much space each of 100 batches takes in the log file.
    private func growth(of member: Member, free: Int) throws -> [Int] {
        var log = try member.recover().log()
        try log.append(records(1, 1...1))
        member.disk.freeBytes = free
        return try (UInt32(2)...101).map { counter in
            let before = try #require(member.disk.freeBytes)
            try log.append(records(1, counter...counter))
            return before - (try #require(member.disk.freeBytes))
        }.filter { $0 > 0 }
    }

    @Test(arguments: [
        (free: 1 << 20, isInPlace: true, step: 2 << 10), (1 << 20, false, 512),
        (32 << 10, true, 512),
    ])
    func `the log takes new space in steps, unless that is useless or space is low`(
        free: Int, isInPlace: Bool, step: Int
    ) throws {
        var member = Member(preallocationBytes: Self.preallocation)
        member.configuration.overwritesInPlace = isInPlace
        #expect(Set(try growth(of: member, free: free)) == [step])
    }

    @Test func `a write that fits succeeds if the disk fills before its zeros`() throws {
        let member = Member(preallocationBytes: Self.preallocation)
        var log = try member.recover().log()
        try log.append(records(1, 1...1))
        member.disk.freeBytes = 1 << 20
        let disk = member.disk
        disk.beforeWrite.withLock { $0 = { disk.freeBytes = 512 } }
        try log.append(records(1, 2...30))
        disk.beforeWrite.withLock { $0 = nil }
        disk.freeBytes = nil
        try log.sync()
        disk.restart()
        #expect(try member.recover().zxids == zxids(1, 1...30))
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

import Jute
import Simulation
import Testing

@testable import Storage

/// A person gives up what a member has: everything goes aside, nothing is lost, and the member
/// counts only after it has got a leader's whole state.
@Suite struct RebuildTests {
    /// With transactions, a snapshot, epochs and an identity.
    static func member() throws -> (Member, DataDirectory) {
        let (member, directory, state) = try InstallTests.member()
        var epochs = try directory.epochs(lastZxid: state.lastLogged)
        try epochs.setAccepted(7)
        try directory.saveIdentity(StorageIdentity(history: 1, node: 1, disk: 2))
        try directory.markers.setClusterName("blue")
        return (member, directory)
    }

    static func restart(_ member: Member) throws(StorageError) -> DataDirectory {
        member.disk.restart()
        return try member.open()
    }

    /// The power fails during the first start, after this many changes on the disk.
    static func restart(
        _ member: Member, interruptedAfter changes: Int, _ generator: inout SeededGenerator
    ) throws -> DataDirectory {
        member.disk.restart()
        member.disk.changesUntilPowerLoss = changes
        do throws(StorageError) {
            _ = try member.open()
        } catch {
            try #require(isPowerLoss(error))
        }
        member.disk.crash(using: &generator)
        return try member.open()
    }

    @Test(arguments: [true, false])
    func `everything goes aside, the promises only if they are another ensemble's`(
        keepsPromises: Bool
    ) throws {
        let (member, directory) = try Self.member()
        try directory.markers.requestRebuild(keepingPromises: keepsPromises)
        let next = try Self.restart(member)
        #expect(next.findings.identity == nil)
        let found = try Recovered(next)
        #expect(found.state.snapshot == nil && found.records.isEmpty)
        #expect(found.state.loss == .unknown)
        let epochs = try next.epochs(lastZxid: .zero, afterLoss: true)
        #expect(epochs.accepted == (keepsPromises ? 7 : 0))
        #expect(try next.markers.clusterName() == (keepsPromises ? "blue" : nil))
        let kept = try #require(try next.detachments().last)
        #expect(kept.cause == .adoptedQuorum)
        #expect(kept.files.contains("log.100000001"))
        #expect(kept.files.contains("aviary.identity"))
    }

    /// That version could put the files of a detachment back.
    @Test func `an order of an earlier version keeps the promises`() throws {
        let (member, _) = try Self.member()
        try member.disk.write(
            values: ["from": "1", "number": "2"], as: FileNames.rebuild, in: Member.folder)
        let next = try Self.restart(member)
        #expect(try Recovered(next).state.loss == .unknown)
        #expect(try next.epochs(lastZxid: .zero, afterLoss: true).accepted == 7)
    }

    @Test func `what is known to be committed outlives starts that write nothing`() throws {
        let member = Member()
        let first = try member.recover()
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        try log.write(records(1, 1...5))
        log.recordCommitted(zxid(1, 4))
        try log.flushWatermark()
        for _ in 0..<3 {
            member.disk.restart()
            let found = try member.recover()
            #expect(found.state.committed == Zxid(epoch: 1, counter: 4))
            _ = found.log()
        }
    }

    @Test func `an order is obeyed once`() throws {
        let (member, directory) = try Self.member()
        try directory.markers.requestRebuild(keepingPromises: true)
        _ = try Self.restart(member)
        let count = try Self.restart(member).detachments().count
        #expect(count == 1)
    }

    @Test(arguments: 0..<60)
    func `a crash at any step is made good by the next start`(changes: Int) throws {
        for seed in 0..<3 {
            var generator = SeededGenerator(UInt64(changes * 10 + seed))
            let (member, directory) = try Self.member()
            try directory.markers.requestRebuild(keepingPromises: true)
            let next = try Self.restart(member, interruptedAfter: changes, &generator)
            let found = try Recovered(next)
            #expect(found.state.loss == .unknown)
            #expect(found.state.damage == [])
            #expect(found.state.snapshot == nil && found.records.isEmpty)
            let kept = try next.detachments()
            #expect(kept.map(\.number) == [1] && kept[0].files.count >= 7)
        }
    }

    @Test(arguments: 0..<60)
    func `a member starts as a new one, also after a crash at any step`(changes: Int) throws {
        var generator = SeededGenerator(UInt64(changes))
        let (member, directory) = try Self.member()
        try directory.markers.requestNewStart()
        let next = try Self.restart(member, interruptedAfter: changes, &generator)
        #expect(next.findings.isUnproven && next.findings.identity == nil)
        let found = try Recovered(next)
        #expect(found.state.loss == nil && found.state.damage == [])
        #expect(found.state.snapshot == nil && found.records.isEmpty)
        #expect(try next.epochs(lastZxid: .zero).accepted == 0)
        // A power failure can remove the note about the reason.
        let causes = try next.detachments().map(\.cause)
        #expect(causes == [.unused] || causes == [nil])
    }
}

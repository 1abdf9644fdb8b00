import Jute
import Simulation
import Storage
import Testing

/// A leader's snapshot takes the place of everything: SNAP.
@Suite struct InstallTests {
    static let body = FakeBody.nodes(7)

    /// A member with transactions that its leader does not have, and a snapshot of them.
    static func member() throws -> (Member, DataDirectory, RecoveredState) {
        let member = Member()
        let first = try member.recover()
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        try log.write(records(1, 1...5))
        try first.directory.snapshots.write(exact: zxid(1, 5))
        try log.roll()
        try log.write(records(1, 6...9))
        member.disk.restart()
        let found = try member.recover()
        return (member, found.directory, found.state)
    }

    static func install(
        _ zxid: Zxid, _ directory: DataDirectory, _ log: inout TransactionLog
    ) throws(StorageError) {
        var writer = try directory.snapshots.begin(zxid)
        try writer.append(InstallTests.body)
        try directory.install(writer, digest: SnapshotDigest(zxid: zxid, digest: 1), &log)
    }

    @Test(arguments: [zxid(2, 0), zxid(1, 4), zxid(1, 5), zxid(1, 9), zxid(3, 7)])
    func `the leader's history is the only one left`(zxid: Zxid) throws {
        let (member, directory, state) = try InstallTests.member()
        var log = directory.openLog(after: state)
        try log.write(records(1, 10...10))
        try InstallTests.install(zxid, directory, &log)
        #expect(log.lastAppended == zxid && log.contiguousFrom == zxid)
        try log.write([Proposal(zxid.next)])

        var generator = SeededGenerator(5)
        member.disk.crash(using: &generator)
        let found = try member.recover()
        let body = found.body.bytes
        #expect(body == InstallTests.body)
        #expect(found.state.snapshot?.name.zxid == zxid)
        #expect(found.zxids == [zxid.next])
        #expect(found.state.contiguousFrom == zxid)
        #expect(found.state.loss == nil && found.state.damage == [])
    }

    @Test func `the old files are kept aside`() throws {
        let (member, directory, state) = try InstallTests.member()
        var log = directory.openLog(after: state)
        try InstallTests.install(zxid(2, 0), directory, &log)
        #expect(
            try member.disk.names(in: Member.folder + "/aviary-detached/0001")
                == [
                    "aviary.log.100000001", "aviary.log.100000006", "log.100000001",
                    "log.100000006", "snapshot.0", "snapshot.100000005",
                ])
        let kept = try #require(try directory.detachments().first)
        #expect(kept.number == 1 && kept.cause == .receivedState)
        #expect(kept.files.count == 6 && kept.bytes > 0)
    }

    @Test func `only the newest replaced state and lost transactions are kept`() throws {
        let (member, directory, state) = try InstallTests.member()
        var log = directory.openLog(after: state)
        for epoch in Epoch(2)...9 {
            var writer = try directory.snapshots.begin(zxid(epoch, 0))
            try writer.append(InstallTests.body)
            try directory.install(writer, digest: nil, losesTransactions: epoch == 4, &log)
            try log.write(records(epoch, 1...2))
        }
        #expect(
            try directory.detachments().map(\.cause) == [.lostTransactions, .receivedState])
        member.disk.restart()
        #expect(try member.recover().zxids == zxids(9, 1...2))
    }

    @Test func `a replaced state frees space, but only after its repair is complete`() throws {
        let (_, directory, state) = try InstallTests.member()
        var log = directory.openLog(after: state)
        try directory.markers.recordLoss(.through(state.lastLogged))
        for epoch in Epoch(2)...3 {
            var writer = try directory.snapshots.begin(zxid(epoch, 0))
            try writer.append(InstallTests.body)
            try directory.install(writer, digest: nil, losesTransactions: epoch == 2, &log)
        }
        try directory.purger.removeRepairDetachments()
        #expect(try directory.detachments().map(\.cause) == [.lostTransactions, .receivedState])
        try directory.clearLoss()
        try directory.purger.removeRepairDetachments()
        #expect(try directory.detachments().map(\.cause) == [.lostTransactions])
    }

    @Test func `after the repair of an emptied folder, the replaced logs free space`() throws {
        var member = Member()
        member.configuration.logDirectory = "logs"
        let identity = StorageIdentity(history: 1, node: 2, disk: 3)
        let first = try member.recover()
        try first.directory.saveIdentity(identity)
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        try log.write(records(1, 1...3))
        for name in try member.names() { try member.disk.remove(Member.folder + "/" + name) }
        member.disk.restart()
        let second = try member.recover()
        let directory = second.directory
        try directory.saveIdentity(identity)
        log = second.log()
        var writer = try directory.snapshots.begin(zxid(2, 0))
        try writer.append(InstallTests.body)
        try directory.install(writer, digest: nil, losesTransactions: false, &log)
        try directory.purger.removeRepairDetachments()
        #expect(try !directory.detachments().isEmpty)
        try directory.clearLoss()
        try directory.purger.removeRepairDetachments()
        #expect(try directory.detachments().isEmpty)
    }

    @Test func `how the epochs ended outlives their logs`() throws {
        let directory = try Member().open()
        #expect(try directory.markers.epochEnds(through: zxid(3, 4)).isEmpty)
        func end(_ epoch: Epoch, _ counter: UInt32) -> EpochEnd {
            EpochEnd(last: zxid(epoch, counter), beginning: UInt32(epoch) - 1)
        }
        try directory.markers.saveEpochEnds([end(1, 9), end(2, 5), end(3, 7), end(4, 1)])
        #expect(
            try directory.markers.epochEnds(through: zxid(3, 4)) == [
                end(1, 9), end(2, 5), end(3, 4),
            ])
        // Of a snapshot that was made without telling, as by the original.
        #expect(try directory.markers.epochEnds(through: zxid(4, 2)).isEmpty)
    }

    @Test(arguments: 0..<12)
    func `if a sync fails, the next start has the old data or the new ones`(syncs: Int) throws {
        let (member, directory, state) = try InstallTests.member()
        var log = directory.openLog(after: state)
        member.disk.syncsUntilFailure = syncs
        let isDone: Bool
        do throws(StorageError) {
            try InstallTests.install(zxid(2, 0), directory, &log)
            isDone = true
        } catch {
            isDone = false
        }
        member.disk.restart()
        let found = try member.recover()
        let isNew = found.state.snapshot?.name.zxid == zxid(2, 0)
        #expect(isNew || !isDone)
        #expect(isNew || found.zxids.last == zxid(1, 9))
    }

    @Test(arguments: [zxid(2, 0), zxid(1, 5), zxid(1, 3)], 0..<50)
    func `a crash at any step leaves the old history or the new one, whole (Keeper 111339)`(
        zxid: Zxid, changes: Int
    ) throws {
        for seed in 0..<3 {
            var generator = SeededGenerator(UInt64(changes * 10 + seed))
            let (member, directory, state) = try InstallTests.member()
            var log = directory.openLog(after: state)
            member.disk.changesUntilPowerLoss = changes
            var isInstalled = false
            do throws(StorageError) {
                try InstallTests.install(zxid, directory, &log)
                isInstalled = true
            } catch {
                try #require(isPowerLoss(error))
            }
            member.disk.crash(using: &generator)
            let found = try member.recover()
            let body = found.body.bytes
            if body == InstallTests.body {
                #expect(found.state.lastLogged == zxid)
            } else {
                #expect(!isInstalled)
                #expect(found.state.snapshot?.name.zxid == Zxid(epoch: 1, counter: 5))
                #expect(found.state.lastLogged == Zxid(epoch: 1, counter: 9))
            }
            #expect(found.state.loss == nil && found.state.damage == [])
        }
    }
}

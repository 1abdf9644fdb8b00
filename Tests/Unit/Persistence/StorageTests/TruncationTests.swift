import Jute
import Simulation
import Storage
import Testing

@Suite struct TruncationTests {
    /// Three files: 1-4, 5-8, 9-12, and a snapshot of the empty database.
    static func member() throws -> (Member, DataDirectory, RecoveredState) {
        let member = Member()
        let first = try member.recover()
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        for start in [UInt32(1), 5, 9] {
            try log.write(records(1, start...start + 3))
            try log.roll()
        }
        member.disk.restart()
        let found = try member.recover()
        return (member, found.directory, found.state)
    }

    @Test(arguments: UInt32(0)...12)
    func `the log ends with the transaction asked for`(counter: UInt32) throws {
        let (member, directory, state) = try TruncationTests.member()
        var log = directory.openLog(after: state)
        let target = counter == 0 ? .zero : zxid(1, counter)
        #expect(
            try directory.truncate(to: target, &log) == .truncated(last: target, reload: false))
        #expect(log.lastAppended == target)
        var generator = SeededGenerator(UInt64(counter))
        member.disk.crash(using: &generator)
        let found = try member.recover()
        #expect(found.zxids == Array(zxids(1, 1...12).prefix(Int(counter))))
        #expect(found.state.loss == nil && found.state.damage == [])
    }

    @Test func `what follows goes into a new file, also under the name of one that went`() throws {
        let (member, directory, state) = try TruncationTests.member()
        var log = directory.openLog(after: state)
        _ = try directory.truncate(to: zxid(1, 8), &log)
        try log.write([Proposal(zxid(1, 9), size: 99)] + records(2, 1...2))
        member.disk.restart()
        let found = try member.recover()
        #expect(found.zxids == zxids(1, 1...9) + zxids(2, 1...2))
        #expect(found.records[8].payload.count == 99)
    }

    @Test(arguments: [false, true])
    func `a cut at a snapshot does not depend on the log before it`(isMissing: Bool) throws {
        let (member, directory, _) = try TruncationTests.member()
        try directory.snapshots.write(exact: zxid(1, 8))
        let older = Member.folder + "/log.100000005"
        if isMissing {
            try member.disk.remove(older)
        } else {
            member.disk.flip(bit: 0, at: 16 + 73 + 20, of: older)
        }
        member.disk.restart()
        let found = try member.recover()
        var log = found.log()
        #expect(
            try found.directory.truncate(to: zxid(1, 8), &log)
                == .truncated(last: zxid(1, 8), reload: false))
        try log.write(records(2, 1...2))
        try log.flushWatermark()
        // A start from the older snapshot must notice that it cannot reach the new epoch.
        try member.disk.remove(Member.folder + "/snapshot.100000008")
        member.disk.restart()
        #expect(try member.recover().state.loss != nil)
    }

    @Test(arguments: [false, true])
    func `a cut at a missing transaction changes nothing`(hasLaterSnapshot: Bool) throws {
        let member = Member()
        let first = try member.recover()
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        try log.write(records(1, 1...3) + records(4, 1...3))
        if hasLaterSnapshot { try first.directory.snapshots.write(exact: zxid(4, 2)) }
        #expect(try first.directory.truncate(to: zxid(2, 9), &log) == .needsSnapshot)
        member.disk.restart()
        let found = try member.recover()
        #expect(found.state.snapshot?.name.zxid == (hasLaterSnapshot ? zxid(4, 2) : .zero))
        let all = zxids(1, 1...3) + zxids(4, 1...3)
        #expect(found.zxids == (hasLaterSnapshot ? [zxid(4, 3)] : all))
    }

    @Test(arguments: [["log"], ["log", "aviary.log"], []])
    func `a cut does not hide that the log was damaged after the start`(removed: [String]) throws {
        let (member, directory, state) = try TruncationTests.member()
        var log = directory.openLog(after: state)
        for prefix in removed { try member.disk.remove(Member.folder + "/\(prefix).100000009") }
        if removed.isEmpty {
            try member.disk.open(Member.folder + "/log.100000009", .update)
                .write([UInt8](repeating: 0, count: 512), at: LogFormat.header.count)
        }
        #expect(try directory.truncate(to: zxid(1, 11), &log) == .needsSnapshot)
        member.disk.restart()
        #expect(try member.recover().state.loss != nil)
    }

    @Test func `snapshots that hold what is cut are set aside first`() throws {
        let (member, directory, state) = try TruncationTests.member()
        try directory.snapshots.write(exact: zxid(1, 4))
        // Named below, but made while transactions up to 10 were applied.
        try directory.snapshots.write(
            zxid(1, 5), digest: SnapshotDigest(zxid: zxid(1, 10), digest: 1))
        try directory.snapshots.write(exact: zxid(1, 8))
        var log = directory.openLog(after: state)
        #expect(
            try directory.truncate(to: zxid(1, 6), &log)
                == .truncated(last: zxid(1, 6), reload: true))
        member.disk.restart()
        let found = try member.recover()
        #expect(found.state.snapshot?.name.zxid == zxid(1, 4))
        #expect(found.zxids == zxids(1, 5...6))
        #expect(
            try member.disk.names(in: Member.folder + "/aviary-detached/0001")
                == ["snapshot.100000005", "snapshot.100000008"])
    }

    /// The replica's thread waits for a cut, and a snapshot can have gigabytes.
    @Test func `a cut reads only the ends of the snapshots`() throws {
        let (member, directory, state) = try TruncationTests.member()
        try directory.snapshots.write(
            zxid(1, 4), body: FakeBody.nodes(100, data: 10_000),
            digest: SnapshotDigest(zxid: zxid(1, 4), digest: 1))
        var log = directory.openLog(after: state)
        let before = member.disk.bytesRead
        #expect(
            try directory.truncate(to: zxid(1, 6), &log)
                == .truncated(last: zxid(1, 6), reload: false))
        #expect((1..<500_000).contains(member.disk.bytesRead - before))
    }

    @Test func `without a snapshot below the cut only the leader's can help`() throws {
        let (member, directory, state) = try TruncationTests.member()
        try directory.snapshots.write(exact: zxid(1, 8))
        try member.disk.remove(Member.folder + "/snapshot.0")
        var log = directory.openLog(after: state)
        #expect(try directory.truncate(to: zxid(1, 6), &log) == .needsSnapshot)
        #expect(log.lastAppended == zxid(1, 12))
        member.disk.restart()
        #expect(try member.recover().state.lastLogged == zxid(1, 12))
    }

    @Test(arguments: 0..<40)
    func `a crash at any step leaves at least what is kept`(changes: Int) throws {
        for seed in 0..<4 {
            var generator = SeededGenerator(UInt64(changes * 10 + seed))
            let (member, directory, state) = try TruncationTests.member()
            var log = directory.openLog(after: state)
            member.disk.changesUntilPowerLoss = changes
            do throws(StorageError) {
                _ = try directory.truncate(to: zxid(1, 3), &log)
            } catch {
                try #require(isPowerLoss(error))
            }
            member.disk.crash(using: &generator)
            let found = try member.recover()
            let read = found.zxids
            #expect(read.count >= 3 && zxids(1, 1...12).starts(with: read))
            #expect(found.state.loss == nil && found.state.damage == [])
        }
    }
}

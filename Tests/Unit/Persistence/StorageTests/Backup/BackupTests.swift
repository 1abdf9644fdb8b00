import Jute
import Logging
import Simulation
import Synchronization
import Testing

@testable import Storage

@Suite struct BackupTests {
    private let disk = MemoryDisk()
    private let catalog: SnapshotCatalog
    private let folder: BackupFolder

    init() throws {
        try disk.makeDirectory("data")
        try disk.makeDirectory("backups/here")
        catalog = SnapshotCatalog(in: "data", on: disk)
        folder = BackupFolder("backups/here", on: disk)
    }

    /// A sealed snapshot with a body that nobody reads.
    @discardableResult
    private func write(_ counter: UInt32, body: Int = 5_000) throws -> Zxid {
        let zxid = Zxid(epoch: 1, counter: counter)
        var writer = try SnapshotStore(on: disk, in: "data").begin(zxid)
        let bytes = (0..<body).map { UInt8(truncatingIfNeeded: $0 &* 7 &+ Int(counter)) }
        try writer.append(bytes + [0, 0, 0, 1, 0x2F])
        try writer.finish(digest: SnapshotDigest(zxid: zxid, digest: UInt64(counter)))
        return zxid
    }

    private func add(_ zxid: Zxid, keep: Int = 3) throws -> [Zxid] {
        let (entry, file) = try #require(try catalog.open(zxid))
        return try folder.add(entry, file, keep: keep)
    }

    /// Backups every second. The clock always shows `now`, in milliseconds.
    private func makeSchedule(
        to directory: String = "backups/here", now: Int64 = 42
    ) -> BackupSchedule {
        BackupSchedule(
            to: directory, every: .seconds(1), keep: 2, from: catalog, on: disk, clock: { now },
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    private func makeSchedule(in environment: BackupSchedule.Environment) -> BackupSchedule {
        BackupSchedule(
            to: "backups/here", every: .seconds(1), keep: 9, from: catalog, on: disk, clock: { 0 },
            ensemble: { "ab" },
            environment: environment,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    private func review(_ environment: BackupSchedule.Environment) async -> BackupSchedule.Status {
        let schedule = makeSchedule(in: environment)
        await schedule.maintainFolder()
        return schedule.status
    }

    @Test(arguments: (0..<40).map { testSeed &* 1_000 &+ $0 })
    func `a backup is made beside files with any name and time, at any clock`(seed: UInt64)
        async throws
    {
        var random = Simulation.SeededGenerator(seed: seed)
        let today: Int64 = 1_800_000_000_000
        for _ in 0..<Int.random(in: 1...4, using: &random) {
            let digits = Zxid(rawValue: random.extreme(near: 1 << 32)).fileSuffix
            let name = "snapshot." + (random.oneIn(4) ? digits.uppercased() : digits)
            disk.time = .seconds(random.extreme(near: today / 1_000))
            for file in [name, name + ".sha256"] {
                try disk.write(random.oneIn(2) ? [] : [1], as: file, in: "backups/here")
            }
        }
        let schedule = makeSchedule(now: random.wrongClock(near: today))
        #expect(await schedule.resume() <= .seconds(1))
        let zxid = try write(7)
        await schedule.takeBackup { zxid }
        await schedule.maintainFolder()
        #expect(try schedule.status.failed == 0 && folder.list().contains(zxid))
    }

    @Test(arguments: [(100, 11), (20, 3), (19, 2), (0, 1), (-100, 0)])
    func `space remains for the next snapshot and its copy`(spare: Int, capacity: Int) {
        #expect(
            BackupSpace(freeBytes: 100 + spare, marginBytes: 100).capacity(for: [10, 10, 10])
                == capacity)
    }

    @Test(
        arguments: [(220, 5, nil), (219, 5, 220), (220, 13, nil), (220, 14, 220)]
            as [(Int, Int, Int?)])
    func `the node is asked for space a margin before a backup would go`(
        free: Int, keep: Int, wanted: Int?
    ) {
        let backupSpace = BackupSpace(freeBytes: free, marginBytes: 100)
        #expect(backupSpace.wantedFreeBytes(for: [10, 10, 10], keep: keep) == wanted)
    }

    @Test(arguments: [
        (120, false, 5), (119, false, 4), (100, false, 3), (100, true, 5), (99, true, 4),
        (0, true, 2),
    ])
    func `a busy node may use the space for a snapshot, but not the margin`(
        free: Int, isNodeBusy: Bool, staying: Int
    ) {
        let backupSpace = BackupSpace(freeBytes: free, marginBytes: 100)
        #expect(
            backupSpace.retainedCount(of: [10, 10, 10, 10, 10], isNodeBusy: isNodeBusy) == staying)
    }

    @Test(arguments: [(900_000, 4), (899_999, 2)])
    func `a disk that fills fast is reviewed early`(laterFree: Int, staying: Int) async throws {
        for counter: UInt32 in 1...4 { _ = try add(write(counter), keep: 9) }
        let free = Mutex(1_000_000)
        var environment = BackupSchedule.Environment()
        environment.mayGiveWay = true
        environment.backupSpace = {
            BackupSpace(freeBytes: free.withLock { $0 }, marginBytes: 800_000)
        }
        environment.freeBytes = { laterFree }
        let schedule = makeSchedule(in: environment)
        await schedule.maintainFolder()
        free.withLock { $0 = 0 }
        await schedule.maintainFolderIfFilling()
        #expect(try folder.list().count == staying)
    }

    @Test(arguments: [(1_000_000, 4), (0, 2)])
    func `backups stay for space that the node has freed, not for space that it promises`(
        freed: Int, staying: Int
    ) async throws {
        for counter: UInt32 in 1...4 { _ = try add(write(counter), keep: 9) }
        let free = Mutex(0)
        var environment = BackupSchedule.Environment()
        environment.mayGiveWay = true
        environment.backupSpace = {
            BackupSpace(freeBytes: free.withLock { $0 }, marginBytes: 100_000)
        }
        environment.reclaim = { _ in
            free.withLock { $0 += freed }
            var reclaimed = ReclaimResult()
            reclaimed.reclaimableBytes = 1_000_000
            return reclaimed
        }
        let capacity = try #require(await review(environment).capacity)
        #expect(try folder.list().count == staying)
        #expect((capacity < 9) == (staying < 4))
    }

    @Test(arguments: [false, true])
    func `on a full disk two backups stay, or all that were asked for`(mayGiveWay: Bool)
        async throws
    {
        for counter: UInt32 in 1...4 { _ = try add(write(counter), keep: 9) }
        var environment = BackupSchedule.Environment()
        environment.mayGiveWay = mayGiveWay
        environment.backupSpace = { BackupSpace(freeBytes: 0, marginBytes: 1_000_000) }
        #expect(await review(environment).capacity == 0)
        #expect(try folder.list().map(\.counter) == (mayGiveWay ? [4, 3] : [4, 3, 2, 1]))
    }

    @Test(arguments: [
        (1, 9, false), (2, 5, false), (2, 6, true), (3, 1, true), (4, 2, false), (5, 0, false),
        (5, 1, true),
    ])
    func `a backup is ahead if the history lacks its zxid`(
        epoch: Int, counter: Int, isAhead: Bool
    ) {
        let ends = [Zxid(epoch: 2, counter: 5), Zxid(epoch: 4, counter: 2)].map {
            EpochEnd(last: $0, beginning: 0)
        }
        #expect(
            BackupSchedule.isAhead(Zxid(epoch: Epoch(epoch), counter: UInt32(counter)), of: ends)
                == isAhead)
    }

    @Test func `only the newest backup that is ahead is kept, also after a restart`() async throws {
        for counter: UInt32 in 1...3 { _ = try add(write(counter)) }
        var environment = BackupSchedule.Environment()
        let ends = [EpochEnd(last: Zxid(epoch: 1, counter: 1), beginning: 0)]
        environment.synchronizations = { SyncPoints(after: nil, epoch: 2, ends: ends) }
        for _ in 0..<2 { _ = await review(environment) }
        _ = try add(write(2), keep: 1)
        #expect(await review(environment).ahead == ["backups/here/ahead/snapshot.100000003"])
    }

    /// Each state is the node's epoch, and the last counter of epoch 1. The backup has counter 12.
    @Test(arguments: [
        ([[1, 1], [1, 30]], true), ([[1, 1], [2, 30]], true), ([[1, 12], [2, 11]], true),
        ([[1, 12], [1, 30], [2, 30]], false),
    ])
    func `a backup is compared with the states at which the node synchronized`(
        states: [[Int]], isKept: Bool
    ) async throws {
        _ = try add(write(12))
        let known: SyncPoints? = states.reduce(nil) { earlier, state in
            let end = EpochEnd(last: Zxid(epoch: 1, counter: UInt32(state[1])), beginning: 0)
            return SyncPoints(after: earlier, epoch: Epoch(state[0]), ends: [end])
        }
        var environment = BackupSchedule.Environment()
        environment.synchronizations = { known }
        _ = await review(environment)
        #expect(try folder.preservedPaths().count == (isKept ? 1 : 0))
    }

    @Test func `after a restart, backups of a lost history still go first`() throws {
        for counter: UInt32 in 1...5 { _ = try add(write(counter), keep: 9) }
        try folder.preserveNewestAhead { $0.counter > 2 }
        #expect(
            try folder.removeOld(keep: 2, newest: Zxid(rawValue: .max)).map(\.counter) == [3, 4])
    }

    @Test func `the catalog tells size, digest and SHA-256, the newest first`() throws {
        try write(1)
        try write(2)
        let entries = try catalog.list()
        #expect(entries.map(\.zxid.counter) == [2, 1])
        #expect(entries.map(\.digest) == [2, 1])
        let content = try #require(try disk.content(of: "data/snapshot.100000002"))
        #expect(entries[0].sizeBytes == content.count)
        #expect(entries[0].sha256 == Digest.sha256(content))
    }

    @Test func `the catalog knows no damaged snapshot and none that is gone`() throws {
        let damaged = try write(1)
        let gone = try write(2)
        disk.flip(bit: 1, at: 400, of: "data/snapshot.100000001")
        try disk.remove("data/snapshot.100000002")
        #expect(try catalog.open(damaged) == nil)
        #expect(try catalog.open(gone) == nil)
        #expect(try catalog.list().isEmpty)
    }

    @Test func `a file that is written again is read again`() throws {
        let zxid = try write(1)
        let before = try #require(try catalog.open(zxid)).entry
        disk.time = .seconds(5)
        try write(1, body: 6_000)
        let after = try #require(try catalog.open(zxid)).entry
        #expect(before.sha256 != after.sha256)
    }

    @Test func `a backup is the file itself, beside what sha256sum reads`() throws {
        let zxid = try write(1)
        #expect(try add(zxid).isEmpty)
        let copy = try #require(try disk.content(of: "backups/here/snapshot.100000001"))
        #expect(try disk.content(of: "data/snapshot.100000001") == copy)
        let hex = Digest.sha256(copy).hexadecimal
        let manifest = try #require(
            try disk.content(of: "backups/here/snapshot.100000001.sha256"))
        #expect(
            String(decoding: manifest, as: UTF8.self) == hex + "  snapshot.100000001\n")
    }

    @Test func `backups of another ensemble are set aside, and never replaced`() throws {
        try folder.claim(for: "0a")
        _ = try add(try write(1))
        let old = try disk.content(of: "backups/here/snapshot.100000001")
        try folder.claim(for: "0a")
        #expect(try folder.list().count == 1)
        try folder.claim(for: "0b")
        #expect(try folder.list().isEmpty)
        _ = try add(try write(1, body: 6_000), keep: 1)
        #expect(try disk.content(of: "backups/here/ensemble-0a/snapshot.100000001") == old)
        #expect(try disk.content(of: "backups/here/snapshot.100000001") != old)
    }

    @Test func `an ensemble without a name leaves the backups of another alone`() throws {
        try folder.claim(for: "0a")
        _ = try add(try write(1))
        try folder.claim(for: nil)
        #expect(try folder.list().isEmpty)
        _ = try add(try write(1, body: 6_000), keep: 1)
        try folder.claim(for: "0b")
        #expect(try folder.list().count == 1)
        #expect(try disk.exists("backups/here/ensemble-0a/snapshot.100000001"))
    }

    @Test func `only so many are kept`() throws {
        for counter in 1...5 as ClosedRange<UInt32> { _ = try add(try write(counter), keep: 2) }
        #expect(try folder.list().map(\.counter) == [5, 4])
        #expect(
            try disk.names(in: "backups/here") == [
                "snapshot.100000004", "snapshot.100000004.sha256", "snapshot.100000005",
                "snapshot.100000005.sha256",
            ])
    }

    /// Their times do not matter, because the clock may have been wrong.
    @Test func `backups of an earlier ensemble with higher zxids are the oldest`() throws {
        for counter in [8, 9, 1, 2] as [UInt32] {
            disk.time -= .seconds(1)
            _ = try add(try write(counter), keep: 2)
            #expect(try folder.list().map(\.counter).contains(counter))
        }
        #expect(try folder.list().map(\.counter) == [2, 1])
    }

    /// Adds a backup on a copy of the disk, which loses its power after so many changes.
    private func addOnCopy(_ zxid: Zxid, cut: Int) throws -> (MemoryDisk, CatalogEntry) {
        let disk = disk.copy()
        let (entry, file) = try #require(try SnapshotCatalog(in: "data", on: disk).open(zxid))
        disk.changesUntilPowerLoss = cut
        do {
            _ = try BackupFolder("backups/here", on: disk).add(entry, file, keep: 1)
            disk.changesUntilPowerLoss = nil
        } catch {
            var generator = Simulation.SeededGenerator(seed: testSeed &+ UInt64(cut))
            disk.crash(using: &generator)
        }
        return (disk, entry)
    }

    @Test func `a snapshot of an earlier ensemble with the same zxid never gets a new checksum`()
        throws
    {
        _ = try add(try write(1))
        let zxid = try write(1, body: 6_000)
        for cut in 1...40 {
            let (disk, entry) = try addOnCopy(zxid, cut: cut)
            if try BackupFolder("backups/here", on: disk).contains(entry) {
                let copy = try disk.open("backups/here/snapshot.100000001", .read)
                #expect(try copy.sha256() == entry.sha256, "cut after \(cut) changes")
            }
        }
    }

    @Test func `whenever the power is cut, what is listed is whole`() throws {
        let first = try write(1)
        let second = try write(2)
        _ = try add(first, keep: 1)
        for cut in 1...40 {
            let (disk, _) = try addOnCopy(second, cut: cut)
            let listed = try BackupFolder("backups/here", on: disk).list()
            #expect(!listed.isEmpty, "cut after \(cut) changes")
            for zxid in listed {
                try SnapshotStore(on: disk, in: "backups/here").verify(SnapshotName(zxid))
            }
        }
    }

    @Test func `a full disk is told, alarmed and made up for at the next turn`() async throws {
        let zxid = try write(1)
        let schedule = makeSchedule()
        disk.freeBytes = 100
        await schedule.takeBackup { zxid }
        #expect(schedule.status.isFailing && schedule.status.failed == 1)
        #expect(try folder.list().isEmpty)
        disk.freeBytes = nil
        await schedule.takeBackup { zxid }
        #expect(!schedule.status.isFailing && schedule.status.taken == 1)
        #expect(schedule.status.time == 42)
        // Nothing new: nothing is copied.
        await schedule.takeBackup { zxid }
        #expect(schedule.status.taken == 1)
        await schedule.takeBackup { throw StorageError.dead }
        #expect(schedule.status.isFailing)
    }

    @Test(.timeLimit(.minutes(1)))
    func `a backup that does not end is an alarm`() async throws {
        let schedule = makeSchedule()
        let hanging = Task {
            await schedule.takeBackup {
                try await Task.sleep(for: .seconds(3_600))
                return Zxid.zero
            }
        }
        while !schedule.status.isFailing { try await Task.sleep(for: .milliseconds(10)) }
        hanging.cancel()
        await hanging.value
        #expect(!schedule.status.isFailing)
    }

    @Test(arguments: [(9_000, 1_000), (9_400, 600), (10_000, 0), (99_000, 0), (8_900, 900), (0, 0)])
    func `a restart does not change when the next backup is due`(now: Int, left: Int) async throws {
        disk.time = .seconds(9)
        let zxid = try write(1)
        _ = try add(zxid)
        let size = try #require(try catalog.open(zxid)).entry.sizeBytes
        let schedule = makeSchedule(now: Int64(now))
        #expect(await schedule.resume() == .milliseconds(left))
        #expect(schedule.status.time == 9_000)
        #expect(schedule.status.sizeBytes == size)
    }

    @Test func `the first backup is due at once`() async {
        let schedule = makeSchedule()
        #expect(await schedule.resume() == .zero)
        #expect(schedule.status.time == 0 && !schedule.status.isFailing)
    }

    @Test func `a missing folder is not created, because its disk may not be mounted`() async throws
    {
        let zxid = try write(1)
        let schedule = makeSchedule(to: "unmounted/here")
        #expect(await schedule.resume() == .seconds(1))
        #expect(schedule.status.isFailing)
        await schedule.takeBackup { zxid }
        #expect(schedule.status.failed == 2 && schedule.status.taken == 0)
        #expect(try !disk.exists("unmounted"))
    }
}

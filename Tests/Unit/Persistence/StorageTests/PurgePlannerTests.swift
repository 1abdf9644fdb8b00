import Jute
import Simulation
import Testing

@testable import Storage

@Suite struct PurgePlannerTests {
    static let now = Duration.seconds(1_000_000)
    static let day = 24 * 3600

    static func log(_ counter: UInt32, bytes: Int = 100, days: Int = 30) -> PurgePlanner.File {
        file(.log, counter, "log", bytes, days)
    }

    static func snapshot(_ counter: UInt32, bytes: Int = 100, days: Int = 30) -> PurgePlanner.File {
        file(.snapshot, counter, "snapshot", bytes, days)
    }

    private static func file(
        _ kind: PurgePlanner.Kind, _ counter: UInt32, _ prefix: String, _ bytes: Int, _ days: Int
    ) -> PurgePlanner.File {
        PurgePlanner.File(
            kind: kind, zxid: zxid(0, counter),
            fileName: "\(prefix).\(zxid(0, counter).fileSuffix)", sizeBytes: bytes,
            modified: now - .seconds(days * day))
    }

    struct Case: CustomTestStringConvertible {
        var testDescription: String
        var files: [PurgePlanner.File]
        var removed: [String]
        var bytes = 4 << 30
        var retained = 3
    }

    @Test(arguments: [
        Case(
            testDescription: "fewer snapshots than are kept",
            files: [log(1), snapshot(0), log(3), snapshot(4)], removed: []),
        Case(
            testDescription: "exactly three, and a log before the oldest",
            files: [log(1), snapshot(4), log(3), snapshot(6), log(7), snapshot(8)],
            removed: ["log.1"]),
        Case(
            testDescription: "the log that begins before the oldest kept snapshot stays",
            files: [log(1), snapshot(2), log(3), snapshot(5), snapshot(6), log(7), snapshot(8)],
            removed: ["log.1", "snapshot.2"]),
        Case(
            testDescription: "a log that begins with the snapshot's zxid is enough",
            files: [log(1), log(5), snapshot(5), snapshot(6), snapshot(8)], removed: ["log.1"]),
        Case(
            testDescription: "nothing is old enough",
            files: [
                log(1, days: 6), snapshot(2, days: 6), log(3, days: 6), snapshot(5, days: 6),
                snapshot(6, days: 6), snapshot(8, days: 1),
            ],
            removed: []),
        Case(
            testDescription: "young, but over the bytes that are kept",
            files: [
                log(1, bytes: 600, days: 1), snapshot(2, days: 1), log(3, days: 1),
                snapshot(5, days: 1), snapshot(6, days: 1), log(7, days: 1), snapshot(8, days: 1),
            ],
            removed: ["log.1"], bytes: 1000),
        Case(
            testDescription: "a young snapshot keeps the log it needs",
            files: [
                log(1, days: 30), log(2, days: 30), snapshot(3, days: 6), log(5, days: 6),
                snapshot(5, days: 6), snapshot(6, days: 6), snapshot(8, days: 1),
            ],
            removed: ["log.1"]),
        Case(
            testDescription: "more than three when asked for",
            files: [log(1), snapshot(2), log(3), snapshot(5), snapshot(6), log(7), snapshot(8)],
            removed: ["log.1"], retained: 4),
        Case(
            testDescription: "never fewer than three",
            files: [log(1), snapshot(2), log(3), snapshot(5), snapshot(6), log(7), snapshot(8)],
            removed: ["log.1", "snapshot.2"], retained: 1),
    ])
    func `only files that need not be kept are removed`(example: Case) {
        var policy = RetentionPolicy()
        policy.historyBytes = example.bytes
        policy.snapshots = example.retained
        let removed = PurgePlanner.plan(example.files, policy: policy, now: PurgePlannerTests.now)
        #expect(removed.map(\.fileName) == example.removed)
    }

    @Test func `when space is short, only what a start may need stays`() {
        let files = [
            Self.log(1), Self.snapshot(2), Self.log(3), Self.snapshot(5), Self.snapshot(6),
            Self.log(7),
            Self.snapshot(8),
        ]
        let removable = [
            "log.1", "snapshot.2", "log.3", "snapshot.5", "snapshot.6", "log.7", "snapshot.8",
        ]
        for (kept, count) in [(2, 4), (1, 5)] {
            let policy = RetentionPolicy().forLowSpace(keeping: kept)
            let removed = PurgePlanner.plan(files, policy: policy, now: PurgePlannerTests.now)
            #expect(removed.map(\.fileName) == Array(removable.prefix(count)))
        }
    }

    /// Snapshots at 2, 4, 6 and 8 and a log file behind each.
    static func member(logDirectory: String? = nil) throws -> (Member, DataDirectory) {
        var member = Member()
        member.configuration.logDirectory = logDirectory
        let first = try member.recover()
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        for start in stride(from: UInt32(1), to: 9, by: 2) {
            try log.write(records(1, start...start + 1))
            try first.directory.snapshots.write(exact: zxid(1, start + 1))
            try log.roll()
        }
        return (member, first.directory)
    }

    @Test func `no log goes while the two folders do not belong together`() throws {
        let (member, first) = try PurgePlannerTests.member(logDirectory: "logs")
        try first.saveIdentity(StorageIdentity(history: 1, node: 2, disk: 3))
        member.disk.restart()
        let other = StorageIdentity(history: 1, node: 2, disk: 5)
        try member.disk.replaceContent(
            of: "logs/version-2/" + FileNames.identity, with: other.bytes)
        let directory = try member.recover().directory
        try directory.saveIdentity(StorageIdentity(history: 1, node: 2, disk: 6))
        let removed = try directory.purger.purge(
            RetentionPolicy(), now: .seconds(30 * PurgePlannerTests.day))
        #expect(removed == ["snapshot.0", "snapshot.100000002"])
    }

    @Test func `old files go, and the member starts from what is left`() throws {
        let (member, directory) = try PurgePlannerTests.member()
        let removed = try directory.purger.purge(
            RetentionPolicy(), now: .seconds(30 * PurgePlannerTests.day))
        #expect(
            removed == [
                "snapshot.0", "log.100000001", "snapshot.100000002", "log.100000003",
            ])
        #expect(try !member.names().contains("aviary.log.100000001"))
        member.disk.flip(bit: 0, at: 30, of: Member.folder + "/snapshot.100000008")
        member.disk.flip(bit: 0, at: 30, of: Member.folder + "/snapshot.100000006")
        var generator = SeededGenerator(9)
        member.disk.crash(using: &generator)
        let found = try member.recover()
        #expect(found.state.snapshot?.name.zxid == zxid(1, 4))
        #expect(found.zxids == zxids(1, 5...8))
        #expect(found.state.loss == nil)
    }

    @Test func `sidecars count for the limit of the size`() throws {
        let (member, directory) = try PurgePlannerTests.member()
        let names = try member.names().filter { $0.contains("log.") || $0.hasPrefix("snapshot.") }
        let sizes = try names.map { try member.disk.content(of: Member.folder + "/" + $0)!.count }
        var policy = RetentionPolicy()
        policy.historyBytes = sizes.reduce(0, +)
        #expect(try directory.purger.purge(policy, now: .zero) == [])
        policy.historyBytes -= 1
        #expect(try directory.purger.purge(policy, now: .zero) == ["snapshot.0"])
    }

    @Test func `a log that others are waiting for stays`() throws {
        let (_, directory) = try PurgePlannerTests.member()
        let removed = try directory.purger.purge(
            RetentionPolicy(), awaited: zxid(1, 2), now: .seconds(30 * PurgePlannerTests.day))
        #expect(removed == ["snapshot.0", "log.100000001", "snapshot.100000002"])
    }

    @Test func `nothing goes while a leader's state is being installed`() throws {
        let (member, directory) = try PurgePlannerTests.member()
        try member.disk.write([], as: FileNames.install, in: Member.folder)
        #expect(
            try directory.purger.purge(RetentionPolicy(), now: .seconds(30 * PurgePlannerTests.day))
                == [])
    }

    /// Performs a TRUNC that sets the two newest snapshots aside, or a SNAP.
    private static func synchronize(
        _ directory: DataDirectory, _ state: RecoveredState, bySnapshot: Bool
    ) throws(StorageError) {
        var log = directory.openLog(after: state)
        if bySnapshot { return try InstallTests.install(zxid(1, 2), directory, &log) }
        let outcome = try directory.truncate(to: zxid(1, 5), &log)
        #expect(outcome == .truncated(last: zxid(1, 5), reload: true))
    }

    @Test(arguments: [false, true], [false, true])
    func `a purge that meets a TRUNC or SNAP keeps its files`(
        bySnapshot: Bool, purgesFirst: Bool
    ) throws {
        let (member, _) = try PurgePlannerTests.member()
        member.disk.restart()
        let before = try member.recover()
        let (directory, state) = (before.directory, before.state)
        let purge: @Sendable () throws -> Void = {
            let policy = RetentionPolicy().forLowSpace(keeping: 1)
            let removed = try directory.purger.purge(
                policy, now: .seconds(30 * PurgePlannerTests.day))
            #expect(removed == (purgesFirst ? ["snapshot.0"] : []))
        }
        let synchronize: @Sendable () throws -> Void = {
            try PurgePlannerTests.synchronize(directory, state, bySnapshot: bySnapshot)
        }
        let (first, second) = purgesFirst ? (purge, synchronize) : (synchronize, purge)
        member.disk.afterNextDirectorySync { #expect(throws: Never.self, performing: second) }
        try first()

        member.disk.restart()
        let found = try member.recover()
        #expect(found.state.snapshot?.name.zxid == zxid(1, bySnapshot ? 2 : 4))
        #expect(found.zxids == (bySnapshot ? [] : [zxid(1, 5)]))
    }

    @Test func `nothing goes while a snapshot that is kept is damaged`() throws {
        let (member, directory) = try PurgePlannerTests.member()
        member.disk.flip(bit: 0, at: 30, of: Member.folder + "/snapshot.100000006")
        let before = try member.names()
        #expect(throws: StorageError.self) {
            try directory.purger.purge(RetentionPolicy(), now: .seconds(30 * PurgePlannerTests.day))
        }
        #expect(try member.names() == before)
    }

    @Test func `on a full disk, a damaged snapshot frees space, and the previous stays`() throws {
        let (member, directory) = try PurgePlannerTests.member()
        let damaged = Member.folder + "/snapshot.100000008"
        member.disk.flip(bit: 0, at: 30, of: damaged)
        let policy = RetentionPolicy().forLowSpace(keeping: 1)
        let now = Duration.seconds(30 * PurgePlannerTests.day)
        #expect(throws: StorageError.self) { try directory.purger.purge(policy, now: now) }
        #expect(try directory.purger.truncateDamagedSnapshot() == "snapshot.100000008")
        #expect(try directory.purger.purge(policy, now: now).contains("snapshot.100000004"))
        #expect(try member.disk.content(of: damaged) == [])
        member.disk.restart()
        let found = try member.recover()
        #expect(found.state.snapshot?.name.zxid == zxid(1, 6))
        #expect(found.zxids == zxids(1, 7...8) && found.state.loss == nil)
    }

    @Test func `several damaged snapshots are emptied one by one, even if one is cut`() throws {
        let (member, directory) = try PurgePlannerTests.member()
        try member.disk.open(Member.folder + "/snapshot.100000008", .update).resize(to: 40)
        member.disk.flip(bit: 0, at: 30, of: Member.folder + "/snapshot.100000006")
        for name in ["snapshot.100000008", "snapshot.100000006", nil] {
            #expect(try directory.purger.truncateDamagedSnapshot() == name)
        }
    }

    @Test func `no snapshot is emptied if it is intact, or if all are damaged`() throws {
        let (member, directory) = try PurgePlannerTests.member()
        #expect(try directory.purger.truncateDamagedSnapshot() == nil)
        for name in try member.names() where name.hasPrefix("snapshot.") {
            member.disk.flip(bit: 0, at: 30, of: "\(Member.folder)/\(name)")
        }
        #expect(try directory.purger.truncateDamagedSnapshot() == nil)
    }

    @Test func `an emptied snapshot goes when it is older than all that are kept`() throws {
        let (member, directory) = try PurgePlannerTests.member()
        try member.disk.open(Member.folder + "/snapshot.100000006", .update).resize(to: 0)
        let now = Duration.seconds(30 * PurgePlannerTests.day)
        for (kept, isRemoved) in [(2, false), (1, true)] {
            let removed = try directory.purger.purge(
                RetentionPolicy().forLowSpace(keeping: kept), now: now)
            #expect(removed.contains("snapshot.100000006") == isRemoved)
        }
    }
}

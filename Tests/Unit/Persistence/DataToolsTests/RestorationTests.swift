import Jute
import Simulation
import Testing
import ZnodeTree

@testable import DataTools
@testable import Storage

@Suite struct RestorationTests {
    private func history(on disk: MemoryDisk) throws -> [DataRecorder.Moment] {
        var recorder = try DataRecorder.open(on: disk)
        try recorder.fill(6, below: "/a")
        try recorder.snapshot()
        try recorder.fill(6, below: "/b")
        try recorder.beginEpoch(2)
        try recorder.fill(6, below: "/c")
        try recorder.snapshot()
        try recorder.perform(.create("/late"), after: 5_000)
        try recorder.perform(.create("/early"), after: -3_000)
        return recorder.finish()
    }

    /// What a start finds in a directory.
    private func opened(
        _ path: String, logs: String? = nil, on disk: MemoryDisk
    ) throws -> DataTree {
        let directory = try DataDirectory(
            DataDirectory.Configuration(dataDirectory: path, logDirectory: logs), on: disk)
        var loader: SnapshotLoader?
        var tree: DataTree?
        var zxid = Zxid.zero
        let state = try directory.recover(
            beginSnapshot: { name in
                loader = name.map { _ in SnapshotLoader() }
                zxid = name?.zxid ?? .zero
            },
            body: { bytes in
                guard case .complete(let unused)? = try loader?.consume(bytes) else { return nil }
                tree = try loader.take()?.finish(lastApplied: zxid)
                return bytes.count - unused
            },
            record: { _ in Issue.record("a restored directory has no log") })
        #expect(state.damage.isEmpty && state.loss == nil)
        return try #require(tree)
    }

    @Test func `every state of the past comes back exactly, but without its sessions`() throws {
        let disk = MemoryDisk()
        let moments = try history(on: disk)
        for (number, moment) in moments.enumerated() {
            let restoration = try Restoration(
                to: .zxid(moment.zxid), from: DataSource("data", on: disk))
            try restoration.write(to: "out\(number)")
            let tree = try opened("out\(number)", on: disk)
            #expect(bytes(of: restoration.tree) == moment.body)
            #expect(restoration.tree.digest == moment.digest)
            #expect(bytes(of: tree) == bytes(of: restoration.successorState().tree))
            let ephemerals = restoration.tree.sessions.flatMap {
                restoration.tree.ephemerals(of: $0.id)
            }
            #expect(tree.sessionCount == 0)
            #expect(tree.nodeCount == restoration.tree.nodeCount - ephemerals.count)
            #expect(tree.lastApplied == Zxid(epoch: restoration.epoch, counter: 0))
            #expect(try IntegrityCheck(of: DataSource("out\(number)", on: disk)).problems.isEmpty)
        }
    }

    @Test func `a time means the last zxid up to which everything is at most as late`() throws {
        let disk = MemoryDisk()
        let moments = try history(on: disk)
        for moment in moments {
            let first = moments.firstIndex { $0.time > moment.time } ?? moments.endIndex
            let expected = moments[first - 1]
            let restoration = try Restoration(
                to: .milliseconds(moment.time), from: DataSource("data", on: disk))
            #expect(restoration.zxid == expected.zxid)
        }
        // The clock went back: the last but one is later than the last.
        let late = moments[moments.count - 2]
        #expect(moments[moments.count - 1].time < late.time)
        let before = try Restoration(
            to: .milliseconds(late.time - 1), from: DataSource("data", on: disk))
        #expect(before.zxid == moments[moments.count - 3].zxid)
    }

    @Test func `without its newest log a directory gives only the states before`() throws {
        let disk = MemoryDisk()
        let moments = try history(on: disk)
        let folder = "data/version-2"
        let newest = try #require(disk.names(in: folder).compactMap(FileNames.log(named:)).max())
        for name in [FileNames.log(newest), FileNames.sidecar(newest)] {
            try disk.remove(folder + "/" + name)
        }
        let source = try DataSource("data", on: disk)
        #expect(throws: StorageError.self) { try Restoration(to: nil, from: source) }
        let last = try #require(moments.last { $0.zxid < newest })
        #expect(try Restoration(to: .zxid(last.zxid), from: source).zxid == last.zxid)
        let missing = "\(folder)/\(FileNames.log(newest))"
        #expect(try IntegrityCheck(of: source).problems.map(\.file) == [missing])
    }

    @Test func `a restore tells if the folder of the logs was emptied`() throws {
        let disk = MemoryDisk()
        _ = try history(on: disk)
        let (data, logs) = ("data/version-2", "logs/version-2")
        try disk.makeDirectory(logs)
        try disk.write([], as: FileNames.logFolder, in: data)
        for name in try disk.names(in: data) where name.contains("log.") || name == FileNames.begun
        {
            try disk.remove(data + "/" + name)
        }
        let source = try DataSource("data", logDirectory: "logs", on: disk)
        let lines = try Restoration(to: nil, from: source).reportLines(output: "out")
        #expect(lines.contains { $0.contains("has lost acknowledged transactions") }, "\(lines)")
    }

    @Test func `between two epochs the state is that at the end of the first`() throws {
        let disk = MemoryDisk()
        let moments = try history(on: disk)
        let last = try #require(moments.last { $0.zxid.epoch == 1 })
        let restoration = try Restoration(
            to: .zxid(Zxid(epoch: 2, counter: 0)), from: DataSource("data", on: disk))
        #expect(restoration.zxid == last.zxid)
    }

    @Test func `the epochs of the result are above all that was ever promised`() throws {
        let disk = MemoryDisk()
        _ = try history(on: disk)
        let restoration = try Restoration(to: nil, from: DataSource("data", on: disk))
        try restoration.write(to: "out")
        let expected = restoration.epoch
        #expect(expected >= 2 + 1 << 20)
        let epochs = try DataInspection(of: DataSource("out", on: disk)).epochs
        #expect(epochs == DataInspection.Epochs(accepted: expected, current: expected))
        #expect(try DataInspection(of: DataSource("out", on: disk)).identity == nil)
    }

    @Test func `a later restore has higher zxids, also from an older source`() throws {
        let disk = MemoryDisk()
        _ = try history(on: disk)
        let source = try DataSource("data", on: disk)
        let now: Int64 = 1_800_000_000
        let first = try Restoration(to: nil, from: source, now: now)
        try first.write(to: "first")
        let next = try Restoration(to: nil, from: DataSource("first", on: disk), now: now + 100)
        let last = try Restoration(to: nil, from: source, now: now + 200)
        #expect(first.epoch < next.epoch && next.epoch < last.epoch)
        // Also if the result of a restore was restored at once.
        let again = try Restoration(to: nil, from: DataSource("first", on: disk), now: now)
        #expect(first.epoch < again.epoch && again.epoch < last.epoch)
        // Also if the clock was set back.
        let early = try Restoration(to: nil, from: DataSource("first", on: disk), now: 0)
        #expect(early.epoch >= first.epoch + 1 << 20)
    }

    @Test func `a restore that was not finished does not start as an empty ensemble`() throws {
        let disk = MemoryDisk()
        _ = try history(on: disk)
        try Restoration(to: nil, from: DataSource("data", on: disk)).write(to: "out")
        for name in try disk.names(in: "out/version-2") where name.hasPrefix("snapshot.") {
            try disk.remove("out/version-2/" + name)
        }
        #expect(throws: StorageError.self) {
            try DataDirectory(DataDirectory.Configuration(dataDirectory: "out"), on: disk)
        }
    }

    @Test func `the result has another name, which says whose place it takes`() throws {
        let disk = MemoryDisk()
        var recorder = try DataRecorder.open(on: disk)
        try recorder.perform(.create("/aviary"))
        try recorder.perform(
            .create(SystemPath.lineage, String(decoding: Lineage(ensemble: 7).data, as: UTF8.self)))
        let last = try #require(recorder.finish().last).zxid
        var source = "data"
        for (output, replaced) in [("first", [7]), ("second", [7, 0])] {
            let restoration = try Restoration(to: nil, from: DataSource(source, on: disk))
            try restoration.write(to: output)
            let tree = try opened(output, on: disk.copy())
            let lineage = try #require(Lineage(in: tree))
            #expect(lineage.replaced.count == replaced.count && lineage.replaced.first == 7)
            #expect(!lineage.replaced.contains(lineage.ensemble))
            #expect(lineage.history == lineage.ensemble)
            #expect(
                lineage.mayContain(last) && !lineage.mayContain(last.next),
                "nobody has what came behind it")
            #expect(lineage.mayContain(tree.lastApplied))
            // The first restore has also ended the sessions.
            let difference = try StateDifference(
                DataSource(source, on: disk), DataSource(output, on: disk))
            #expect(difference.isEmpty == (output == "second"))
            source = output
        }
    }

    @Test func `what is out of reach is refused, and what is in reach is told`() throws {
        let disk = MemoryDisk()
        let moments = try history(on: disk)
        let beyond = try #require(moments.last).zxid.next
        for point in [HistoryPoint.zxid(beyond), .milliseconds(1)] {
            let error = #expect(throws: StorageError.self) {
                try Restoration(to: point, from: DataSource("data", on: disk))
            }
            guard case .refused(let line) = error else {
                Issue.record("\(String(describing: error))")
                continue
            }
            #expect(line.contains("from 0000000000000000 to \(moments[moments.count - 1].zxid)"))
        }
    }

    @Test func `a znode's values are read from snapshots, and from logs behind damage`() throws {
        let disk = MemoryDisk()
        _ = try history(on: disk)
        let paths: Set<ZnodePath> = ["/b", "/late", "/never"]
        let whole = try DataSource("data", on: disk).values(of: paths)
        #expect(Set(whole.values.keys) == ["/b", "/late"] && !whole.isDamaged)

        // Only a snapshot has /b now, and only a log has /late.
        for log in try disk.logs(in: "data/version-2").dropLast() {
            try disk.open("data/version-2/" + FileNames.log(log), .update).write([0xFF], at: 40)
        }
        let rest = try DataSource("data", on: disk).values(of: paths)
        #expect(rest.isDamaged)
        #expect(rest.values.mapValues(\.last?.zxid) == whole.values.mapValues(\.last?.zxid))
    }

    @Test func `states below the oldest snapshot are out of reach`() throws {
        let disk = MemoryDisk()
        let moments = try history(on: disk)
        try disk.remove("data/version-2/snapshot.0")
        #expect(throws: StorageError.self) {
            try Restoration(to: .zxid(moments[2].zxid), from: DataSource("data", on: disk))
        }
        let newest = try Restoration(to: nil, from: DataSource("data", on: disk))
        #expect(newest.zxid == moments.last?.zxid)
    }

    @Test func `nothing is overwritten, and nothing that is open is read`() throws {
        let disk = MemoryDisk()
        var recorder = try DataRecorder.open(on: disk)
        try recorder.perform(.create("/a"))
        #expect(throws: StorageError.self) {
            try Restoration(to: nil, from: DataSource("data", on: disk))
        }
        _ = recorder.finish()
        try disk.makeDirectory("out/something")
        let restoration = try Restoration(to: nil, from: DataSource("data", on: disk))
        #expect(throws: StorageError.self) { try restoration.write(to: "out") }
        #expect(throws: StorageError.self) { try restoration.write(to: "data") }
    }

    @Test func `a damaged log is not passed over`() throws {
        let disk = MemoryDisk()
        let moments = try history(on: disk)
        let logs = try DataInspection(of: DataSource("data", on: disk)).logs
        disk.flip(bit: 3, at: 200, of: logs[0].file)
        let lastOfFirst = try #require(moments.last { "\($0.zxid)" <= logs[0].last ?? "" })
        let source = try DataSource("data", on: disk)
        // A snapshot lies behind the damage.
        for point in [nil, HistoryPoint.zxid(lastOfFirst.zxid)] {
            #expect(throws: Never.self) { try Restoration(to: point, from: source) }
        }
        let between = try #require(moments.last { $0.zxid < lastOfFirst.zxid })
        for point in [HistoryPoint.zxid(between.zxid), .milliseconds(between.time)] {
            #expect(throws: StorageError.self) { try Restoration(to: point, from: source) }
        }
        let before = try Restoration(to: .zxid(moments[0].zxid), from: source)
        #expect(before.zxid == moments[0].zxid)
    }

    @Test func `the newest state of a log that is damaged at its end is not guessed`() throws {
        let disk = MemoryDisk()
        let moments = try history(on: disk)
        let log = try #require(DataInspection(of: DataSource("data", on: disk)).logs.last)
        disk.flip(bit: 3, at: try #require(log.synced?.bytes) - 20, of: log.file)
        let source = try DataSource("data", on: disk)
        let late = try #require(moments.last)
        for point in [
            nil, HistoryPoint.zxid(late.zxid), HistoryPoint.milliseconds(late.time + 60_000),
        ] {
            #expect(throws: StorageError.self) { try Restoration(to: point, from: source) }
        }
        let before = moments[moments.count - 2]
        #expect(throws: Never.self) { try Restoration(to: .zxid(before.zxid), from: source) }
    }

    @Test func `a snapshot file becomes a directory`() throws {
        let disk = MemoryDisk()
        let moments = try history(on: disk)
        let file = try #require(DataInspection(of: DataSource("data", on: disk)).snapshots.first)
            .file
        let zxid = try Restoration(to: nil, from: DataSource(file, on: disk))
        try zxid.write(to: "out")
        let moment = try #require(moments.first { $0.zxid == zxid.zxid })
        #expect(bytes(of: zxid.tree) == moment.body)
        #expect(bytes(of: try opened("out", on: disk)) == bytes(of: zxid.successorState().tree))
    }

    @Test(arguments: 0..<20)
    func `restored data that were copied without a sync survive a power failure`(seed: UInt64)
        throws
    {
        let disk = MemoryDisk()
        _ = try history(on: disk)
        let restoration = try Restoration(to: nil, from: DataSource("data", on: disk))
        try restoration.write(to: "out")
        try disk.makeDirectory("copy/version-2")
        for name in try disk.names(in: "out/version-2") {
            let bytes = try #require(try disk.content(of: "out/version-2/\(name)"))
            try disk.open("copy/version-2/\(name)", .create).write(bytes, at: 0)
        }
        _ = try opened("copy", on: disk)
        var generator = Simulation.SeededGenerator(seed: seed)
        disk.crash(using: &generator)
        #expect(
            bytes(of: try opened("copy", on: disk)) == bytes(of: restoration.successorState().tree))
    }

    /// Restored data, with the folder of the logs as the old ensemble has left it.
    private func restored(on disk: MemoryDisk) throws -> DataDirectory.Configuration {
        _ = try history(on: disk)
        try Restoration(to: nil, from: DataSource("data", on: disk)).write(to: "out")
        try disk.makeDirectory("logs/version-2")
        for name in try disk.names(in: "data/version-2")
        where name.contains("log.") || ["aviary.identity", "aviary.begun"].contains(name) {
            try disk.rename("data/version-2/\(name)", to: "logs/version-2/\(name)")
        }
        return DataDirectory.Configuration(dataDirectory: "out", logDirectory: "logs")
    }

    @Test func `the old logs in a separate folder are set aside, and are no loss`() throws {
        let disk = MemoryDisk()
        let configuration = try restored(on: disk)
        let marker = try #require(try disk.content(of: "out/version-2/aviary.restored"))
        _ = try opened("out", logs: "logs", on: disk)
        #expect(try !disk.names(in: "logs/version-2").contains { $0.contains("log.") })
        disk.restart()
        let directory = try DataDirectory(configuration, on: disk)
        let kept = try #require(try directory.detachments().last)
        #expect(kept.cause == .replacedEnsemble)
        #expect(kept.files.contains("log.100000001"))

        // The member has used the data, and then they are copied a second time.
        try directory.saveIdentity(StorageIdentity(history: 1, node: 1, disk: 1))
        disk.restart()
        try disk.remove("out/version-2/aviary.identity")
        try disk.replaceContent(of: "out/version-2/aviary.restored", with: marker)
        #expect(try DataDirectory(configuration, on: disk).findings.openingLoss == .unknown)
    }

    @Test func `old logs that only ZooKeeper has written are set aside too`() throws {
        let disk = MemoryDisk()
        _ = try restored(on: disk)
        for name in try disk.names(in: "logs/version-2") where name.hasPrefix("aviary.") {
            try disk.remove("logs/version-2/\(name)")
        }
        _ = try opened("out", logs: "logs", on: disk)
        #expect(try !disk.names(in: "logs/version-2").contains("log.100000001"))
    }

    /// Lets the restored data in `out` have their next epoch, as after an election among ZooKeeper
    /// servers.
    private func beginEpoch(on disk: MemoryDisk) throws -> Epoch {
        let epoch =
            try #require(DataInspection(of: DataSource("out", on: disk)).epochs?.accepted) + 1
        for name in [FileNames.acceptedEpoch, FileNames.currentEpoch] {
            try disk.replaceContent(of: "out/version-2/" + name, with: Array("\(epoch)".utf8))
        }
        return epoch
    }

    @Test func `restored data that ZooKeeper servers have used are no loss`() throws {
        let disk = MemoryDisk()
        let configuration = try restored(on: disk)
        let log = FileNames.log(Zxid(epoch: try beginEpoch(on: disk), counter: 1))
        try disk.replaceContent(of: "logs/version-2/" + log, with: [])
        #expect(try DataDirectory(configuration, on: disk).findings.openingLoss == nil)
        #expect(try disk.names(in: "logs/version-2").filter { $0.contains("log.") } == [log])
    }

    @Test func `restored data that ZooKeeper servers have used are not restored without logs`()
        throws
    {
        let disk = MemoryDisk()
        _ = try restored(on: disk)
        _ = try beginEpoch(on: disk)
        let error = #expect(throws: StorageError.self) {
            try Restoration(to: nil, from: DataSource("out", on: disk))
        }
        #expect(error.map { "\($0)".contains("--data-log-dir") } == true)
    }

    /// A log with a sidecar is Aviary's, from an earlier restore that has drawn a similar epoch.
    @Test(arguments: [false, true])
    func `of the restored epoch, only logs of ZooKeeper are kept`(hasSidecar: Bool) throws {
        let disk = MemoryDisk()
        let configuration = try restored(on: disk)
        let epoch = try #require(DataInspection(of: DataSource("out", on: disk)).epochs?.accepted)
        let log = "log." + Zxid(epoch: epoch, counter: 1).fileSuffix
        try disk.replaceContent(of: "logs/version-2/" + log, with: [])
        if hasSidecar { try disk.replaceContent(of: "logs/version-2/aviary." + log, with: []) }
        _ = try DataDirectory(configuration, on: disk)
        let left = try disk.names(in: "logs/version-2").filter { $0.contains("log.") }
        #expect(left == (hasSidecar ? [] : [log]))
    }

    @Test func `the newest state of ZooKeeper's folder is not restored without its logs`() throws {
        let disk = MemoryDisk()
        _ = try history(on: disk)
        for name in try disk.names(in: "data/version-2") where !name.hasPrefix("snapshot.") {
            try disk.remove("data/version-2/" + name)
        }
        let error = #expect(throws: StorageError.self) {
            try Restoration(to: nil, from: DataSource("data", on: disk))
        }
        #expect(error.map { "\($0)".contains("--data-log-dir") } == true)
    }

    @Test func `logs that an earlier version has written after a restore are kept`() throws {
        let disk = MemoryDisk()
        let configuration = try restored(on: disk)
        let identity = try #require(try disk.content(of: "logs/version-2/aviary.identity"))
        try disk.replaceContent(of: "out/version-2/aviary.identity", with: identity)
        _ = try DataDirectory(configuration, on: disk)
        #expect(try disk.names(in: "logs/version-2").contains("log.100000001"))
        #expect(try !disk.exists("out/version-2/aviary.restored"))
    }

    @Test func `a start that is interrupted while it sets logs aside is repeated`() throws {
        let whole = MemoryDisk()
        let configuration = try restored(on: whole)
        for changes in 0... {
            let disk = whole.copy()
            disk.changesUntilPowerLoss = changes
            do throws(StorageError) {
                _ = try DataDirectory(configuration, on: disk)
                #expect(changes > 10)
                return
            } catch {
                #expect(error.reason == .powerLoss)
            }
            disk.restart()
            _ = try opened("out", logs: "logs", on: disk)
        }
    }
}

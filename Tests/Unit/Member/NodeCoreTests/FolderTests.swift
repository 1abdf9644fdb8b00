import DataTools
import Jute
import Logging
import NodeCore
import Simulation
import Storage
import Testing
import Zab
import ZnodeTree

/// Starts whose folders are new, incomplete, or not mounted.
@Suite struct FolderTests {
    private static let data = "data/version-2"
    private static let logs = "logs/version-2"
    private static let lost = LogIntegrity.mayHaveLost(bound: nil)

    private static func open(
        _ disk: MemoryDisk, id: PeerID = 1, data: String = "data", logs: String? = "logs",
        isAlone: Bool = false,
        name: String? = nil
    ) throws(StorageError) -> OpenedNode {
        var directory = DataDirectory.Configuration(dataDirectory: data, logDirectory: logs)
        directory.preallocationBytes = 0
        var settings = NodeSettings(
            id: id,
            ensemble: EnsembleMembers(quorum: .majority(voters: isAlone ? [1] : [1, 2, 3])),
            directory: directory)
        settings.clusterName = name
        return try OpenedNode.open(
            settings, on: disk, now: 0, logger: Logger(label: "") { _ in SwiftLogNoOpLogHandler() })
    }

    private static func move(
        _ folder: String, to target: String, on disk: MemoryDisk,
        where isMoved: (String) -> Bool = { _ in true }
    ) throws {
        try disk.makeDirectory(target)
        for name in try disk.names(in: folder) where isMoved(name) {
            try disk.rename(folder + "/" + name, to: target + "/" + name)
        }
    }

    private static func belongsToLogs(_ name: String) -> Bool {
        name.contains("log.") || name == "aviary.begun"
    }

    /// A node with transactions, whose logs were moved to a separate folder.
    private static func separated() throws -> BitRotTests.Truth {
        let truth = try BitRotTests.Truth()
        try move(data, to: logs, on: truth.disk, where: belongsToLogs)
        return truth
    }

    /// Kills a start after each of its steps. Every later start must find the same integrity.
    private static func kill(
        _ whole: MemoryDisk, _ integrity: LogIntegrity, data: String = "data",
        isAlone: Bool = false
    ) throws {
        for changes in 0... {
            let disk = whole.copy()
            disk.changesUntilPowerLoss = changes
            var isKilled = false
            do throws(StorageError) {
                _ = try open(disk, data: data, isAlone: isAlone)
            } catch {
                try #require(error.reason == .powerLoss)
                isKilled = true
            }
            for _ in 0..<2 {
                disk.restart()
                let found = try open(disk, data: data, isAlone: isAlone).peer.state.integrity
                #expect(found == integrity, "after \(changes) steps")
            }
            if !isKilled { return }
        }
    }

    @Test func `a first start that is killed at any step has lost nothing`() throws {
        try Self.kill(MemoryDisk(), .empty)
        try Self.kill(MemoryDisk(), .trusted, isAlone: true)
    }

    @Test func `logs that were moved to a disk that is not mounted count as lost`() throws {
        let disk = try Self.separated().disk
        try Self.move(Self.logs, to: "unmounted", on: disk)
        #expect(try Self.open(disk).peer.state.integrity == Self.lost)
        disk.restart()
        try Self.move("unmounted", to: Self.logs, on: disk)
        #expect(try Self.open(disk).peer.state.integrity == .trusted)
    }

    @Test func `a first start with restored data that is killed has lost nothing`() throws {
        let disk = try Self.separated().disk
        _ = try Self.open(disk)
        disk.restart()
        let source = try DataSource(Self.data + "/snapshot.100000003", on: disk)
        try Restoration(to: nil, from: source).write(to: "out")
        try Self.kill(disk, .trusted, data: "out")
    }

    @Test func `a node that has lost its only snapshot knows it, even without a log`() throws {
        let disk = try Self.separated().disk
        let source = try DataSource(Self.data + "/snapshot.100000003", on: disk)
        try Restoration(to: nil, from: source).write(to: "out")
        #expect(try Self.open(disk, data: "out", logs: nil).peer.state.integrity == .trusted)
        disk.restart()
        for name in try disk.names(in: "out/version-2") where name.hasPrefix("snapshot.") {
            try disk.remove("out/version-2/" + name)
        }
        for _ in 0..<2 {
            #expect(try Self.open(disk, data: "out", logs: nil).peer.state.integrity == Self.lost)
            disk.restart()
        }
    }

    @Test func `logs can be moved to a separate folder`() throws {
        let truth = try BitRotTests.Truth()
        let error = #expect(throws: StorageError.self) { _ = try Self.open(truth.disk) }
        #expect(error?.description.contains("log.*, aviary.log.* and aviary.begun") == true)
        truth.disk.restart()

        // With too many files, the node does not start. Nothing is lost.
        let excessive = truth.disk.copy()
        try Self.move(Self.data, to: Self.logs, on: excessive) {
            Self.belongsToLogs($0) || $0.hasPrefix("aviary.")
        }
        #expect(throws: StorageError.self) { _ = try Self.open(excessive) }
        excessive.restart()
        try Self.move(Self.logs, to: Self.data, on: excessive) { !Self.belongsToLogs($0) }

        try Self.move(Self.data, to: Self.logs, on: truth.disk, where: Self.belongsToLogs)
        for disk in [truth.disk, excessive] {
            for _ in 0..<2 {
                let state = try Self.open(disk).peer.state
                #expect(state.integrity == .trusted)
                #expect(state.log.lastLogged >= truth.acknowledged)
                disk.restart()
            }
        }
    }

    @Test(arguments: [data, logs])
    func `a disk that is mounted too late has lost nothing`(folder: String) throws {
        let truth = try Self.separated()
        let disk = truth.disk
        _ = try Self.open(disk)
        disk.restart()
        try Self.move(folder, to: "unmounted", on: disk)
        for _ in 0..<2 {
            let integrity = try Self.open(disk).peer.state.integrity
            #expect(integrity == Self.lost)
            disk.restart()
        }
        try Self.mount(folder, on: disk)
        let state = try Self.open(disk).peer.state
        #expect(state.integrity == .trusted)
        #expect(state.log.lastLogged >= truth.acknowledged)
    }

    @Test func `a node does not start with the logs of another node`() throws {
        let truth = try Self.separated()
        let disk = truth.disk
        _ = try Self.open(disk)
        _ = try Self.open(disk, data: "other", logs: "otherLogs", isAlone: true)
        disk.restart()
        #expect(throws: StorageError.self) { _ = try Self.open(disk, logs: "otherLogs") }
        disk.restart()
        let own = try Self.open(disk).peer.state
        #expect(own.integrity == .trusted && own.log.lastLogged >= truth.acknowledged)
        let other = try Self.open(disk, data: "other", logs: "otherLogs", isAlone: true).peer.state
        #expect(other.integrity == .trusted)
    }

    @Test func `a start with an outdated copy of dataDir is noticed, and changes nothing`() throws {
        let truth = try Self.separated()
        let disk = truth.disk
        _ = try Self.open(disk)
        try Self.copyDataFolder(on: disk)
        disk.restart()
        _ = try Self.open(disk)
        disk.restart()
        let outdated = try Self.open(disk, data: "copy").peer.state
        #expect(outdated.integrity == Self.lost)
        disk.restart()
        let own = try Self.open(disk).peer.state
        #expect(own.integrity == .trusted && own.log.lastLogged >= truth.acknowledged)
    }

    @Test func `a copy of dataDir from before the logs were moved is outdated`() throws {
        let disk = try Self.separated().disk
        try Self.copyDataFolder(on: disk)
        _ = try Self.open(disk)
        disk.restart()
        let outdated = try Self.open(disk, data: "copy").peer.state
        disk.restart()
        let own = try Self.open(disk).peer.state
        #expect(outdated.integrity == Self.lost && own.integrity == .trusted)
    }

    @Test func `a node does not start with its log folder as dataDir`() throws {
        let disk = try Self.separated().disk
        _ = try Self.open(disk)
        disk.restart()
        #expect(throws: StorageError.self) { _ = try Self.open(disk, data: "logs", logs: nil) }
    }

    @Test func `an empty node does not take over the logs of a node with another number`() throws {
        let disk = try Self.separated().disk
        _ = try Self.open(disk)
        disk.restart()
        #expect(throws: StorageError.self) { _ = try Self.open(disk, id: 2, data: "new") }
    }

    private static func copyDataFolder(on disk: MemoryDisk) throws {
        try disk.makeDirectory("copy/version-2")
        for name in try disk.names(in: data) {
            // Folders have no content.
            guard let bytes = try? disk.content(of: data + "/" + name) else { continue }
            try disk.replaceContent(of: "copy/version-2/" + name, with: bytes)
        }
    }

    @Test func `a held node does not change the voters of another ensemble's data`() throws {
        let disk = try BitRotTests.Truth().disk
        _ = try Self.open(disk, logs: nil, name: "blue")
        disk.restart()
        try Self.open(disk, logs: nil, name: "blue").directory.markers.setVoters([1])
        disk.restart()
        let held = try Self.open(disk, logs: nil, name: "green")
        let (hold, voters) = (held.hold, try held.directory.markers.voters())
        #expect(hold == .otherName && voters == [1])
    }

    @Test func `a start without the right logs keeps the name of the ensemble`() throws {
        let disk = MemoryDisk()
        _ = try Self.open(disk, isAlone: true, name: "blue")
        disk.restart()
        _ = try Self.open(disk, logs: "otherLogs", isAlone: true, name: "green")
        disk.restart()
        let hold = try Self.open(disk, isAlone: true, name: "blue").hold
        #expect(hold == nil)
    }

    private static func mount(_ folder: String, on disk: MemoryDisk) throws {
        for name in try disk.names(in: folder) { try disk.remove(folder + "/" + name) }
        try move("unmounted", to: folder, on: disk)
    }

    /// The node may have acknowledged transactions that only the other folder has.
    @Test(arguments: [data, logs], [true, false])
    func `a disk that comes back after a leader's state is not trusted`(
        folder: String, isTrusted: Bool
    ) throws {
        let disk = try Self.separated().disk
        _ = try Self.open(disk)
        disk.restart()
        try Self.move(folder, to: "unmounted", on: disk)
        var opened = try Self.open(disk)
        guard var log = opened.log.take() else { preconditionFailure("the log is taken once") }
        let tree = opened.tree
        var writer = try opened.directory.snapshots.begin(tree.lastApplied)
        var serializer = SnapshotSerializer(view: tree)
        while let chunk = serializer.next() { try writer.append(chunk) }
        let digest = SnapshotDigest(zxid: tree.lastApplied, digest: tree.digest)
        try opened.directory.install(writer, digest: digest, &log)
        if isTrusted { try opened.directory.clearLoss() }

        let integrity = try Self.open(disk.copy()).peer.state.integrity
        #expect(integrity == (isTrusted ? .trusted : Self.lost))
        disk.restart()
        try Self.mount(folder, on: disk)
        let later = try Self.open(disk).peer.state.integrity
        #expect(later == Self.lost)
    }

    /// A member has lost its disk, and a file was left there or copied there.
    @Test func `a file that was left in an empty folder does not make a voter`() throws {
        let disk = try BitRotTests.Truth().disk
        let snapshot = try #require(try disk.content(of: Self.data + "/snapshot.100000003"))
        let first = try #require(try disk.content(of: Self.data + "/snapshot.0"))
        let cases: [(name: String, content: [UInt8], integrity: LogIntegrity)] = [
            ("snapshot.100000003.sha256", [1], .empty),
            ("log.100000001.bak", [1], .empty),
            ("snapshot.0", first, .empty),
            ("snapshot.100000003", [], Self.lost),
            ("snapshot.100000003", Array(snapshot.dropLast(20)), Self.lost),
            ("snapshot.100000003", snapshot, Self.lost),
        ]
        for (name, content, integrity) in cases {
            let disk = MemoryDisk()
            try disk.makeDirectory(Self.data)
            try disk.replaceContent(of: Self.data + "/" + name, with: content)
            for _ in 0..<2 {
                let found = try Self.open(disk, logs: nil).peer.state.integrity
                #expect(found == integrity, "\(name), \(content.count) bytes")
                disk.restart()
            }
        }
    }
}

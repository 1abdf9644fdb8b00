import DataTools
import Jute
import Simulation
import Storage
import Testing

@Suite struct DataDirectoryTests {
    @Test func `an empty folder is fresh, and made`() throws {
        let member = Member()
        let directory = try member.open()
        #expect(directory.findings.isFresh)
        #expect(directory.findings.identity == nil && directory.findings.myID == nil)
        #expect(try member.names() == ["aviary.lock"])
        let found = try Recovered(directory)
        #expect(found.state.lastLogged == .zero && found.state.snapshot == nil)
        #expect(found.state.loss == nil)
    }

    @Test func `no log file is begun in a folder that was replaced`() throws {
        let member = Member()
        let first = try member.recover()
        var log = first.log()
        try log.write(records(1, 1...3))
        try log.roll()
        try member.disk.remove(Member.folder + "/aviary.lock")
        #expect(throws: StorageError.self) { try log.write(records(1, 4...4)) }
        #expect(try !member.names().contains("log.100000004"))
    }

    @Test func `a folder that is emptied while it is open is noticed, and is fresh afterwards`()
        throws
    {
        let member = Member()
        let first = try member.recover()
        try first.directory.saveIdentity(StorageIdentity(history: 1, node: 2, disk: 3))
        try first.directory.markers.checkFoldersNotReplaced()
        for name in try member.names() { try member.disk.remove(Member.folder + "/" + name) }
        #expect(throws: StorageError.self) { try first.directory.markers.checkFoldersNotReplaced() }
        // A process that did not notice would go on writing its epochs.
        var epochs = try first.directory.epochs(lastZxid: .zero, afterLoss: false)
        try epochs.setAccepted(7)
        member.disk.restart()
        #expect(try member.open().findings.isFresh)
    }

    @Test(arguments: [("3\n", 3), ("17", 17), (" 5 \r\nrest\n", 5)])
    func `the server's number is the first line of myid`(text: String, id: PeerID) throws {
        let member = Member()
        try member.disk.makeDirectory("data")
        try member.disk.replaceContent(of: "data/myid", with: Array(text.utf8))
        #expect(try member.open().findings.myID == id)
    }

    @Test func `a myid that is no number stops the start`() throws {
        let member = Member()
        try member.disk.makeDirectory("data")
        try member.disk.replaceContent(of: "data/myid", with: Array("one".utf8))
        #expect(throws: StorageError.self) { try member.open() }
    }

    @Test func `logs and snapshots each have their folder when there are two`() throws {
        for (file, folder) in [("snapshot.5", "logs"), ("log.5", "data")] {
            var member = Member()
            member.configuration.logDirectory = "logs"
            try member.disk.makeDirectory(folder + "/version-2")
            try member.disk.replaceContent(of: folder + "/version-2/" + file, with: [1])
            let error = #expect(throws: StorageError.self) { try member.open() }
            guard case .layout(let text)? = error else {
                Issue.record("\(String(describing: error))")
                continue
            }
            #expect(text.contains(folder + "/version-2/" + file))
        }
    }

    @Test func `two folders work like one`() throws {
        var member = Member()
        member.configuration.logDirectory = "logs"
        let first = try member.recover()
        try first.directory.saveIdentity(StorageIdentity(history: 1, node: 2, disk: 3))
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        try log.write(records(1, 1...3))
        member.disk.restart()
        let found = try member.recover()
        #expect(found.zxids == zxids(1, 1...3))
        #expect(found.directory.findings.identity == StorageIdentity(history: 1, node: 2, disk: 3))
        #expect(try member.disk.names(in: "logs/version-2").contains("log.100000001"))
    }

    @Test func `an emptied log folder is an unknown loss`() throws {
        var member = Member()
        member.configuration.logDirectory = "logs"
        let first = try member.recover()
        try first.directory.saveIdentity(StorageIdentity(history: 1, node: 2, disk: 3))
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        try log.write(records(1, 1...3))
        for name in try member.disk.names(in: "logs/version-2") {
            try member.disk.remove("logs/version-2/" + name)
        }
        member.disk.restart()
        #expect(try member.recover().state.loss == .unknown)
    }

    @Test(arguments: [false, true])
    func `an outdated copy of the log folder is an unknown loss`(afterStart: Bool) throws {
        var member = Member()
        member.configuration.logDirectory = "logs"
        let first = try member.recover()
        try first.directory.saveIdentity(StorageIdentity(history: 1, node: 2, disk: 3))
        try first.directory.snapshots.write(exact: .zero)
        try member.disk.makeDirectory("copy/version-2")
        for name in [FileNames.identity, FileNames.counter] {
            let content = try #require(try member.disk.content(of: "logs/version-2/" + name))
            try member.disk.replaceContent(of: "copy/version-2/" + name, with: content)
        }
        try member.disk.syncDirectory("copy/version-2")
        if afterStart {
            member.disk.restart()
            _ = try member.recover()
        } else {
            try first.directory.recordNewEpoch()
        }
        var unmounted = member
        unmounted.configuration.logDirectory = "copy"
        // Starts with the copy do not make it up to date, and change nothing.
        for _ in 0..<3 {
            member.disk.restart()
            #expect(try unmounted.recover().state.loss == .unknown)
        }
        member.disk.restart()
        let found = try member.recover()
        #expect(found.state.loss == nil)
        #expect(try found.directory.markers.specialStateFiles().isEmpty)
    }

    @Test func `a damaged counter is no loss, and is written again`() throws {
        var member = Member()
        member.configuration.logDirectory = "logs"
        let first = try member.recover()
        try first.directory.saveIdentity(StorageIdentity(history: 1, node: 2, disk: 3))
        try first.directory.snapshots.write(exact: .zero)
        let path = "logs/version-2/" + FileNames.counter
        member.disk.flip(bit: 0, at: 3, of: path)
        member.disk.restart()
        #expect(try member.recover().state.loss == nil)
        #expect(try member.disk.content(of: path)?.starts(with: "counter 2\n".utf8) == true)
    }

    @Test func `data are not opened without the separate folder of their logs`() throws {
        var member = Member()
        member.configuration.logDirectory = "logs"
        let first = try member.recover()
        try first.directory.saveIdentity(StorageIdentity(history: 1, node: 2, disk: 3))
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        try log.write(records(1, 1...3))
        member.disk.restart()
        var forgetful = member
        forgetful.configuration.logDirectory = nil
        let error = #expect(throws: StorageError.self) { try forgetful.open() }
        #expect(error?.description.contains("are in logs, but dataLogDir is not set") == true)
        #expect(throws: StorageError.self) { try DataSource("data", on: member.disk) }

        // The old configuration still works, and so do logs that are moved to the other disk.
        #expect(try member.recover().zxids == zxids(1, 1...3))
        member.disk.restart()
        try member.disk.makeDirectory("data/logs/version-2")
        for name in try member.disk.names(in: "logs/version-2") {
            try member.disk.rename("logs/version-2/" + name, to: "data/logs/version-2/" + name)
        }
        member.configuration.logDirectory = "data/logs"
        let moved = try member.recover()
        #expect(moved.zxids == zxids(1, 1...3) && moved.state.loss == nil)
    }

    @Test func `a log that is gone with its sidecar is an unknown loss, whatever a snapshot has`()
        throws
    {
        let member = Member()
        let first = try member.recover()
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        try log.write(records(1, 1...3))
        for name in try member.names() where name.contains("log.") {
            try member.disk.remove(Member.folder + "/" + name)
        }
        member.disk.restart()
        #expect(try member.recover().state.loss == .unknown)
    }

    /// A member with two log files. The newer one has the transactions from 4 on.
    private static func memberWithTwoLogs() throws -> Member {
        let member = Member()
        let first = try member.recover()
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        try log.write(records(1, 1...3))
        try log.roll()
        try log.write(records(1, 4...6))
        member.disk.restart()
        return member
    }

    private static func removeNewestLog(of member: Member) throws {
        for name in ["log.100000004", "aviary.log.100000004"] {
            try member.disk.remove(Member.folder + "/" + name)
        }
    }

    @Test func `a newest log that is gone with its sidecar is an unknown loss`() throws {
        let member = try Self.memberWithTwoLogs()
        try Self.removeNewestLog(of: member)
        let found = try member.recover()
        #expect(found.zxids == zxids(1, 1...3))
        #expect(found.state.loss == .unknown)
        // After a leader has replaced what was lost, nothing is missing any more.
        try found.directory.clearLoss()
        member.disk.restart()
        #expect(try member.recover().state.loss == nil)
    }

    @Test func `an empty marker of an earlier version is no loss, and gets a name`() throws {
        let member = try Self.memberWithTwoLogs()
        try member.replace("aviary.begun", with: [])
        #expect(try member.recover().state.loss == nil)
        member.disk.restart()
        try Self.removeNewestLog(of: member)
        #expect(try member.recover().state.loss == .unknown)
    }

    @Test func `a log whose only file was torn at its beginning has lost nothing`() throws {
        let member = Member()
        let first = try member.recover()
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        try log.write(records(1, 1...1))
        _ = try log.truncate(to: .zero)
        member.disk.restart()
        #expect(try member.recover().state.loss == nil)
        member.disk.restart()
        #expect(try member.recover().state.loss == nil)
    }

    @Test func `a spoilt identity is an unknown loss, and can be written anew`() throws {
        let member = Member()
        let identity = StorageIdentity(history: 1, node: 2, disk: 3)
        let first = try member.open()
        _ = try first.epochs(lastZxid: .zero)
        try first.saveIdentity(identity)
        member.disk.flip(bit: 1, at: 10, of: Member.folder + "/aviary.identity")
        member.disk.restart()
        let directory = try member.open()
        #expect(directory.findings.identity == nil && !directory.findings.isFresh)
        #expect(try Recovered(directory).state.loss == .unknown)
        try directory.saveIdentity(identity)
        try directory.clearLoss()
        member.disk.restart()
        #expect(try member.recover().state.loss == nil)
    }

    @Test func `a spoilt identity beside whole data is no loss`() throws {
        let member = Member()
        let first = try member.recover()
        try first.directory.saveIdentity(StorageIdentity(history: 1, node: 2, disk: 3))
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        try log.write(records(1, 1...3))
        try member.replace("aviary.identity", with: [])
        member.disk.restart()
        let found = try member.recover()
        #expect(found.directory.findings.identity == nil && !found.directory.findings.isFresh)
        #expect(found.state.loss == nil)
        #expect(found.zxids == zxids(1, 1...3))
    }

    @Test func `a damaged newest snapshot is set aside, and the log makes good for it`() throws {
        let member = Member()
        let first = try member.recover()
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        try log.write(records(1, 1...9))
        try first.directory.snapshots.write(exact: zxid(1, 5))
        member.disk.flip(bit: 3, at: 50, of: Member.folder + "/snapshot.100000005")
        member.disk.restart()

        let found = try member.recover()
        #expect(found.state.snapshot?.name.zxid == .zero)
        #expect(found.zxids == zxids(1, 1...9))
        #expect(found.state.damage.count == 1)
        #expect(found.state.loss == nil)
        #expect(
            try member.disk.names(in: Member.folder + "/aviary-detached/0001")
                == ["snapshot.100000005"])
    }

    @Test func `a damaged snapshot that no log makes good for is a known loss`() throws {
        let member = Member()
        let first = try member.recover()
        try first.directory.saveIdentity(StorageIdentity(history: 1, node: 2, disk: 3))
        try first.directory.snapshots.write(exact: .zero)
        try first.directory.snapshots.write(exact: zxid(1, 5))
        // Also where the quick test would only say that it is no snapshot.
        let size = try member.content(of: "snapshot.100000005").count
        member.disk.flip(bit: 3, at: size - 1, of: Member.folder + "/snapshot.100000005")
        member.disk.restart()
        let found = try member.recover()
        #expect(found.state.lastLogged == .zero)
        #expect(found.state.loss == .through(zxid(1, 5)))
    }

    @Test(arguments: [false, true])
    func `a log that does not say what it continues needs its snapshot`(isDamaged: Bool) throws {
        var member = Member()
        member.configuration.isReplicated = true
        try member.recover().directory.saveIdentity(StorageIdentity(history: 1, node: 2, disk: 3))
        try member.open().snapshots.write(exact: zxid(1, 5))
        var log = try member.recover().log()
        try log.write(records(2, 1...3))
        try member.replace("aviary.log.200000001", with: [])
        if isDamaged { member.disk.flip(bit: 3, at: 30, of: Member.folder + "/snapshot.100000005") }
        member.disk.restart()
        #expect(try member.recover().state.loss == (isDamaged ? .unknown : nil))
    }

    @Test func `each attempt at a snapshot begins with an empty state`() throws {
        let member = Member()
        let first = try member.recover()
        let good = FakeBody.nodes(1)
        try first.directory.snapshots.write(
            zxid(1, 3), body: good, digest: SnapshotDigest(zxid: zxid(1, 3), digest: 1))
        try first.directory.snapshots.write(exact: zxid(1, 5))
        let size = try member.content(of: "snapshot.100000005").count
        // In the digest: the whole body was taken before that is noticed.
        member.disk.flip(bit: 3, at: size - 20, of: Member.folder + "/snapshot.100000005")
        member.disk.restart()
        let body = try member.recover().body.bytes
        #expect(body == good)
    }

    @Test func `reading only changes nothing and needs no lock`() throws {
        let member = Member()
        let writing = try member.recover()
        try writing.directory.snapshots.write(exact: .zero)
        var log = writing.log()
        try log.write(records(1, 1...3))
        let before = member.disk.changes
        let reading = try DataDirectory(member.configuration, on: member.disk, readOnly: true)
        #expect(try Recovered(reading).zxids == zxids(1, 1...3))
        #expect(member.disk.changes == before)
        withExtendedLifetime(writing.directory) {}
    }

    @Test func `the log's contiguous part reaches back over files of ours`() throws {
        let member = Member()
        let first = try member.recover()
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        for start in [UInt32(1), 4, 7] {
            try log.write(records(1, start...start + 2))
            try log.roll()
        }
        try log.write(records(1, 10...12))
        try first.directory.snapshots.write(exact: zxid(1, 8))
        member.disk.restart()
        #expect(try member.recover().state.contiguousFrom == .zero)
        member.disk.restart()
        try member.disk.remove(Member.folder + "/log.100000004")
        let found = try member.recover()
        #expect(found.state.contiguousFrom == zxid(1, 6))
        #expect(found.state.loss == nil)
    }

    @Test func `the marker that allows an empty database is seen and removed`() throws {
        let member = Member()
        try member.disk.makeDirectory("data")
        try member.disk.replaceContent(of: "data/initialize", with: [])
        let directory = try member.open()
        #expect(directory.findings.hasInitializeMarker)
        try directory.markers.initialize.remove()
        member.disk.restart()
        #expect(try !member.open().findings.hasInitializeMarker)
    }

    @Test func `rot below the snapshot does no harm to later transactions`() throws {
        let member = Member()
        let first = try member.recover()
        try first.directory.snapshots.write(exact: .zero)
        var log = first.log()
        try log.write(records(1, 1...8))
        try log.flushWatermark()
        try first.directory.snapshots.write(exact: zxid(1, 8))
        member.disk.flip(bit: 0, at: 16 + 4 * 73 + 20, of: Member.folder + "/log.100000001")
        member.disk.restart()

        let found = try member.recover()
        #expect(found.state.lastLogged == zxid(1, 8))
        #expect(found.state.damage == [] && found.state.loss == nil)
        var next = found.log()
        try next.write(records(2, 1...2))
        member.disk.restart()
        let again = try member.recover()
        #expect(again.zxids == zxids(2, 1...2))
        #expect(again.state.damage == [] && again.state.loss == nil)
        var reader = try LogReader(again.directory, after: zxid(1, 8), through: zxid(2, 2))
        #expect(try reader.next()?.zxid == zxid(2, 1))
    }
}

import DataTools
import Jute
import Logging
import NodeCore
import Simulation
import Storage
import TLS
import Testing
import Zab
import ZnodeTree

@testable import SetUp

/// Interrupts `init`, `join` and `restore` after each of their changes, and repeats them.
struct InstallationTests {
    enum Job: CaseIterable {
        case initEmpty, initWithData, join, restoreOwn, restoreOther

        var command: SetUpRecord.Command {
            switch self {
            case .initEmpty, .initWithData: .initialize
            case .join: .join
            case .restoreOwn, .restoreOther: .restore
            }
        }
    }

    struct Machine {
        var disk = MemoryDisk()
        let job: Job
        let logs: String?
        var files: MemberFiles { MemberFiles(in: "home/data", on: disk) }

        init(for job: Job, logs: String?) throws {
            self.job = job
            self.logs = logs
            for folder in [files.directory, logs ?? "home"] { try disk.makeDirectory(folder) }
            if job != .initEmpty { try create("/own", in: files.directory, logs: logs) }
            if job == .restoreOther { try create("/other", in: "source", logs: nil) }
            if job.command != .initialize {
                _ = try installation.run(
                    content(), configuration: [],
                    for: SetUpRecord(command: .initialize, logDirectory: logs))
            }
            try disk.write(Array("old".utf8), as: "aviary.cfg", in: "home")
        }

        private var installation: Installation {
            Installation(
                home: "home", files: files, asOwner: { try $1() },
                publish: { try disk.write($1, as: String($0.dropFirst(5)), in: "home") })
        }

        private func content() throws -> SetUpContent {
            let members = try Membership(
                parsing: Array("server.1=a:1:2\nserver.2=b:1:2:observer".utf8))
            return SetUpContent(
                members: members, own: members.servers[0],
                authority: try CertificateAuthority.create(days: 1), hosts: ["a"])
        }

        private func open(_ data: String, logs: String?, on disk: MemoryDisk) throws -> OpenedNode {
            var directory = DataDirectory.Configuration(dataDirectory: data, logDirectory: logs)
            directory.preallocationBytes = 0
            let settings = NodeSettings(
                id: 1, ensemble: EnsembleMembers(quorum: .majority(voters: [1])),
                directory: directory)
            return try OpenedNode.open(
                settings, on: disk, now: 0,
                logger: Logger(label: "") { _ in SwiftLogNoOpLogHandler() })
        }

        private func create(_ path: ZnodePath, in data: String, logs: String?) throws {
            var opened = try open(data, logs: logs, on: disk)
            guard var log = opened.log.take() else { preconditionFailure("the log is taken once") }
            try opened.epochs.setAccepted(1)
            try opened.epochs.setCurrent(1)
            let txn = Txn.create(
                CreateTxn(
                    path: path, data: [], acl: ACL.open,
                    mode: .ordinary(ephemeral: false, create2: false), parentCVersion: -1))
            let header = TxnHeader(
                session: .none, cxid: 0, zxid: Zxid(epoch: 1, counter: 1), time: 7, type: txn.type)
            try log.append([
                Proposal(
                    zxid: header.zxid,
                    payload: TxnRecord(header: header, txn: txn, digest: nil).payload)
            ])
            try log.sync()
            log.recordCommitted(header.zxid)
            try log.flushWatermark()
            disk.restart()
        }

        /// Each run that begins anew has another CA.
        func runCommand(at time: Int64) throws {
            _ = try installation.resume(mayStart: true)
            var record = SetUpRecord(command: job.command, request: ["job": "\(job)"])
            if try SetUpJournal(files).finished()?.request == record.request { return }
            record.time = time
            record.logDirectory = logs
            var content = try content()
            if job.command == .restore {
                let source =
                    try job == .restoreOwn
                    ? DataSource(files.directory, logDirectory: logs, on: disk)
                    : DataSource("source", on: disk)
                content.state = (try Restoration(to: nil, from: source), [])
            }
            _ = try installation.run(content, configuration: Array("new".utf8), for: record)
        }

        /// The znodes with which a node would start in the data directory, or in a folder below it.
        func znodes(below place: String = "") throws -> [ZnodePath] {
            let copy = disk.copy()
            try copy.removeIfPresent(files.directory + place + "/" + FileNames.members)
            let opened = try open(files.directory + place, logs: logs.map { $0 + place }, on: copy)
            #expect(opened.peer.state.integrity == .trusted)
            let tree = opened.tree
            return ["/own", "/other"].filter { tree.find($0) != nil }
        }

        func identity() throws -> [[UInt8]?] {
            try [
                "aviary.cfg", "ca.pem", "data/ca/ca.key", "data/member.pem", "data/aviary.members",
            ].map { try disk.content(of: "home/" + $0) }
        }

        func checkIsFinished() throws {
            #expect(try files.startObstacle(logDirectory: logs, isManaged: true) == nil)
            let authority = try files.authority.pair()
            #expect(try identity().prefix(2) == [Array("new".utf8), authority.certificate])
            #expect(
                try CertificateAuthority(authority).hasIssued(
                    disk.content(of: files.certificate) ?? []))
            let expected: [Job: [ZnodePath]] = [
                .initWithData: ["/own"], .restoreOwn: ["/own"], .restoreOther: ["/other"],
            ]
            #expect(try znodes() == expected[job] ?? [])
            if job.command == .initialize { return }
            let places = try disk.names(in: files.directory + "/set-aside")
            #expect(try places.map { try znodes(below: "/set-aside/" + $0) } == [["/own"]])
        }
    }

    /// Runs the command with a later fault each time, until the fault comes too late.
    private func interrupt(
        _ whole: Machine, by reason: DiskError.Reason, prepare: (MemoryDisk, Int) -> Void,
        recover: (MemoryDisk) -> Void
    ) throws {
        for step in 0... {
            var machine = whole
            machine.disk = whole.disk.copy()
            prepare(machine.disk, step)
            var isInterrupted = false
            do {
                try machine.runCommand(at: 1)
            } catch let error as StorageError {
                try #require(error.reason == reason, "\(error)")
                isInterrupted = true
            }
            recover(machine.disk)
            let left = try machine.identity()
            let before = try whole.identity()
            if try machine.files.startObstacle(logDirectory: whole.logs, isManaged: false) == nil {
                if left == before {
                    #expect(try machine.znodes() == whole.znodes(), "step \(step)")
                } else {
                    try machine.checkIsFinished()
                }
            }
            try machine.runCommand(at: 2)
            try machine.checkIsFinished()
            // A client may have copied the public CA certificate.
            #expect(try [before[1], machine.identity()[1]].contains(left[1]), "step \(step)")
            if isInterrupted { continue }
            #expect(step > 5)
            return
        }
    }

    @Test(arguments: Job.allCases, [nil, "logs"])
    func `the power fails after each change`(job: Job, logs: String?) throws {
        var random = SeededGenerator(seed: 1)
        try interrupt(
            Machine(for: job, logs: logs), by: .powerLoss,
            prepare: { $0.changesUntilPowerLoss = $1 },
            recover: { $0.crash(using: &random) })
    }

    @Test func `a damaged record keeps the node from starting`() throws {
        let files = try Machine(for: .join, logs: nil).files
        try files.disk.write(Array("{".utf8), as: "set-up.pending", in: files.directory)
        let lack = try files.startObstacle(logDirectory: nil, isManaged: true)
        #expect(lack?.contains("is damaged") == true)
    }

    @Test(arguments: Job.allCases)
    func `the disk is full at any point`(job: Job) throws {
        try interrupt(
            Machine(for: job, logs: "logs"), by: .noSpace, prepare: { $0.freeBytes = 150 * $1 },
            recover: { $0.freeBytes = nil })
    }
}

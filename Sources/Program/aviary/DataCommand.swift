import Access
import ArgumentParser
import Commands
import DataTools
import Foundation
import Jute
import SetUp
import Storage
import Text

/// Works on data directories and snapshot files, without a running node.
struct DataCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "data",
        abstract: "Inspect, check, restore and compare data directories.",
        discussion: """
            These commands never change their input; restore writes a new directory. A data \
            directory is the dataDir of Aviary or of ZooKeeper. A snapshot file works as well.
            """,
        subcommands: [Inspect.self, CheckData.self, Restore.self, Diff.self])
}

/// The data directory or snapshot file to read.
struct DataSourceOptions: ParsableArguments {
    @Argument(help: "A data directory, or a snapshot file.")
    var directory: String

    @Option(help: "Its dataLogDir, if the log is in another directory.")
    var dataLogDir: String?

    func open(on disk: any Disk) throws(StorageError) -> DataSource {
        try DataSource(directory, logDirectory: dataLogDir, on: disk)
    }
}

extension DataCommand {
    struct Inspect: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show what a data directory contains.")

        @OptionGroup var source: DataSourceOptions

        @Flag(help: "As JSON.")
        var json = false

        func run() throws {
            let inspection = resultOrExit("inspecting") { disk throws(StorageError) in
                try DataInspection(of: source.open(on: disk))
            }
            try show(inspection, inspection.lines, asJSON: json)
        }
    }

    struct CheckData: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "check",
            abstract: "Verify every log record and snapshot, and replay them.",
            discussion: """
                Prints one line for each problem. The exit status is 0 without problems, 1 with \
                problems, and 2 if the directory cannot be read.
                """)

        @OptionGroup var source: DataSourceOptions

        @Flag(help: "As JSON.")
        var json = false

        func run() throws {
            let check = resultOrExit("checking", failingWith: 2) { disk throws(StorageError) in
                try IntegrityCheck(of: source.open(on: disk))
            }
            try show(check, check.lines, asJSON: json)
            if !check.problems.isEmpty { throw ExitCode(1) }
        }
    }

    struct Restore: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Write a new data directory with an earlier state.",
            discussion: """
                The result has no log and no identity: a node that opens it begins a new \
                history. For an ensemble, give every member a copy of it. Of a folder of \
                scheduled backups, the newest one is restored.
                """)

        @OptionGroup var source: DataSourceOptions

        @Option(
            help: "The moment: \(HistoryPoint.forms). Without it: the newest state.",
            transform: MomentArgument.init)
        var to: MomentArgument?

        @Option(help: "The new data directory. It must be missing or empty.")
        var output: String

        func run() throws {
            var source = source
            let backup = resultOrExit("searching") { disk throws(StorageError) in
                try BackupFolder(source.directory, on: disk).latestFile()
            }
            if let backup {
                writeLine("aviary: using the newest backup, \(backup)", to: STDERR_FILENO)
                source.directory = backup
            }
            let restoration = resultOrExit("restoring") { disk throws(StorageError) in
                let restoration = try Restoration(to: to?.point, from: source.open(on: disk))
                let access = narrowedAccess(of: restoration, try source.open(on: disk))
                try restoration.write(
                    to: output, setting: access.map { [(SystemPath.access, $0.data)] } ?? [])
                return restoration
            }
            if backup != nil {
                writeLine(
                    "aviary: its last write: \(LastWrite(in: restoration.tree).timeText)",
                    to: STDERR_FILENO)
            }
            for line in restoration.reportLines(output: output) { print(line.printable) }
        }

        /// The earlier state's access, without what the source has taken back since. Nil if it has
        /// taken nothing back.
        private func narrowedAccess(of restoration: Restoration, _ source: DataSource)
            -> AccessList?
        {
            guard to != nil, let earlier = AccessList(in: restoration.tree) else { return nil }
            let later: AccessList?
            do {
                let (values, isDamaged) = try source.values(of: [SystemPath.access])
                later = values[SystemPath.access]?.last.map { AccessList(data: $0.data) }
                if isDamaged {
                    warn(
                        "the log is damaged, so a later revocation may be unknown; read `aviary access list`"
                    )
                }
            } catch {
                // Files that cannot be read are a reason to restore an earlier moment.
                warn("access that was revoked after this moment works again: \(error)")
                return nil
            }
            guard let later, earlier.grantsMore(than: later) else { return nil }
            var narrowed = earlier
            narrowed.restrict(to: later)
            writeLine("aviary: access that was revoked later stays revoked", to: STDERR_FILENO)
            return narrowed
        }
    }

    struct Diff: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Compare the newest states of two data directories or snapshot files.",
            discussion: "The exit status is 0 if they are equal, 1 if not, and 2 after an error.")

        @Argument(help: "The expected state: a data directory, or a snapshot file.")
        var first: String

        @Argument(help: "The state to compare with it.")
        var second: String

        @Flag(help: "As JSON.")
        var json = false

        func run() throws {
            let difference = resultOrExit("comparing", failingWith: 2) {
                disk throws(StorageError) in
                try StateDifference(DataSource(first, on: disk), DataSource(second, on: disk))
            }
            try show(difference, difference.lines, asJSON: json)
            if !difference.isEmpty { throw ExitCode(1) }
        }
    }
}

/// Returns the result of `body`, and shows its progress. If it throws, prints the error and ends the
/// program.
private func resultOrExit<Answer>(
    _ title: String, failingWith status: Int32 = 1,
    _ body: (any Disk) throws(StorageError) -> Answer
) -> Answer {
    do throws(StorageError) {
        return try withFileProgress(title, body)
    } catch {
        fail(error, status: status)
    }
}

private func show(_ value: some Encodable, _ lines: [String], asJSON: Bool) throws {
    guard asJSON else {
        for line in lines { print(line.printable) }
        return
    }
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
    print(String(decoding: try encoder.encode(value), as: UTF8.self).printable)
}

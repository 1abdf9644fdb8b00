import Foundation
import Node
import NodeCore
import SetUp
import Settings
import Storage
import Zab

/// Everything that can be checked before a node changes a file. `serve` and `config check` both use
/// it, so they agree.
struct Preflight {
    let configuration: Configuration
    private(set) var problems: [String]
    private(set) var warnings: [String]
    /// Whether the node would begin without data.
    private(set) var isEmpty = false
    /// See `Configuration.tracesWithoutData`. It is one of the problems too.
    private(set) var traces: String?

    /// Reads the settings, with the environment of this process. Ends the program if the file cannot
    /// be read.
    static func draft(file: String?, arguments: [String]) -> ConfigurationDraft {
        do {
            return try ContainerVolume.draft(file: file, arguments: arguments)
        } catch {
            fail(error)
        }
    }

    init(_ draft: consuming ConfigurationDraft, file: String? = nil) {
        let lack = draft.configuration.unreadableData ?? draft.configuration.reasonToStandBy
        draft.finish()
        configuration = draft.configuration
        if let lack {
            problems = [lack]
            warnings = []
            return
        }
        problems = draft.problems.map(\.description)
        warnings = draft.warnings
        if problems.isEmpty { traces = configuration.tracesWithoutData }
        if problems.isEmpty, let lack = traces ?? configuration.lackOfAddress(file: file) {
            problems = [lack]
        }
        problems += SecurityFiles.problems(of: configuration)
        if !draft.hasRefused(["dataDir", "dataLogDir"]) {
            checkData(knowsID: draft.problems.isEmpty)
        }
    }

    /// Prints the warnings and the problems. After a problem, ends the program.
    func report(adding others: [String] = []) {
        for line in warnings.map({ "warning: " + $0 }) + problems + others {
            writeLine("aviary: \(line)", to: STDERR_FILENO)
        }
        if !problems.isEmpty || !others.isEmpty { exit(1) }
    }

    private mutating func checkData(knowsID: Bool) {
        let (directory, disk) = (NodeSettings(configuration).directory, PosixDisk())
        let folder = directory.dataDirectory + "/" + FileNames.version
        let location = DataLocation(directory, on: disk)
        problems += location.problems
        warnings += location.warnings
        isEmpty = location.isEmpty
        if isEmpty, configuration.members.servers.isEmpty, let volume = ContainerVolume(),
            volume.awaitsRestore
        {
            problems.append(
                "\(volume.folder) has a CA and backups, but no data. Run `aviary restore \(volume.folder)/backups --address HOST`, or move the backups away"
            )
        }
        if isEmpty || !location.problems.isEmpty { return }
        do throws(StorageError) {
            try checkOwner(of: folder, on: disk)
            guard knowsID else { return }
            let opened = try DataDirectory(directory, on: disk, readOnly: true)
            // A start may set such data aside, whichever node they belong to.
            if try opened.markers.hasPendingReplacement() { return }
            let ranAlone = try opened.markers.voters()?.count == 1
            if ranAlone, configuration.members.servers.count > 1 { return }
            try opened.check(belongsTo: configuration.myID)
            try OpenedNode.checkVoters(NodeSettings(configuration), of: opened)
        } catch {
            // A start creates the folders that are missing.
            if error.reason != .notFound { problems.append("\(error)") }
        }
    }

    /// Only their owner can read Aviary's files. So a first start as another user than ZooKeeper's
    /// would block the way back.
    private mutating func checkOwner(of folder: String, on disk: PosixDisk) throws(StorageError) {
        var status = stat()
        guard stat(folder, &status) == 0, status.st_uid != geteuid(),
            try Self.isZooKeeperFolder(disk.names(in: folder))
        else { return }
        let finding = "\(folder) belongs to the user \(status.st_uid)"
        if status.st_mode & S_IWGRP != 0, access(folder, W_OK) == 0 {
            warnings.append("\(finding): before you go back to ZooKeeper, chown the new files")
        } else {
            problems.append(
                """
                \(finding): start Aviary as this user, or ZooKeeper cannot read its files later; or \
                make the folder writable for a group of the node's user
                """)
        }
    }

    /// Whether a folder with these files has only been used by ZooKeeper.
    static func isZooKeeperFolder(_ names: [String]) -> Bool {
        !names.isEmpty && !names.contains { $0.hasPrefix("aviary.") }
    }
}

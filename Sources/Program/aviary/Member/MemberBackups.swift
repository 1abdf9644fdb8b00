import Jute
import Logging
import Monitoring
import Node
import NodeCore
import PeerTransport
import Replica
import SetUp
import Settings
import Storage
import Text
import Zab
import ZnodeTree

/// Connects the schedule of backups with a member's settings, disks and state.
struct MemberBackups: Sendable {
    let schedule: BackupSchedule
    private let node: Node
    private let snapshots: SnapshotCatalog
    private let isManaged: Bool
    private let keep: Int
    /// A number that the operator has chosen is kept, even if the disk fills.
    private let mayGiveWay: Bool

    /// Nil without `backup.directory`.
    init?(
        _ configuration: Configuration, of node: Node, from snapshots: SnapshotCatalog,
        logger: Logger
    ) {
        guard let directory = configuration.backup.directory else { return nil }
        self.node = node
        self.snapshots = snapshots
        isManaged = configuration.ensemble.isManaged
        keep = configuration.backup.keep
        mayGiveWay = configuration.texts["backup.keep"] == nil
        var environment = BackupSchedule.Environment()
        environment.mayGiveWay = mayGiveWay
        environment.backupSpace = { Self.backupSpace(in: directory, configuration) }
        environment.freeBytes = { DiskSpace(of: directory).map { Int($0.freeBytes) } }
        environment.reclaim = { [reclaimer = SpaceReclaimer(node)] freeBytes in
            reclaimer.reclaim(
                freeBytes, among: Self.fileKindsSharingSpace(of: directory, configuration))
        }
        environment.settle = { SpacePool(of: directory)?.refreshFreeSpace(directory) }
        environment.synchronizations = { node.status.synchronizations }
        schedule = BackupSchedule(
            to: directory, every: configuration.backup.interval, keep: keep, from: snapshots,
            on: PosixDisk(), clock: { Node.wallClock }, ensemble: { node.ensembleName },
            environment: environment, logger: logger)
    }

    var remarks: [MemberSetUp.Remark] {
        let status = schedule.status
        let ahead = status.ahead.map {
            MemberSetUp.Remark(.backupAhead, absolutePath($0).quotedForShell)
        }
        guard let capacity = status.capacity, capacity < keep else { return ahead }
        return ahead + [
            .init(mayGiveWay ? .backupsGiveWay : .backupsFillDisk, "\(capacity) of \(keep)")
        ]
    }

    /// Runs until the task is cancelled. It can hang with the disk of the backups.
    func run() async {
        async let _ = maintainFolderPeriodically()
        // A restore from the founder's first backup needs the settings in the access list.
        while isManaged, !node.served.read({ $0.hasAccessList }) {
            guard await SharedTimer.sleep(for: .milliseconds(200)) else { return }
        }
        let access = BackedUpAccess(node.served)
        await schedule.run {
            access.noteBackup()
            return try await currentSnapshot()
        } isUrgent: {
            access.isNarrowed(hasBackupFailed: schedule.status.isFailing)
        }
    }

    /// The snapshot of the last backup if nothing has changed since, and otherwise a new one.
    private func currentSnapshot() async throws -> Zxid {
        let last = schedule.status
        let zxid: Zxid = node.served.read { $0.lastApplied }
        // A damaged snapshot may be the cause of a failure.
        if node.status.isSynchronized, !last.isFailing, last.newest == zxid,
            try snapshots.open(zxid) != nil
        {
            // Old files expire on an idle node too.
            node.purgeOldFiles()
            return zxid
        }
        return try await node.takeSnapshot()
    }

    private func maintainFolderPeriodically() async {
        for beat in 1... {
            guard await SharedTimer.sleep(for: .milliseconds(250)) else { return }
            if beat.isMultiple(of: 8) {
                await schedule.maintainFolder()
            } else {
                await schedule.maintainFolderIfFilling()
            }
        }
    }

    /// Nil unless the folder shares its free space with the data or the logs.
    private static func backupSpace(in directory: String, _ configuration: Configuration)
        -> BackupSpace?
    {
        guard !fileKindsSharingSpace(of: directory, configuration).isEmpty,
            let space = DiskSpace(of: directory)
        else { return nil }
        // A node that lacks space needs twice its reserve to accept writes again.
        let margin = 2 * configuration.log.reserveBytes + configuration.log.preallocationBytes
        return BackupSpace(freeBytes: Int(space.freeBytes), marginBytes: margin)
    }

    /// The node's files that share their free space with the folder.
    private static func fileKindsSharingSpace(of directory: String, _ configuration: Configuration)
        -> Set<PurgePlanner.Kind>
    {
        guard let own = SpacePool(of: directory) else { return [] }
        let folders: [PurgePlanner.Kind: String] = [
            .snapshot: configuration.dataDirectory, .log: configuration.dataLogDirectory,
        ]
        return Set(folders.filter { SpacePool(of: $0.value) == own }.keys)
    }
}

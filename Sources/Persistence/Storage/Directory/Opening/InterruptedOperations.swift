import Jute

/// What a start must finish before it reads any data. Each step can be repeated. So if a start is
/// interrupted, the next one continues the work.
struct InterruptedOperations {
    private let markers: MarkerFiles
    private var disk: any Disk { markers.disk }
    private var folders: DataFolders { markers.folders }

    init(_ markers: MarkerFiles) { self.markers = markers }

    func finish() throws(StorageError) {
        try finishInstall()
        try finishRebuild()
        try syncCopiedData(in: folders.snapshots, of: folders.dataDirectory)
        try syncCopiedData(in: folders.logs, of: folders.logDirectory)
        try finishRestoration()
        try removeTemporaryFiles()
    }

    /// Completes an `install` if the snapshot has its final name; otherwise undoes the `install`.
    func finishInstall() throws(StorageError) {
        let path = markers.install.path
        guard let bytes = try disk.content(of: path) else { return }
        guard let marker = ChecksummedText(bytes),
            let zxid = marker["snapshot"].flatMap({ Zxid(parsing: $0) })
        else { throw .damagedFile(path: path, problem: "it is damaged") }
        let cause = marker["cause"].flatMap { DetachmentCause(rawValue: $0) } ?? .receivedState
        let name = FileNames.snapshot(zxid)
        let number = try disk.nextDetachment(in: [folders.snapshots, folders.logs])
        if try !disk.exists(folders.snapshots + "/" + name + FileNames.temporarySuffix) {
            let snapshots = try disk.names(in: folders.snapshots).filter {
                FileNames.isSnapshot($0) && $0 != name
            }
            try disk.setAside(snapshots, of: folders.snapshots, because: cause, into: number)
            try disk.clearExpectedLog(in: folders.logs)
            let logs = try disk.names(in: folders.logs).filter(FileNames.isLogOrSidecar)
            try disk.setAside(logs, of: folders.logs, because: cause, into: number)
            try disk.removeDetachments(
                in: [folders.snapshots, folders.logs], keepsNewest: { _ in true })
        }
        try disk.remove(path)
        try disk.syncDirectory(folders.snapshots)
    }

    /// Carries out the saved order to replace the data. Does nothing if no order was saved.
    private func finishRebuild() throws(StorageError) {
        let path = markers.rebuild.path
        guard let bytes = try disk.content(of: path) else { return }
        guard let text = ChecksummedText(bytes), let from = text["from"],
            let number = text["number"].flatMap({ Int($0) })
        else { throw .damagedFile(path: path, problem: "it is damaged") }
        let isNew = from == "nothing"
        // Earlier versions had further orders. They count as "quorum".
        let keepsPromises = !isNew && from != "quorum-without-promises"
        if isNew {
            try markers.recordEmptyStart()
        } else {
            // All transactions that this member has acknowledged are set aside. So the member does
            // not count for a quorum until it has a leader's whole state.
            try markers.loss.write(DataLoss.unknown.bytes)
        }
        for folder in folders.all {
            try disk.clearExpectedLog(in: folder)
            let cause: DetachmentCause = isNew ? .unused : .adoptedQuorum
            let replaced = try disk.names(in: folder).filter { name in
                FileNames.isState(name) || name == FileNames.identity
                    || (!keepsPromises && isEpochOrClusterFile(name))
            }
            try disk.setAside(replaced, of: folder, because: cause, into: number)
        }
        try disk.remove(path)
        try disk.syncDirectory(folders.snapshots)
    }

    /// Whether a file has this member's epochs or the name of its ensemble.
    private func isEpochOrClusterFile(_ name: String) -> Bool {
        name == FileNames.acceptedEpoch || name == FileNames.currentEpoch
            || FileNames.epochCopies.contains(name) || name == FileNames.cluster
    }

    /// Makes the data in a folder durable if no node has used the folder yet. Programs such as `cp`
    /// do not sync what they write. So a power failure could destroy the snapshot that acknowledged
    /// writes depend on.
    ///
    /// - Throws: `.disk`.
    private func syncCopiedData(in folder: String, of directory: String) throws(StorageError) {
        let names = try disk.names(in: folder)
        guard !names.contains(FileNames.identity), names.contains(where: FileNames.isState)
        else { return }
        let others = [FileNames.currentEpoch, FileNames.acceptedEpoch, FileNames.restored]
        for name in names where FileNames.isState(name) || others.contains(name) {
            try disk.open(folder + "/" + name, .read).sync()
        }
        try disk.syncDirectory(folder)
        try disk.syncDirectory(directory)
    }

    /// Sets the old logs aside at the first start with restored data. These begin a new history,
    /// but a separate folder of the logs still has the old one's logs and identity.
    ///
    /// - Throws: `.damagedFile`, `.disk`.
    private func finishRestoration() throws(StorageError) {
        let path = markers.restored.path
        guard let marker = try disk.content(of: path) else { return }
        // Restored data must contain a snapshot. Otherwise the members would start an ensemble with
        // an empty tree.
        guard try disk.names(in: folders.snapshots).contains(where: FileNames.isSnapshot) else {
            throw .layout(
                "\(folders.snapshots) has restored data without a snapshot: the restore was not finished"
            )
        }
        if folders.logs != folders.snapshots {
            guard let epoch = ChecksummedText(marker)?["epoch"].flatMap({ Epoch($0) }) else {
                throw .damagedFile(
                    path: path, problem: "it is damaged: copy the restored data again")
            }
            // If the folder of the logs has the same marker, the same restored data were copied a
            // second time. The logs were written after the first copy, so they are kept. The folder
            // of the snapshots has no identity, so the start reports the loss `.unknown`.
            let known = try markers.usedRestoration.bytes()
            // An earlier version of Aviary may have used the restored data without removing the
            // marker. In this case, the folder of the snapshots has an identity.
            if known != marker, try !markers.identity(in: folders.snapshots).exists() {
                try setLogsAside(in: folders.logs, restored: epoch)
            }
            try markers.usedRestoration.write(marker)
        }
        try disk.remove(path)
        try disk.syncDirectory(folders.snapshots)
    }

    /// Keeps the logs that ZooKeeper has written from the `restored` epoch on, because ZooKeeper uses
    /// restored data without removing the marker. Aviary's own logs of such epochs belong to an
    /// earlier restore.
    private func setLogsAside(in folder: String, restored: Epoch) throws(StorageError) {
        try disk.clearExpectedLog(in: folder)
        let aside = try SetAside(on: disk, from: folder, because: .replacedEnsemble)
        let files = try disk.names(in: folder).filter(FileNames.isState)
        let sidecars = files.filter { FileNames.sidecar(named: $0) != nil }
        for name in files where !sidecars.contains(name) {
            let isKept = FileNames.log(named: name).map {
                $0.epoch >= restored && !sidecars.contains(FileNames.sidecar($0))
            }
            if isKept != true { try aside.move(name) }
        }
        // The sidecars are moved after their logs, because a log without one counts as ZooKeeper's.
        try aside.finish()
        for name in sidecars + [FileNames.counter, FileNames.identity] { try aside.move(name) }
        try aside.finish()
    }

    /// Removes files that were not finished before a crash.
    private func removeTemporaryFiles() throws(StorageError) {
        for folder in folders.all {
            for name in try disk.names(in: folder)
            where name.hasSuffix(FileNames.temporarySuffix) {
                try disk.remove(folder + "/" + name)
            }
        }
    }
}

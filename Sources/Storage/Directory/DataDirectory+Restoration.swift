import Jute

// Restored data begin a new history. An administrator copies them to the folder of the snapshots.
// If the logs have a separate folder, that folder still has the old history's logs and identity.
// The first start with restored data sets these files aside. Each step can be repeated. So if a
// start is interrupted, the next start continues the work.

extension DataDirectory {
    /// Whether a node has used the directory, or a restore has written it and no ensemble of
    /// ZooKeeper servers has used it since.
    func isWrittenByAviary() throws(StorageError) -> Bool {
        if isOurs { return true }
        let marker = snapshotPath + "/" + FileNames.restored
        guard let restored = try disk.value("epoch", in: marker) else { return false }
        return try Epoch(restored) == epochFiles().highestAccepted
    }
}

extension Disk {
    /// Makes the data in a folder durable if no node has used the folder yet. Programs such as `cp`
    /// do not sync what they write. So a power failure could destroy the snapshot that acknowledged
    /// writes depend on.
    ///
    /// - Throws: `.disk`.
    func syncCopiedData(in folder: String, of directory: String) throws(StorageError) {
        let names = try names(in: folder)
        guard !names.contains(FileNames.identity), names.contains(where: FileNames.isState)
        else { return }
        let others = [FileNames.currentEpoch, FileNames.acceptedEpoch, FileNames.restored]
        for name in names where FileNames.isState(name) || others.contains(name) {
            try open(folder + "/" + name, .read).sync()
        }
        try syncDirectory(folder)
        try syncDirectory(directory)
    }

    /// Sets the old logs aside at the first start with restored data.
    ///
    /// - Throws: `.damagedFile`, `.disk`.
    func finishRestoration(_ snapshotPath: String, _ logPath: String) throws(StorageError) {
        let path = snapshotPath + "/" + FileNames.restored
        guard let marker = try content(of: path) else { return }
        // Restored data must contain a snapshot. Otherwise the members would start an ensemble with
        // an empty tree.
        guard try names(in: snapshotPath).contains(where: FileNames.isSnapshot) else {
            throw .layout(
                "\(snapshotPath) has restored data without a snapshot: the restore was not finished"
            )
        }
        if logPath != snapshotPath {
            guard let epoch = ChecksummedText(marker)?["epoch"].flatMap({ Epoch($0) }) else {
                throw .damagedFile(
                    path: path, problem: "it is damaged: copy the restored data again")
            }
            // If the folder of the logs has the same marker, the same restored data were copied a
            // second time. The logs were written after the first copy, so they are kept. The folder
            // of the snapshots has no identity, so the start reports the loss `.unknown`.
            let known = try content(of: logPath + "/" + FileNames.restored)
            // An earlier version of Aviary may have used the restored data without removing the
            // marker. In this case, the folder of the snapshots has an identity.
            if known != marker, try !exists(snapshotPath + "/" + FileNames.identity) {
                try setLogsAside(in: logPath, restored: epoch)
            }
            try write(marker, as: FileNames.restored, in: logPath)
        }
        try remove(path)
        try syncDirectory(snapshotPath)
    }

    /// Keeps the logs that ZooKeeper has written from the `restored` epoch on, because ZooKeeper uses
    /// restored data without removing the marker. Aviary's own logs of such epochs belong to an
    /// earlier restore.
    private func setLogsAside(in folder: String, restored: Epoch) throws(StorageError) {
        try expectNoLog(in: folder)
        let aside = try SetAside(on: self, from: folder, because: .replacedEnsemble)
        let files = try names(in: folder).filter(FileNames.isState)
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
}

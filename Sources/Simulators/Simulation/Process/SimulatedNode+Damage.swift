import Jute
import Storage
import Zab

// Damage to a disk while its node is down.
extension SimulatedNode {
    private var dataFolder: String { "/data/" + FileNames.version }
    var logFolder: String {
        (environment.faults.directory.logDirectory ?? "/data") + "/" + FileNames.version
    }

    /// Ends all faults of the disk, so that writes succeed again.
    func healDisk() {
        disk.freeBytes = nil
        disk.failsNextSync = false
        disk.failsNextWrite = false
        disk.changesUntilPowerLoss = nil
        diskHangsUntil = 0
        extraSyncDelay = 0
    }

    private func editDisk(_ body: () throws(StorageError) -> Void) {
        precondition(!isRunning, "a node that runs has its disk")
        let space = disk.freeBytes
        disk.freeBytes = nil
        defer { disk.freeBytes = space }
        do throws(StorageError) {
            try body()
        } catch {
            environment.fail("the disk of \(id) cannot be changed: \(error)")
        }
        // Only the next start shows how much data is left.
        set(.mayHaveLost(bound: nil))
    }

    /// Flips a bit of the newest log file, so that everything after this bit is lost.
    func corruptLog() {
        editDisk { () throws(StorageError) in
            let logs = try disk.names(in: logFolder).compactMap(FileNames.log(named:))
            guard let newest = logs.max() else { return }
            let path = logFolder + "/" + FileNames.log(newest)
            guard let content = try disk.content(of: path),
                let size = content.lastIndex(where: { $0 != 0 }), size > 16
            else { return }
            let offset = Int.random(in: 16...size, using: &environment.random)
            environment.count(.diskRotted)
            environment.addTrace("\(id) has rot in \(path) at \(offset)")
            disk.flip(bit: Int.random(in: 0..<8, using: &environment.random), at: offset, of: path)
        }
    }

    /// Deletes all log files or only the newest one, with their sidecars. Snapshots stay.
    func loseLog() {
        editDisk { () throws(StorageError) in
            let names = try disk.names(in: logFolder)
            let logs = names.compactMap(FileNames.log(named:))
            guard let first = environment.random.oneIn(2) ? logs.max() : logs.min() else { return }
            for name in names {
                let log = FileNames.log(named: name) ?? FileNames.sidecar(named: name)
                if let log, log >= first { try disk.remove(logFolder + "/" + name) }
            }
            try disk.syncDirectory(logFolder)
        }
    }

    /// Replaces the separate folder of the logs with the one on an earlier copy of the disk.
    func revertLogs(to earlier: MemoryDisk) {
        editDisk { () throws(StorageError) in
            for name in try disk.names(in: logFolder) where name != FileNames.setAside {
                try disk.remove(logFolder + "/" + name)
            }
            for name in try earlier.names(in: logFolder) {
                guard let content = try earlier.content(of: logFolder + "/" + name) else {
                    continue
                }
                try disk.replaceContent(of: logFolder + "/" + name, with: content)
            }
            try disk.syncDirectory(logFolder)
        }
    }

    /// Deletes the files with the node's epochs, and their copies.
    func loseEpochs() {
        editDisk { () throws(StorageError) in
            for name in [FileNames.acceptedEpoch, FileNames.currentEpoch] + FileNames.epochCopies {
                try disk.removeIfPresent(dataFolder + "/" + name)
            }
        }
    }

    /// Records on the disk that the node may have lost data. The record contains the last
    /// transaction that the node may have acknowledged. The node then no longer relies on its data.
    func markPossibleLoss() {
        var bound = end
        editDisk { () throws(StorageError) in
            let directory = try DataDirectory(
                environment.faults.directory, on: disk)
            try directory.markers.recordLoss(.through(bound.zxid))
            // An epoch can be on the disk even if saving it has failed.
            bound.epoch = try directory.epochs(lastZxid: bound.zxid).current
            directory.close()
        }
        set(.mayHaveLost(bound: bound))
    }
}

import History
import Jute
import Settings
import Storage
import Zab

extension Configuration {
    /// Why the only voter must not begin with an empty tree: its backups or its history show that it had
    /// data. A managed member has `lackOfData`. The configuration must be finished, because a draft has no
    /// members yet.
    package var tracesWithoutData: String? {
        guard !ensemble.isManaged, members.voters.allSatisfy({ $0 == myID }) else { return nil }
        let disk = PosixDisk()
        let initialize = MarkerFiles(folders, on: disk).initialize
        guard DataLocation(folders, on: disk).isEmpty else { return nil }
        let trace: String?
        do throws(StorageError) {
            // The saved members say more than the lines, and the node judges by them when it starts.
            let isDecided =
                try initialize.exists()
                ? true : disk.exists(dataDirectory + "/" + FileNames.members)
            trace = isDecided ? nil : try traceOfData(on: disk)
        } catch {
            // The start reports a data directory that cannot be read.
            if backup.directory == nil { return nil }
            return
                "\(dataDirectory) has no data, and this node cannot look for its backups: \(error)"
        }
        guard let trace else { return nil }
        return """
            \(dataDirectory) has no data, but \(trace), so this node serves no clients. Put its data back, or \
            restore a backup (docs/appendices/by-hand.md, "Restoring"). To begin with an empty tree instead, create the \
            file \(initialize.path). Then restart the node
            """
    }

    private func traceOfData(on disk: PosixDisk) throws(StorageError) -> String? {
        if let folder = backup.directory, try disk.exists(folder),
            try !BackupFolder(folder, on: disk).list().isEmpty
        {
            return "\(folder) has backups"
        }
        let folder = dataDirectory + "/" + ChangeHistory.folderName
        return try HistoryFiles.hasChanges(in: folder, on: disk)
            ? "\(folder) has their history" : nil
    }
}

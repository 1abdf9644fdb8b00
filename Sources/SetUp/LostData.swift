import Jute
import Settings
import Storage
import Zab

extension Configuration {
    /// Why the only voter must not begin with an empty tree: its backups show that it had data. A
    /// managed member has `lackOfData`.
    var backupsWithoutData: String? {
        guard !ensemble.isManaged, members.voters.allSatisfy({ $0 == myID }),
            let folder = backup.directory
        else { return nil }
        let disk = PosixDisk()
        let initialize = MarkerFiles(folders, on: disk).initialize
        guard DataLocation(folders, on: disk).isEmpty else { return nil }
        do throws(StorageError) {
            guard try !initialize.exists(), try !BackupFolder(folder, on: disk).list().isEmpty
            else {
                return nil
            }
        } catch {
            if error.reason == .notFound { return nil }
            return
                "\(dataDirectory) has no data, and this node cannot look for its backups: \(error)"
        }
        return """
            \(dataDirectory) has no data, but \(folder) has backups, so this node serves no clients. Mount its disk, or \
            restore a backup (docs/appendices/by-hand.md, "Restoring"). To begin with an empty tree instead, create the \
            file \(initialize.path). Then restart the node
            """
    }
}

package import Jute
import ZnodeTree

// Logs that ZooKeeper has written.
extension DataDirectory {
    /// Writes the snapshot of the empty tree, if there are only logs, and they can be complete.
    ///
    /// - Throws: `.disk`.
    package func addFirstSnapshot() throws(StorageError) {
        guard !findings.isOurs, try snapshots.names().isEmpty,
            try disk.logs(in: logPath).first?.counter == 1
        else { return }
        try snapshots.write(DataTree())
    }

    /// Looks for transactions of ZooKeeper that a snapshot of Aviary lacks, although it is later. This
    /// happens if a node ran without these logs, and they were added afterwards.
    ///
    /// - Parameter zxid: The zxid of the snapshot.
    /// - Returns: A line for the operator; nil if there are none.
    /// - Throws: `.disk`.
    package func unappliedLog(before zxid: Zxid) throws(StorageError) -> String? {
        var foreign: Zxid?
        for log in try disk.logs(in: logPath) where log.epoch < zxid.epoch {
            // A start gives an empty sidecar to a log that it does not know.
            let sidecar = logPath + "/" + FileNames.sidecar(log)
            if try disk.exists(sidecar), try disk.size(of: sidecar) > 0 { continue }
            foreign = log
        }
        guard let log = foreign,
            let end = try markers.epochEnds(through: zxid).first(where: {
                $0.last.epoch == log.epoch
            })?
            .last
        else { return nil }
        var reader = try LogReader(self, after: end, through: end.next)
        do throws(StorageError) {
            guard try reader.next() != nil else { return nil }
        } catch .damagedLog {
            // Nothing follows `end` directly.
            guard log > end.next else { return nil }
        }
        return "\(path(ofLog: log)) has transactions after \(end) that the tree lacks: "
            + Self.remedyForMixedLogs
    }

    package static let remedyForMixedLogs: String = """
        if this node once ran without ZooKeeper's logs, start again from a copy of ZooKeeper's files \
        (docs/appendices/zookeeper.md)
        """
}

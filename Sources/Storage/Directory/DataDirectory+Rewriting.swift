package import Jute
import Synchronization
package import ZnodeTree

/// All that a running node needs to write its folders again.
package struct StateInMemory: Sendable {
    let tree: DataTree
    /// The transactions after the tree; nil if the node may have acknowledged others than these.
    let tail: [Proposal]?
    let ends: [EpochEnd]
    let epochs: (accepted: Epoch, current: Epoch)

    package init(
        tree: DataTree, tail: [Proposal]?, ends: [EpochEnd],
        epochs: (accepted: Epoch, current: Epoch)
    ) {
        self.tree = tree
        self.tail = tail
        self.ends = ends
        self.epochs = epochs
    }
}

// A node goes on writing to open files that were deleted, and would be empty after its restart.
extension DataDirectory {
    /// Checks that the folders still have the files that a start needs. While files are replaced on
    /// purpose, this can fail for a moment.
    ///
    /// - Throws: `.lostFiles`, `.disk`.
    package func checkFilesRemain() throws(StorageError) {
        try markers.checkFoldersNotReplaced()
        if try markers.hasPendingReplacement() { return }
        guard try disk.names(in: snapshotPath).contains(where: FileNames.isSnapshot) else {
            throw .lostFiles("the snapshots in \(snapshotPath) were deleted")
        }
        if let log = try disk.expectedLog(in: logPath), log > .zero,
            try disk.logs(in: logPath).allSatisfy({ $0 < log })
        {
            throw .lostFiles("\(path(ofLog: log)) was deleted")
        }
    }

    /// A node that has started without its disk is empty. If the disk is then mounted, it has the real
    /// data, and the node's state must not replace them.
    private func checkHasNoOtherData(than history: UInt64) throws(StorageError) {
        for folder in folders.all where try !disk.isLocked(markers.lock(in: folder).path) {
            guard try disk.exists(folder),
                try disk.names(in: folder).contains(where: FileNames.isState),
                try markers.identity(in: folder).bytes().flatMap(StorageIdentity.init)?.history
                    != history
            else { continue }
            throw .refused("\(folder) now has other data, which a restart of this node serves")
        }
    }

    /// Sets aside whatever the folders have now, and fills new ones. Durable on return. This object
    /// must write nothing afterwards.
    ///
    /// - Parameters:
    ///   - state: What the next start finds.
    ///   - node: The number of this node.
    ///   - now: In milliseconds since 1970.
    ///   - addMarkers: Writes what else the node knows.
    /// - Throws: `.disk`; `.refused` if a folder has data of another history now; `.lostFiles` if the
    ///   new files are deleted too.
    package func rewrite(
        _ state: StateInMemory, as node: PeerID, now: Int64,
        addMarkers: (MarkerFiles) throws(StorageError) -> Void
    ) throws(StorageError) {
        let history = findings.historyID ?? historyID.load(ordering: .relaxed)
        try checkHasNoOtherData(than: history)
        let setAside = SetAsideFolder(in: configuration, now: now, on: disk)
        try setAside.take(FileNames.version)
        if let logs = configuration.logDirectory {
            try setAside.take(FileNames.version, of: logs)
        }
        var configuration = configuration
        configuration.reserveBytes = 0
        let new = try DataDirectory(configuration, on: disk)
        defer { new.close() }
        // If this is interrupted, the node must not vote with a part of its data.
        try new.markers.recordLoss(.unknown)
        try new.markers.saveEpochEnds(state.ends)
        try new.snapshots.write(state.tree)
        var epochs = try new.epochs(lastZxid: state.tree.lastApplied)
        if epochs.accepted < state.epochs.accepted { try epochs.setAccepted(state.epochs.accepted) }
        if epochs.current < state.epochs.current { try epochs.setCurrent(state.epochs.current) }
        try addMarkers(new.markers)
        try new.markers.save(
            StorageIdentity(history: history, node: node, disk: .random(in: .min ... .max)))
        if let tail = state.tail {
            try new.writeLog(tail, after: state.tree.lastApplied)
            try new.markers.removeLossMarkers()
        }
        try new.checkFilesRemain()
    }

    private func writeLog(_ records: [Proposal], after zxid: Zxid) throws(StorageError) {
        var log = openLog(
            after: RecoveredState(
                lastLogged: zxid, committed: zxid, contiguousFrom: zxid, damage: []))
        try log.append(records)
        try log.roll()
    }
}

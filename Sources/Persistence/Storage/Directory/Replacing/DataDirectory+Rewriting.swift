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
        guard let snapshot = try snapshots.names().first else {
            throw .lostFiles("the snapshots in \(snapshotPath) were deleted")
        }
        let names = try disk.names(in: logPath)
        let logs = names.compactMap(FileNames.log(named:))
        if let log = try disk.expectedLog(in: logPath), log > .zero,
            try disk.logs(in: logPath).allSatisfy({ $0 < log })
        {
            throw .lostFiles("\(path(ofLog: log)) was deleted")
        }
        // A sidecar that is left tells where a deleted log began.
        let beginnings = logs + names.compactMap(FileNames.sidecar(named:))
        for log in logs where log > snapshot.zxid.next {
            guard let previous = try disk.lastZxid(before: log, in: logPath),
                previous > snapshot.zxid,
                beginnings.filter({ $0 <= previous }).max().map(logs.contains) != true
            else { continue }
            throw .lostFiles("a file with the transactions before \(path(ofLog: log)) was deleted")
        }
    }

    /// A node that has started without its disk is empty. If the disk is then mounted, it has the real
    /// data, and the node's state must not replace them.
    private func checkHasNoOtherData(than history: UInt64) throws(StorageError) {
        for folder in folders.all where try !disk.isLocked(markers.lock(in: folder).path) {
            // This node may itself have finished a snapshot in the emptied folder.
            guard try disk.exists(folder), DirectorySurvey.isUsed(try disk.names(in: folder)),
                try markers.identity(in: folder).bytes().flatMap(StorageIdentity.init)?.history
                    != history
            else { continue }
            throw .refused("\(folder) now has other data, which a restart of this node serves")
        }
    }

    /// Writes a state into new folders. Only then sets aside what the present ones have, and gives the
    /// new ones their place. Durable on return. This object must write nothing afterwards. After an
    /// error, another call with the same state goes on.
    ///
    /// - Parameters:
    ///   - state: What the next start finds.
    ///   - node: The number of this node.
    ///   - now: In milliseconds since 1970.
    ///   - addMarkers: Writes what else the node knows into the new folders.
    /// - Throws: `.disk`; `.refused` if a folder has data of another history now; `.lostFiles` if the
    ///   new files are deleted too.
    package func rewrite(
        _ state: StateInMemory, as node: PeerID, now: Int64,
        addMarkers: (MarkerFiles) throws(StorageError) -> Void
    ) throws(StorageError) {
        let history = findings.historyID ?? historyID.load(ordering: .relaxed)
        let new = NewFolders(beside: configuration, now: now, on: disk)
        if try !new.areComplete() {
            try checkHasNoOtherData(than: history)
            try new.discard()
            try checkHasSpace(for: state.tree)
            let identity = StorageIdentity(
                history: history, node: node, disk: .random(in: .min ... .max))
            do throws(StorageError) {
                try DataDirectory(new.configuration, on: disk).fill(
                    with: state, identity, addMarkers)
            } catch {
                try new.discard()
                throw error
            }
        }
        try new.swap()
    }

    /// An attempt that must fail would take the last space from other programs.
    private func checkHasSpace(for tree: DataTree) throws(StorageError) {
        try disk.makeDirectory(folders.dataDirectory)
        guard try disk.freeBytes(in: folders.dataDirectory) < tree.snapshotBytes else { return }
        throw .disk(DiskError(reason: .noSpace, operation: .write, path: folders.dataDirectory))
    }

    private func fill(
        with state: StateInMemory, _ identity: StorageIdentity,
        _ addMarkers: (MarkerFiles) throws(StorageError) -> Void
    ) throws(StorageError) {
        defer { close() }
        try markers.saveEpochEnds(state.ends)
        var epochs = try epochs(lastZxid: state.tree.lastApplied)
        if epochs.accepted < state.epochs.accepted { try epochs.setAccepted(state.epochs.accepted) }
        if epochs.current < state.epochs.current { try epochs.setCurrent(state.epochs.current) }
        try addMarkers(markers)
        try markers.save(identity)
        if let tail = state.tail {
            try writeLog(tail, after: state.tree.lastApplied)
        } else {
            try markers.recordLoss(.unknown)
        }
        // Last, because it makes the folders complete.
        try snapshots.write(state.tree)
        try checkFilesRemain()
    }

    private func writeLog(_ records: [Proposal], after zxid: Zxid) throws(StorageError) {
        var log = openLog(
            after: RecoveredState(
                lastLogged: zxid, committed: zxid, contiguousFrom: zxid, damage: []))
        try log.append(records)
        try log.roll()
    }
}

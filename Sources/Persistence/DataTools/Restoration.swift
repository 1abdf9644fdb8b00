internal import Glibc
package import Jute
package import Storage
package import ZnodeTree

/// An earlier state that was read from a source. It can be written as a new data directory.
///
/// The state at a zxid is exactly what every member had after this transaction. It is made from a
/// snapshot and the later transactions in the log, up to this zxid. The new directory has
/// no sessions: a client could otherwise keep its session, and believe in a lock that it took later.
///
/// The new directory has no log and no identity, and starts a new ensemble. Its state and its epoch
/// files get a new epoch. This epoch is higher than any epoch that the old ensemble may have used,
/// even after the source was written. The directory also records which ensemble is replaced. If a
/// member of the old ensemble starts again, it is excluded as soon as it learns that the new
/// ensemble exists.
package struct Restoration: Sendable {
    package let tree: DataTree
    /// The last transaction in the tree.
    package var zxid: Zxid { tree.lastApplied }
    /// Whether the last transaction is known to be committed. The end of a log may have
    /// transactions that no quorum had.
    package let isKnownCommitted: Bool
    /// Acknowledged transactions that the source has lost.
    private let loss: DataLoss?
    /// The accepted epoch and the current epoch of the new directory.
    package let epoch: Epoch
    /// The first zxid of the new ensemble.
    package var base: Zxid { Zxid(epoch: epoch, counter: 0) }
    let source: DataSource
    /// Whether no client of the old ensemble can use the new one. A drill does not wait for old sessions.
    package var isDrill: Bool = false

    /// The epoch of the new ensemble: the number of seconds since 2020. So a later restore has a
    /// higher epoch, even if its source is older. A small random number is added. Otherwise, two
    /// restores in the same second would use the same zxids for different values.
    ///
    /// - Parameters:
    ///   - known: The highest epoch in the source. It may be a little higher than the number of
    ///     seconds if the source was restored a moment ago. If it is much higher, the clock is wrong.
    ///     In this case, the new epoch is at least `known` + 2^20.
    ///   - now: The time, in seconds since 1970.
    /// - Returns: The new epoch.
    private static func epoch(above known: Epoch, at now: Int64) -> Epoch {
        let seconds = now - 1_577_836_800
        // The source's ensemble may have had a few elections since the source was written.
        let minEpoch = known - seconds < 600 ? max(seconds, known + 16) : known + 1 << 20
        return minEpoch + .random(in: 0..<64)
    }

    /// Reads the state.
    ///
    /// - Parameters:
    ///   - point: The requested state; nil for the state after the last transaction. See
    ///     `TimeSearch` for the meaning of a time.
    ///   - source: Where to read the state from.
    ///   - now: The time, in seconds since 1970.
    ///   - mayBeInUse: True for a preview, whose state may be outdated a moment later.
    /// - Throws: `.refused` if the source is in use, or does not have this state. The message tells
    ///   which states the source has. `.disk`, and errors for damaged files.
    package init(
        to point: HistoryPoint?, from source: DataSource, now: Int64 = Int64(time(nil)),
        mayBeInUse: Bool = false
    ) throws(StorageError) {
        self.source = source
        if !mayBeInUse, try source.isInUse() {
            throw .refused(
                """
                \(source.path) is in use by a running process: stop it, or take a snapshot with \
                POST /v1/snapshots
                """)
        }
        switch source.kind {
        case .snapshot(let store, let name):
            let loaded = try store.load(name)
            guard loaded.summary.upperBound == name.zxid else {
                throw .refused(
                    """
                    \(source.path) may have effects of transactions after its zxid: it can only be \
                    restored together with the log
                    """)
            }
            if let problem = IntegrityCheck.digestProblem(of: loaded, at: source.path) {
                throw .refused("\(source.path): \(problem.what)")
            }
            if case .zxid(let wanted)? = point, wanted != name.zxid {
                throw .refused("\(source.path) only has the state at \(name.zxid)")
            }
            if case .milliseconds? = point {
                throw .refused(
                    "\(source.path) has no times, only the state at \(name.zxid)")
            }
            tree = loaded.tree
            isKnownCommitted = true
            loss = nil
            epoch = Self.epoch(above: name.zxid.epoch, at: now)
        case .directory(let directory):
            if try directory.markers.hasPendingReplacement() {
                throw .refused(
                    """
                    \(source.path): its state is being replaced; start the node once to complete \
                    this
                    """)
            }
            if try directory.snapshots.names().isEmpty,
                let problem = source.location?.problems.first
            {
                throw .refused(problem)
            }
            let history = try LogSurvey(of: directory, path: source.path)
            // ZooKeeper's folder does not show whether its logs are in another folder.
            if point == nil, !history.hasLog, try !directory.isWrittenByAviary() {
                throw .refused(
                    """
                    \(source.path) has no log, so the newest transactions may be missing: name \
                    ZooKeeper's dataLogDir with --data-log-dir. If the logs are lost, name a snapshot \
                    file, which lacks all later writes
                    """)
            }
            let target = try history.target(for: point, now: 1_000 * now)
            tree = try Self.tree(at: target, in: directory, history)
            isKnownCommitted = tree.lastApplied <= history.committed
            loss = try directory.knownLoss()
            let epochs = try directory.epochFiles()
            let known = max(epochs.highestAccepted ?? 0, epochs.highestCurrent ?? 0)
            epoch = Self.epoch(above: max(known, history.last.epoch), at: now)
        }
    }

    /// `observe` gets each transaction after the newest usable snapshot up to `start`.
    static func tree(
        at target: Zxid, in directory: DataDirectory, _ history: LogSurvey, from start: Zxid? = nil,
        observe: (TxnResult) throws(StorageError) -> Void = { _ in }
    ) throws(StorageError) -> DataTree {
        var firstFailure: StorageError?
        for name in try directory.snapshots.names() where name.zxid <= start ?? target {
            do throws(StorageError) {
                guard
                    var tree = try baseTree(
                        name, directory: directory, history: history, target: target)
                else { continue }
                try replay(directory, to: target, over: &tree, observe)
                return tree
            } catch {
                firstFailure = firstFailure ?? error
            }
        }
        throw firstFailure
            ?? .refused("\(history.path): no snapshot is at or below \(target): \(history.reach)")
    }

    /// The tree of a snapshot. Nil if the tree could have effects of transactions after `target`.
    /// Applying the log up to `target` would not remove these effects.
    private static func baseTree(
        _ name: SnapshotName, directory: DataDirectory, history: LogSurvey, target: Zxid
    ) throws(StorageError) -> DataTree? {
        let loaded = try directory.snapshots.load(name)
        // A snapshot of an old ZooKeeper version has no digest. Only the log shows which later
        // transactions may have effects in such a snapshot.
        guard loaded.summary.upperBound != nil || history.hasLog else {
            throw .refused(
                """
                \(history.path) has no log, so its snapshots may mix the states of several moments: \
                name the folder of the logs with --data-log-dir
                """)
        }
        let bound = loaded.summary.upperBound ?? max(history.last, name.zxid)
        guard bound <= target else { return nil }
        // A snapshot of ZooKeeper may have a part of the next transaction's effects. The tree is
        // right again only after the whole next transaction was applied. So the state at the
        // snapshot's own zxid cannot be restored from such a snapshot.
        if bound == target, let digest = loaded.summary.digest, digest.zxid > .zero,
            loaded.tree.recomputedDigest() != digest.digest, name.zxid == target
        {
            return nil
        }
        return loaded.tree
    }

    private static func replay(
        _ directory: DataDirectory, to target: Zxid, over tree: inout DataTree,
        _ observe: (TxnResult) throws(StorageError) -> Void
    ) throws(StorageError) {
        guard tree.lastApplied < target else { return }
        var log = try LogReader(directory, after: tree.lastApplied, through: target)
        while let record = try log.next() {
            let result = tree.apply(try record.transaction())
            guard result.digestMatches != false || record.zxid < target else {
                throw .layout(
                    "after transaction \(record.zxid), the tree does not have the right digest")
            }
            try observe(result)
        }
    }

    // MARK: Writing

    /// Writes the new data directory, and reads the snapshot back to check it. Durable on return.
    ///
    /// - Parameters:
    ///   - output: The `dataDir`. It must be missing or empty.
    ///   - values: New values for some of the system's znodes.
    /// - Throws: `.refused` if the directory is not empty, `.disk`.
    package func write(to output: String, setting values: [(ZnodePath, [UInt8])] = [])
        throws(StorageError)
    {
        try write(successorState(setting: values, now: 1_000 * Int64(time(nil))).tree, to: output)
    }

    func write(_ tree: DataTree, to output: String) throws(StorageError) {
        let disk = source.disk
        if try disk.exists(output), try !disk.names(in: output).isEmpty {
            throw .refused("\(output) is not empty: choose a new or empty directory")
        }
        let folder = output + "/" + FileNames.version
        try disk.makeDirectory(folder)
        // The epochs are written before the snapshot, so that a crash cannot leave a snapshot
        // without epochs.
        for name in [FileNames.acceptedEpoch, FileNames.currentEpoch] {
            try disk.write(Array(String(epoch).utf8), as: name, in: folder)
        }
        // The random id distinguishes this marker from the markers of all other restored
        // directories.
        let id = hexadecimal(.random(in: .min ... .max))
        try disk.write(values: ["epoch": "\(epoch)", "id": id], as: FileNames.restored, in: folder)
        if case .directory(let directory) = source.kind, let id = directory.findings.myID {
            try disk.write(Array("\(id)\n".utf8), as: FileNames.myID, in: output)
        }
        let store = SnapshotStore(on: disk, in: folder)
        let name = try store.write(tree)
        guard try store.load(name).tree.recomputedDigest() == tree.recomputedDigest() else {
            throw .damagedSnapshot(
                path: store.path(of: name), problem: "it differs from what was written")
        }
    }

    /// The tree for the new directory, and how it differs from `tree`. It has the id of a new
    /// ensemble, and no sessions.
    func successorState() -> (tree: DataTree, changes: [Change]) {
        var successor = tree
        // The new ensemble has the members of its configuration. Members with a higher version than
        // 0 would replace them.
        let members = tree.find(SystemPath.config).flatMap { tree.data(of: $0) } ?? []
        if !members.isEmpty, !members.suffix(2).elementsEqual("=0".utf8) {
            successor.setConfig(text: [], mtime: 0)
        }
        var txn = Txn.error(.ok)
        if let lineage = Lineage(in: tree), let stat = tree.stat(of: SystemPath.lineage) {
            var next = lineage.replaced(
                by: .random(in: .min ... .max), after: zxid, from: base)
            next.awaitsOldSessions = !isDrill
            txn = .setData(path: SystemPath.lineage, data: next.data, version: stat.version + 1)
        }
        let ends: [(SessionID, Txn)] = tree.sessions.map {
            ($0.id, .closeSession(paths: tree.ephemerals(of: $0.id)))
        }
        let time = tree.stat(of: SystemPath.lineage)?.mtime ?? 0
        let changes = ([(.none, txn)] + ends).flatMap { session, txn in
            let header = TxnHeader(
                session: session, cxid: 0, zxid: base, time: time, type: txn.type)
            return successor.apply(TxnRecord(header: header, txn: txn, digest: nil)).changes
        }
        return (successor, changes)
    }

    /// The same, with new values for some of the system's znodes. `now` is in milliseconds since 1970.
    func successorState(setting values: [(ZnodePath, [UInt8])], now: Int64)
        -> (tree: DataTree, changes: [Change])
    {
        var (tree, changes) = successorState()
        for (path, data) in values {
            let txn = Txn.setData(
                path: path, data: data, version: (tree.stat(of: path)?.version ?? 0) + 1)
            let header = TxnHeader(
                session: .none, cxid: 0, zxid: base, time: now, type: txn.type)
            changes += tree.apply(TxnRecord(header: header, txn: txn, digest: nil)).changes
        }
        return (tree, changes)
    }

    /// The text that `aviary data restore` prints.
    ///
    /// - Parameter output: The new directory.
    /// - Returns: The lines.
    package func reportLines(output: String) -> [String] {
        var lines = [
            """
            \(output): the state at \(zxid), \(tree.nodeCount) znodes, \(tree.sessionCount) \
            sessions, digest \(hexadecimal(tree.digest)), epochs \(epoch)
            """,
            "all sessions have ended there, with their locks and ephemerals",
        ]
        if tree.find(SystemPath.aviary) != nil {
            lines.append(
                """
                it replaces its ensemble: give a copy of it to every member, because each restore \
                starts a new ensemble. Replace the data of all ZooKeeper servers with it too, \
                before any member starts: with old or empty data, they would elect their own leader
                """)
        }
        return lines + doubts
    }

    /// Why the state may differ from the last one that clients have seen.
    package var doubts: [String] {
        var lines: [String] = []
        if !isKnownCommitted {
            lines.append(
                """
                note: it is unknown whether all of this was committed: the end of the log in \
                \(source.path) may have transactions that no quorum had
                """)
        }
        if let loss {
            lines.append(
                """
                note: \(source.path) has lost acknowledged transactions, up to \(loss.bound): \
                another member may have them
                """)
        }
        return lines
    }
}

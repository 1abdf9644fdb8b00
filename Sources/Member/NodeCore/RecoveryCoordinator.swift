import Basics
package import Jute
package import Logging
package import Storage
import Synchronization
import Text
package import Zab
package import ZnodeTree

/// Why a member is held, and which transactions it would lose if the quorum's state replaced its
/// own state.
package struct RecoveryReport: Equatable, Sendable {
    package var node: PeerID
    package var hold: HoldReason
    /// The last transaction that this member knows to be committed.
    package var end: Zxid
    /// The committed transactions that would be lost, the oldest first. If there are many, only the
    /// newest ones.
    package var lost: [Transaction]
    /// The writes of all these transactions, without those to the system's znodes.
    package var writesByPath: [WriteSummary.Row]

    /// SHA-256 of the values that identify the report, as 64 hex digits. They determine the list of lost
    /// transactions. The leader's last transaction is not among them, because it changes all the time.
    package var digest: String {
        let held =
            if case .wouldLose(let lost) = hold { "\(lost.common) \(lost.count)" } else {
                "\(hold)"
            }
        return Digest.sha256(Array("node \(node)\nheld \(held)\nthrough \(end)\n".utf8)).hexadecimal
    }

    package struct Transaction: Equatable, Sendable {
        package var zxid: Zxid
        /// Milliseconds since 1970.
        package var time: Int64
        /// The paths that the transaction changed. If there are many, only the first ones.
        package var paths: [ZnodePath]
    }
}

/// Lets an administrator decide about a member that is held, that is, excluded from the ensemble.
/// The administrator gets a report of the transactions that the member would lose, and can order
/// the member to discard them.
package final class RecoveryCoordinator: Sendable {
    private let directory: DataDirectory
    private var disk: any Disk { directory.disk }
    private var dataDirectory: String { directory.configuration.dataDirectory }
    /// See `NodeSettings.firstMembers`.
    private let firstMembers: SavedMembers?
    private let logger: Logger
    private let statusPublisher: StatusPublisher
    private let threads: any NodeThreads
    private let queue: any WorkQueue
    private let current = Mutex<RecoveryReport?>(nil)
    private let held = Mutex<(served: DataTree, tail: [Proposal])?>(nil)
    private let isRebuildOrdered = Mutex(false)
    private let restart = Mutex<@Sendable () -> Void>({})
    private let isStopped = Atomic(false)

    package init(
        _ directory: DataDirectory, firstMembers: SavedMembers? = nil,
        statusPublisher: StatusPublisher,
        threads: any NodeThreads, logger: Logger
    ) {
        self.directory = directory
        self.firstMembers = firstMembers
        self.statusPublisher = statusPublisher
        self.threads = threads
        queue = threads.makeQueue(.recovery)
        self.logger = logger
    }

    /// The recovery report; nil while the member is not held.
    package var report: RecoveryReport? { current.withLock { $0 } }

    /// Keeps the state of a held member, and the transactions of its log that are not applied.
    func retainHeldState(_ served: DataTree, tail: [Proposal]) {
        held.withLock { $0 = (served, tail) }
    }

    /// The state at the end of a held member's log, and the last transaction that the quorum has too.
    /// A client may have got an answer to a write whose commit this member has not recorded.
    package var heldState: (tree: DataTree, common: Zxid)? {
        guard let report, case (var tree, let tail)? = held.withLock({ $0 }) else { return nil }
        do throws(JuteError) {
            for proposal in tail where proposal.zxid > tree.lastApplied {
                _ = tree.apply(try TxnRecord(payload: proposal.payload))
            }
        } catch {
            warn("the log cannot be read after \(tree.lastApplied): \(error)")
        }
        return if case .wouldLose(let lost) = report.hold { (tree, lost.common) } else {
            (tree, .zero)
        }
    }

    /// Creates the recovery report of a held member, on a separate thread.
    ///
    /// - Parameters:
    ///   - hold: Why the member is held.
    ///   - node: Its id.
    ///   - end: The last transaction that the member knows to be committed.
    func createReport(_ hold: HoldReason, of node: PeerID, through end: Zxid) {
        // If the reason is not `wouldLose`, the whole log belongs to another ensemble, so all of
        // its transactions would be lost.
        let first = if case .wouldLose(let lost) = hold { lost.common } else { Zxid.zero }
        queue.run {
            let lost = self.writesAtStake(after: first, through: end)
            let report = RecoveryReport(
                node: node, hold: hold, end: end, lost: lost.transactions, writesByPath: lost.byPath
            )
            if self.current.withLock({ exchange(&$0, with: report) })?.digest == report.digest {
                return
            }
            self.warn("this node is held, see /v1/recovery/report; its digest: \(report.digest)")
        }
    }

    private func writesAtStake(after first: Zxid, through end: Zxid) -> WritesAtStake {
        var lost = WritesAtStake()
        do throws(StorageError) {
            _ = try directory.auditLogs { record throws(StorageError) in
                // A stop waits for this queue, and the logs may be long.
                if isStopped.load(ordering: .relaxed) { throw .refused("the node is stopping") }
                guard record.zxid > first, record.zxid <= end else { return }
                // An unreadable transaction would be lost too, so it is counted.
                lost.add(try? TxnRecord(payload: record.payload), zxid: record.zxid)
            }
        } catch {
            logger.error("the report cannot read the log: \(error)")
        }
        return lost
    }

    // MARK: Orders

    /// Stores the order to replace all data of this member with the quorum's state, and restarts it.
    ///
    /// - Parameters:
    ///   - report: What the administrator has read.
    ///   - reason: The administrator's reason, for the audit.
    /// - Returns: Why this is refused; nil if it is not.
    /// - Throws: `.disk`.
    package func rebuild(after report: RecoveryReport, because reason: String) throws(StorageError)
        -> String?
    {
        guard !statusPublisher.status(now: threads.now).otherMembers.isEmpty else {
            return "No other member has data that could replace this node's data."
        }
        if isRebuildOrdered.withLock({ exchange(&$0, with: true) }) {
            return "The recovery has already been ordered."
        }
        // If the node's data belong to this ensemble, the node must keep its promise to follow no
        // older epoch. Promises to another ensemble mean nothing in this one.
        let keepsPromises = if case .wouldLose = report.hold { true } else { false }
        do throws(StorageError) {
            try appendToAuditLog("take the quorum's state: report \(report.digest), \(reason)")
            try directory.markers.requestRebuild(
                keepingPromises: keepsPromises, firstMembers: firstMembers)
        } catch {
            isRebuildOrdered.withLock { $0 = false }
            throw error
        }
        // After a moment, so that the administrator gets an answer first.
        queue.run(after: .milliseconds(200)) { self.restartNow() }
        return nil
    }

    func pollForFlag() {
        queue.run(after: .seconds(1)) { [weak self] in
            guard let self, !isStopped.load(ordering: .relaxed) else { return }
            do throws(StorageError) {
                try checkForFlag()
            } catch {
                warn("flags/force_recovery cannot be read or removed: \(error)")
            }
            pollForFlag()
        }
    }

    func stop() {
        isStopped.store(true, ordering: .relaxed)
        queue.drain()
    }

    /// With the file `flags/force_recovery` in the data directory, an administrator permits the node to
    /// discard its data. Its first line must be the report's digest. The node removes the file, even
    /// if the digest is wrong.
    private func checkForFlag() throws(StorageError) {
        guard let content = try readFlagFile() else { return }
        let report = report
        // Shortly after a start, the node does not know yet whether it is held. Keep the file until
        // this is known.
        if report == nil, !statusPublisher.status(now: threads.now).isSynchronized { return }
        try removeFlagFile()
        guard let report else {
            return warn("flags/force_recovery is refused: the node is not held")
        }
        let digest: String
        do { digest = try TextDecoder.value(in: content) } catch {
            return warn("flags/force_recovery is refused: it \(error)")
        }
        guard report.digest == digest else {
            return warn("flags/force_recovery is refused: the report's digest is \(report.digest)")
        }
        do throws(StorageError) {
            guard let refusal = try rebuild(after: report, because: "the file flags/force_recovery")
            else { return }
            warn("flags/force_recovery has no effect: \(refusal)")
        } catch {
            warn("flags/force_recovery has no effect: \(error)")
        }
    }

    /// Restarts the member: calls the action that was set with `onRestart`.
    package func restartNow() {
        restart.withLock { $0 }()
    }

    /// Sets the action that stops and starts the member.
    package func onRestart(_ perform: @escaping @Sendable () -> Void) {
        restart.withLock { $0 = perform }
    }

    // MARK: Files and log

    package func warn(_ line: String) {
        logger.warning("\(line)")
    }

    package func detachments() throws(StorageError) -> [Detachment] { try directory.detachments() }

    private var flagPath: String { dataDirectory + "/flags/force_recovery" }

    /// Nil if the file does not exist.
    private func readFlagFile() throws(StorageError) -> [UInt8]? {
        try disk.exists(flagPath) ? disk.content(of: flagPath) : nil
    }

    /// Removes the file `flags/force_recovery`, so that it is used only once.
    private func removeFlagFile() throws(StorageError) {
        try disk.removeIfPresent(flagPath)
        try disk.syncDirectory(dataDirectory + "/flags")
    }

    /// Adds a line to `recovery.audit`. The line is durable when this function returns.
    package func appendToAuditLog(_ line: String) throws(StorageError) {
        let path = dataDirectory + "/recovery.audit"
        let isNew = try !disk.exists(path)
        let file = try disk.open(path, isNew ? .create : .update)
        let text =
            "\(threads.wallClock.milliseconds) \(String(line.map { $0.isNewline ? " " : $0 }))"
        try file.write(Array((text + "\n").utf8), at: try file.size())
        try file.sync()
        if isNew { try disk.syncDirectory(dataDirectory) }
    }
}

import Dispatch
package import Jute
package import Logging
package import Storage
import Synchronization
import Text
package import Zab

/// Why a member is held, and which transactions it would lose if the quorum's state replaced its
/// own state.
package struct RecoveryReport: Equatable, Sendable {
    package var hold: Hold
    /// The last transaction that this member knows to be committed.
    package var end: Zxid
    /// The committed transactions that would be lost, the oldest first. If there are many, only the
    /// newest ones.
    package var lost: [Transaction]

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
package final class RecoveryDesk: Sendable {
    private let directory: DataDirectory
    private let disk: any Disk
    private let dataDirectory: String
    /// See `NodeSettings.firstMembers`.
    private let firstMembers: SavedMembers?
    private let logger: Logger
    private let queue = DispatchQueue(label: "aviary.recovery", qos: .utility)
    private let current = Mutex<RecoveryReport?>(nil)
    private let isRebuildOrdered = Mutex(false)
    private let restart = Mutex<@Sendable () -> Void>({})
    private let announced = Mutex<String?>(nil)

    package init(
        _ directory: DataDirectory, dataDirectory: String, firstMembers: SavedMembers? = nil,
        on disk: any Disk, logger: Logger
    ) {
        self.logger = logger
        self.directory = directory
        self.dataDirectory = dataDirectory
        self.firstMembers = firstMembers
        self.disk = disk
    }

    /// The recovery report; nil while the member is not held.
    package var report: RecoveryReport? { current.withLock { $0 } }

    /// Creates the recovery report of a held member, on a separate thread.
    ///
    /// - Parameters:
    ///   - hold: Why the member is held.
    ///   - end: The last transaction that the member knows to be committed.
    func report(_ hold: Hold, through end: Zxid) {
        // If the reason is not `wouldLose`, the whole log belongs to another ensemble, so all of
        // its transactions would be lost.
        let first = if case .wouldLose(let lost) = hold { lost.common } else { Zxid.zero }
        queue.async {
            let lost = self.transactions(after: first, through: end)
            self.current.withLock { $0 = RecoveryReport(hold: hold, end: end, lost: lost) }
        }
    }

    private static let mostTransactions = 1_000
    private static let mostPaths = 10

    private func transactions(after first: Zxid, through end: Zxid) -> [RecoveryReport.Transaction]
    {
        var found: [RecoveryReport.Transaction] = []
        do throws(StorageError) {
            _ = try directory.auditLogs { record throws(StorageError) in
                guard record.zxid > first, record.zxid <= end else { return }
                // An unreadable transaction would be lost too, so it is counted.
                let decoded = try? TxnRecord(payload: record.payload)
                let paths = Array(decoded?.txn.paths.prefix(Self.mostPaths) ?? [])
                found.append(
                    .init(zxid: record.zxid, time: decoded?.header.time ?? 0, paths: paths))
                if found.count > 2 * Self.mostTransactions {
                    found.removeFirst(Self.mostTransactions)
                }
            }
        } catch {
            logger.error("the report cannot read the log: \(error)")
        }
        return found.suffix(Self.mostTransactions)
    }

    // MARK: Orders

    /// Stores the order to replace all data of this member with the quorum's state. Does nothing if
    /// this was already ordered. The member carries out the order at its next start.
    ///
    /// - Parameters:
    ///   - keepsPromises: Whether to keep the promised epochs. False for the data of another
    ///     ensemble, because promises to that ensemble mean nothing in this one.
    ///   - reason: The administrator's reason, for the audit.
    /// - Returns: False if the replacement was already ordered.
    /// - Throws: `.disk`.
    package func orderRebuild(
        keepingPromises keepsPromises: Bool, because reason: String
    ) throws(StorageError) -> Bool {
        if isRebuildOrdered.withLock({ exchange(&$0, with: true) }) { return false }
        do throws(StorageError) {
            try audit("take the quorum's state: \(reason)")
            try directory.markers.orderRebuild(
                keepingPromises: keepsPromises, firstMembers: firstMembers)
        } catch {
            isRebuildOrdered.withLock { $0 = false }
            throw error
        }
        return true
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

    /// Writes a warning about a problem that may exist for a long time. If this function is called
    /// again with the same line, the line is not repeated.
    package func announce(_ line: String) {
        let last = announced.withLock { exchange(&$0, with: line) }
        if last != line { warn(line) }
    }

    package func detachments() throws(StorageError) -> [Detachment] { try directory.detachments() }

    /// - Returns: False if there is no such detachment.
    package func removeDetachment(_ number: Int) throws(StorageError) -> Bool {
        guard try directory.purger.removeDetachment(number) else { return false }
        try audit("deleted the detached files \(number)")
        return true
    }

    private var flagPath: String { dataDirectory + "/flags/force_recovery" }

    /// The first line of `flags/force_recovery`; nil if the file does not exist.
    package func fileFlag() throws(StorageError) -> String? {
        guard try disk.exists(flagPath), let bytes = try disk.content(of: flagPath) else {
            return nil
        }
        return SavedText.value(in: bytes)
    }

    /// Removes the file `flags/force_recovery`, so that it is used only once.
    package func removeFileFlag() throws(StorageError) {
        try disk.removeIfPresent(flagPath)
        try disk.syncDirectory(dataDirectory + "/flags")
    }

    /// Adds a line to `recovery.audit`. The line is durable when this function returns.
    package func audit(_ line: String) throws(StorageError) {
        let path = dataDirectory + "/recovery.audit"
        let isNew = try !disk.exists(path)
        let file = try disk.open(path, isNew ? .create : .update)
        let text = "\(Node.wallClock) \(String(line.map { $0.isNewline ? " " : $0 }))"
        try file.write(Array((text + "\n").utf8), at: try file.size())
        try file.sync()
        if isNew { try disk.syncDirectory(dataDirectory) }
    }
}

extension Txn {
    /// The paths that the transaction changes, if it contains them.
    fileprivate var paths: [ZnodePath] {
        switch self {
        case .create(let create): [create.path]
        case .delete(let path, _), .setData(let path, _, _), .reconfig(let path, _, _),
            .setACL(let path, _, _):
            [path]
        case .closeSession(let paths): paths ?? []
        case .multi(let txns): txns.contains { $0.type == .error } ? [] : txns.flatMap(\.paths)
        case .check, .createSession, .error: []
        }
    }
}

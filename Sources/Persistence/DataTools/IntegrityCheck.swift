import Jute
package import Storage
import ZnodeTree

/// The problems of a data directory or a snapshot file. The initializer reads all files, and
/// applies the logs to the oldest usable snapshot.
package struct IntegrityCheck: Codable, Equatable, Sendable {
    package struct Problem: Codable, Equatable, Sendable {
        package var file: String
        package var offset: Int?
        package var zxid: String?
        package var what: String
    }

    package private(set) var path: String
    package private(set) var inUse: Bool
    package private(set) var problems: [Problem] = []
    /// Things that are unusual, but not a problem.
    package private(set) var notes: [String] = []
    package private(set) var snapshots = 0
    package private(set) var records = 0
    /// The last transaction that was found.
    package private(set) var through: String?

    /// - Throws: `.disk`.
    package init(of source: DataSource) throws(StorageError) {
        path = source.path
        inUse = try source.isInUse()
        switch source.kind {
        case .snapshot(let store, let name):
            if let loaded = try load(name, path: path, store: store) {
                through = "\(loaded.tree.lastApplied)"
                if let problem = Self.digestProblem(of: loaded, at: path) {
                    problems.append(problem)
                }
            }
        case .directory(let directory):
            for problem in source.location?.problems ?? [] { report(problem) }
            notes += source.location?.warnings ?? []
            try check(directory)
        }
    }

    // MARK: Small files

    private mutating func check(_ directory: DataDirectory) throws(StorageError) {
        var last = Zxid.zero
        let audit = try checkStates(of: directory, &last)
        for damage in audit.damage { problems.append(Problem(damage)) }
        for gap in audit.bridgedGaps {
            notes.append("\(gap.path): \(gap), but a snapshot has the missing transactions")
        }
        for tail in audit.tornTails {
            notes.append(
                """
                \(tail.path): \(tail.sizeBytes) bytes from offset \(tail.offset) on were never \
                synced, and the next start removes them
                """)
        }
        let newest = try directory.snapshots.names().first?.zxid ?? .zero
        if let finding = try directory.unappliedLog(before: newest) { report(finding) }
        try checkEpochs(of: directory, last: last)
        if directory.findings.isOurs, directory.findings.identity == nil {
            report("the identity is damaged, or its two copies differ")
        }
        switch try directory.markers.storedLoss() {
        case nil: break
        case .unknown: report("an earlier start has found a loss of unknown size")
        case .through(let zxid):
            report("an earlier start has found a loss up to this transaction", zxid)
        }
        if try directory.markers.hasPendingReplacement() {
            notes.append("its state is being replaced; the next start completes this")
        }
        if snapshots == 0, audit.files.isEmpty, problems.isEmpty { notes.append("it is empty") }
    }

    /// Reports a problem of the whole directory.
    private mutating func report(_ what: String, _ zxid: Zxid? = nil) {
        problems.append(Problem(file: path, zxid: zxid?.description, what: what))
    }

    private mutating func checkEpochs(
        of directory: DataDirectory, last: Zxid
    ) throws(StorageError) {
        let files = try directory.epochFiles()
        for file in files.damaged { problems.append(Problem(file: file, what: "it is damaged")) }
        guard let accepted = files.highestAccepted, let current = files.highestCurrent else {
            if directory.findings.identity != nil { report("the epochs and both copies are lost") }
            return
        }
        if current > accepted {
            report("the current epoch \(current) is above the accepted one, \(accepted)")
        }
        if let contradiction = files.contradiction(last) { return report(contradiction) }
        for copy in files.copies where copy.accepted != accepted || copy.current != current {
            notes.append(
                """
                a copy of the epochs has \(copy.accepted) and \(copy.current), not \(accepted) \
                and \(current); the next start repairs it
                """)
        }
    }

    // MARK: States

    /// Loads every snapshot, and applies the logs to one snapshot.
    private mutating func checkStates(
        of directory: DataDirectory, _ last: inout Zxid
    ) throws(StorageError) -> LogAudit {
        let names = try directory.snapshots.names()
        var replay: LogReplay?
        var doubtful: [LogReplay.DigestMismatch] = []
        for name in names.reversed() {
            let path = directory.snapshots.path(of: name)
            guard let loaded = try load(name, path: path, store: directory.snapshots) else {
                continue
            }
            last = max(last, name.zxid)
            if let problem = Self.digestProblem(of: loaded, at: path) {
                doubtful.append(LogReplay.DigestMismatch(tree: loaded.tree, problem: problem))
            }
            // The logs are applied to the oldest snapshot that has a digest. Without a digest, the
            // tree could not be compared with later digests. If no snapshot has a digest, the logs
            // are applied to the newest one.
            if replay == nil, loaded.summary.upperBound != nil || name == names.first {
                replay = LogReplay(loaded)
            } else {
                replay?.expect(loaded.summary, of: path)
            }
        }
        var state = replay ?? LogReplay(nil)
        state.doubtful = doubtful
        let audit = try directory.auditLogs { record throws(StorageError) in
            records += 1
            last = max(last, record.zxid)
            let file = directory.path(ofLog: record.position.file)
            do throws(JuteError) {
                let transaction = try TxnRecord(payload: record.payload)
                problems += state.apply(transaction, at: record.position, in: file)
            } catch {
                problems.append(
                    Problem(
                        file: file, offset: record.position.offset, zxid: "\(record.zxid)",
                        what: "it is not a transaction: \(error)"))
                state.hasStopped = true
            }
        }
        problems += state.finish()
        through = last == .zero ? nil : "\(last)"
        return audit
    }

    /// Returns a problem if a snapshot's znodes do not match the digest in its file; otherwise nil.
    /// Also returns nil if the snapshot may contain effects of later transactions.
    static func digestProblem(of loaded: LoadedSnapshot, at path: String) -> Problem? {
        let name = loaded.summary.name
        guard let digest = loaded.summary.digest, digest.zxid == name.zxid,
            // If there was no transaction yet, ZooKeeper writes the digest 0, which does not match
            // the znodes.
            digest != SnapshotDigest(zxid: .zero, digest: 0)
        else { return nil }
        let computed = loaded.tree.recomputedDigest()
        if computed == digest.digest { return nil }
        return Problem(
            file: path, zxid: "\(name.zxid)",
            what: """
                its znodes have the digest \(hexadecimal(computed)), but the file has \
                \(hexadecimal(digest.digest))
                """)
    }

    private mutating func load(
        _ name: SnapshotName, path: String, store: SnapshotStore
    ) throws(StorageError) -> LoadedSnapshot? {
        do throws(StorageError) {
            let loaded = try store.load(name)
            snapshots += 1
            return loaded
        } catch .damagedSnapshot(_, let problem) {
            // The content is damaged, so the zxid is known only if the file's name contains it.
            let isNamed = FileNames.isSnapshot(name.fileName)
            problems.append(
                Problem(file: path, zxid: isNamed ? "\(name.zxid)" : nil, what: problem))
        }
        return nil
    }
}

extension IntegrityCheck {
    /// The text that `aviary data check` prints: a line for each problem and note, and a summary.
    package var lines: [String] {
        var lines = problems.map { problem in
            var line = problem.file
            if let offset = problem.offset { line += ": offset \(offset)" }
            if let zxid = problem.zxid { line += ": transaction \(zxid)" }
            return line + ": " + problem.what
        }
        if inUse { lines.append("note: \(path) is in use: new records may look incomplete") }
        lines += notes.map { "note: \($0)" }
        let what =
            problems.isEmpty
            ? "no problem" : problems.count == 1 ? "1 problem" : "\(problems.count) problems"
        let state = through.map { ", state through \($0)" } ?? ""
        lines.append("\(what): \(snapshots) snapshots and \(records) log records read\(state)")
        return lines
    }
}

extension IntegrityCheck.Problem {
    init(_ damage: LogDamage) {
        self.init(
            file: damage.path, offset: damage.offset,
            zxid: damage.expected?.zxid.description ?? damage.gapEnd?.description,
            what: "the log \(damage.whatIsWrong)")
    }
}

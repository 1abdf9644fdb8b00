import History
import Jute
import Storage
import Text

/// The range of transactions and times in the logs and snapshots of a directory.
struct LogSurvey {
    /// The path of the directory, for messages.
    let path: String
    /// The last transaction in the log and the snapshots.
    let last: Zxid
    /// The last transaction that is known to be committed.
    private(set) var committed: Zxid
    /// The zxids of the snapshots, the newest first.
    private let snapshots: [Zxid]
    private var oldest: Zxid? { snapshots.last }
    var hasLog: Bool { !all.isEmpty }
    /// Damage after the last record that can be read.
    private var damageAtEnd: LogDamage?
    /// Damage directly before a record. The key is the zxid of this record.
    private var damageBefore: [Zxid: LogDamage] = [:]
    /// The times of all records, in the order of the records. The clocks of leaders differ, so a
    /// later record may have an earlier time.
    private let all: [(zxid: Zxid, time: Int64)]

    /// Reads the times of all transactions.
    ///
    /// - Parameters:
    ///   - directory: The directory.
    ///   - path: The path of the directory, as the user wrote it.
    /// - Throws: `.disk`, `.layout` for a record that is not a transaction.
    init(of directory: DataDirectory, path: String) throws(StorageError) {
        self.path = path
        snapshots = try directory.snapshots.list().map(\.zxid)
        let newest = snapshots.first ?? .zero
        committed = newest
        for log in try directory.disk.logs(in: directory.logPath) {
            let sidecar = try directory.disk.sidecar(of: log, in: directory.logPath)
            committed = max(committed, sidecar?.watermark?.committed ?? .zero)
        }
        var found: [(zxid: Zxid, time: Int64)] = []
        var positions: [LogPosition] = []
        let audit = try directory.auditLogs { record throws(StorageError) in
            positions.append(record.position)
            var reader = JuteReader(record.payload)
            do throws(JuteError) {
                found.append((record.zxid, try TxnHeader(from: &reader).time))
            } catch {
                throw .layout("transaction \(record.zxid) has no header: \(error)")
            }
        }
        all = found
        last = max(newest, found.last?.zxid ?? .zero)
        for damage in audit.damage {
            let behind = positions.firstIndex { position in
                let path = directory.path(ofLog: position.file)
                return (path.count, path, position.offset)
                    >= (damage.path.count, damage.path, damage.offset)
            }
            if let behind {
                damageBefore[found[behind].zxid] = damage
            } else {
                damageAtEnd = damage
            }
        }
    }

    /// The last transaction of the requested state.
    ///
    /// - Parameters:
    ///   - point: The state; nil for the newest one.
    ///   - now: Milliseconds since 1970.
    /// - Returns: The zxid of the last transaction up to that point.
    /// - Throws: `.refused` if the files do not cover this state.
    func target(for point: HistoryPoint?, now: Int64) throws(StorageError) -> Zxid {
        switch point {
        case nil:
            if let damageAtEnd { throw errorCaused(by: damageAtEnd) }
            return last
        case .zxid(let wanted)?: return try target(for: wanted)
        case .milliseconds(let wanted)?: return try target(atTime: wanted, now: now)
        }
    }

    private func target(for wanted: Zxid) throws(StorageError) -> Zxid {
        guard wanted <= last else {
            if let damageAtEnd { throw errorCaused(by: damageAtEnd) }
            throw .refused("\(path) does not reach \(wanted): \(reach)")
        }
        guard let oldest, wanted >= oldest else {
            throw .refused("\(path) no longer has \(wanted): \(reach)")
        }
        // If there is no transaction with this zxid, the last earlier transaction is used.
        let logged = all.last { $0.zxid <= wanted }?.zxid ?? .zero
        let target = max(logged, snapshots.first { $0 <= wanted } ?? oldest)
        if target != wanted, let next = all.first(where: { $0.zxid > wanted }),
            let damage = damageBefore[next.zxid]
        {
            throw errorCaused(by: damage)
        }
        return target
    }

    private func target(atTime wanted: Int64, now: Int64) throws(StorageError) -> Zxid {
        guard let first = all.first else {
            throw .refused("\(path) has no log, so times are unknown: \(reach)")
        }
        var search = TimeSearch(for: wanted, now: now, from: .zero)
        for (zxid, time) in all where zxid > search.states.upperBound { search.add(zxid, at: time) }
        let target = search.states.upperBound
        guard target >= first.zxid else {
            throw .refused(
                """
                \(path): the log begins at \(TimeText.universal(first.time, withMilliseconds: false)) (\(first.time) ms): \
                \(reach)
                """)
        }
        guard search.states.lowerBound == target else {
            throw .refused(
                "\(path): a clock was wrong, so this time can mean any state from \(search.states.lowerBound) to \(target). Name a zxid instead"
            )
        }
        for (zxid, _) in all {
            if let damage = damageBefore[zxid] { throw errorCaused(by: damage) }
            if zxid > target { return target }
        }
        if let damageAtEnd { throw errorCaused(by: damageAtEnd) }
        // A ZooKeeper follower may have a snapshot that is newer than the end of its log.
        guard last == target else {
            throw .refused(
                "\(path): the log ends at \(target), so the times of later states are unknown: \(reach)"
            )
        }
        return last
    }

    /// The error to throw if the requested state may depend on damaged records.
    private func errorCaused(by damage: LogDamage) -> StorageError {
        .refused("\(damage): the transactions after this point are unknown")
    }

    /// The states that can be restored, for messages.
    var reach: String {
        guard let oldest else { return "nothing can be restored, because it has no snapshot" }
        var text = "it can be restored from \(oldest) to \(last)"
        if let first = all.first, let last = all.last {
            text +=
                ", by time from \(TimeText.universal(first.time, withMilliseconds: false)) to \(TimeText.universal(last.time, withMilliseconds: false))"
        }
        return text
    }
}

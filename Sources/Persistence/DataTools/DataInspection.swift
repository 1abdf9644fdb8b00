import Basics
import Jute
package import Storage
import Text

/// What a data directory or a snapshot file contains. The initializer reads every record of the
/// logs and every byte of the snapshots. `IntegrityCheck` tells whether the content is right.
package struct DataInspection: Codable, Equatable, Sendable {
    package struct Identity: Codable, Equatable, Sendable {
        package var history: String
        package var node: Int64
        package var disk: String
    }

    package struct Epochs: Codable, Equatable, Sendable {
        package var accepted: Int64?
        package var current: Int64?
    }

    package struct Snapshot: Codable, Equatable, Sendable {
        package var file: String
        package var zxid: String
        package var bytes: Int
        /// When the file was written, in milliseconds since 1970.
        package var time: Int64
        /// The digest of the tree after the transaction `through`.
        package var digest: String?
        /// The last transaction whose effects may be in the snapshot. It is later than `zxid` if
        /// transactions were applied while the snapshot was written.
        package var through: String?
        package var problem: String?
    }

    package struct Log: Codable, Equatable, Sendable {
        package var file: String
        /// The size of the file, including preallocated space.
        package var bytes: Int
        package var records: Int
        package var first: String?
        package var last: String?
        /// How far the log was synced; nil for a log that ZooKeeper has written.
        package var synced: Synced?
    }

    package struct Synced: Codable, Equatable, Sendable {
        package var through: String?
        package var bytes: Int?
        /// The highest transaction that was known to be committed.
        package var committed: String?
    }

    package var path: String
    /// Whether an Aviary process has the directory open. If so, this information may already be out
    /// of date.
    package var inUse: Bool
    /// The server's number in the file `myid`.
    package var server: Int64?
    package var identity: Identity?
    package var epochs: Epochs?
    /// All snapshots, the newest first.
    package var snapshots: [Snapshot] = []
    /// All log files, the oldest first.
    package var logs: [Log] = []
    /// The zxid up to which acknowledged transactions may be lost on this member. `unknown` if the
    /// last lost transaction is not known.
    package var loss: String?
    /// Files that exist only in special states, such as after a loss.
    package var markers: [String] = []
    package var detached: [Detachment] = []

    /// - Throws: `.disk`.
    package init(of source: DataSource) throws(StorageError) {
        path = source.path
        inUse = try source.isInUse()
        switch source.kind {
        case .snapshot(let store, let name):
            snapshots = [try Self.snapshot(name, path: path, store: store)]
        case .directory(let directory): try inspect(into: directory)
        }
    }

    private mutating func inspect(into directory: DataDirectory) throws(StorageError) {
        server = directory.findings.myID
        identity = directory.findings.identity.map { identity in
            Identity(
                history: hexadecimal(identity.history), node: identity.node,
                disk: hexadecimal(identity.disk))
        }
        let files = try directory.epochFiles()
        epochs = Epochs(accepted: files.accepted, current: files.current)
        let store = directory.snapshots
        snapshots = try store.names().map { name throws(StorageError) in
            try Self.snapshot(name, path: store.path(of: name), store: store)
        }
        try inspectLogs(of: directory)
        loss = try directory.markers.storedLoss()?.bound
        markers = try directory.markers.specialStateFiles()
        detached = try directory.detachments()
    }

    private mutating func inspectLogs(of directory: DataDirectory) throws(StorageError) {
        let disk = directory.disk
        logs = try directory.auditLogs().files.map { log throws(StorageError) in
            let path = directory.path(ofLog: log.name)
            let sidecar = try disk.sidecar(of: log.name, in: directory.logPath)
            return Log(
                file: path, bytes: try disk.size(of: path), records: log.records,
                first: log.first?.description, last: log.last?.description,
                synced: sidecar.map { sidecar in
                    Synced(
                        through: sidecar.watermark?.zxid.description,
                        bytes: sidecar.watermark?.offset,
                        committed: sidecar.watermark?.committed.description)
                })
        }
    }

    private static func snapshot(
        _ name: SnapshotName, path: String, store: SnapshotStore
    ) throws(StorageError) -> Snapshot {
        var snapshot = Snapshot(
            file: path, zxid: name.zxid.description, bytes: try store.disk.size(of: path),
            time: try store.disk.modificationTime(of: path).milliseconds)
        do throws(StorageError) {
            let summary = try store.verify(name)
            snapshot.digest = summary.digest.map { hexadecimal($0.digest) }
            snapshot.through = summary.upperBound?.description
        } catch .damagedSnapshot(_, let problem) {
            snapshot.problem = problem
        }
        return snapshot
    }
}

extension DataInspection {
    /// The text that `aviary data inspect` prints.
    package var lines: [String] {
        var lines = ["\(path)\(inUse ? ", in use by a running process" : "")"]
        if let identity {
            lines.append(
                "identity: history \(identity.history), node \(identity.node), disk \(identity.disk)"
            )
        }
        if let server { lines.append("myid: \(server)") }
        if let epochs {
            let accepted = epochs.accepted.map(String.init) ?? "none"
            let current = epochs.current.map(String.init) ?? "none"
            lines.append("epochs: accepted \(accepted), current \(current)")
        }
        for snapshot in snapshots { lines.append(snapshot.line) }
        for log in logs { lines.append(log.line) }
        if let loss {
            lines.append(
                loss == "unknown"
                    ? "loss: acknowledged transactions may be missing; it is unknown how many"
                    : "loss: acknowledged transactions up to \(loss) may be missing")
        }
        for marker in markers { lines.append("marker: \(marker)") }
        for folder in detached {
            let cause = folder.cause.map { " (\($0.rawValue))" } ?? ""
            lines.append(
                "set aside \(folder.number)\(cause): \(TimeText.universal(folder.time, withMilliseconds: false)), "
                    + "\(folder.bytes) bytes: " + folder.files.joined(separator: " "))
        }
        return lines
    }
}

extension DataInspection.Snapshot {
    fileprivate var line: String {
        var line =
            "snapshot \(zxid): \(bytes) bytes, \(TimeText.universal(time, withMilliseconds: false))"
        if let problem { return line + ", cannot be used: \(problem)" }
        if let digest { line += ", digest \(digest)" }
        if let through, through != zxid { line += ", has parts of transactions up to \(through)" }
        return line
    }
}

extension DataInspection.Log {
    fileprivate var line: String {
        let name = file.split(separator: "/").last.map(String.init) ?? file
        guard let first, let last else { return "\(name): no records, \(bytes) bytes" }
        var line = "\(name): \(first) to \(last), \(records) records, \(bytes) bytes"
        if let synced {
            line += ", synced through \(synced.through ?? "unknown")"
            if let committed = synced.committed { line += ", committed \(committed)" }
        } else {
            line += ", written by ZooKeeper"
        }
        return line
    }
}

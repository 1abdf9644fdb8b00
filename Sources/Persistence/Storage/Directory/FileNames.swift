package import Jute

/// The names of files in `version-2`.
///
/// - Source: docs/internals/zookeeper/files.md, "Names" and "Files of Aviary".
package enum FileNames {
    /// The folder in `dataDir` and in `dataLogDir` that contains the files that are listed here,
    /// except `initialize`, `myid` and `aviary.members`.
    package static let version = "version-2"
    package static let setAside = "aviary-detached"
    package static let lock = "aviary.lock"
    package static let identity = "aviary.identity"
    package static let loss = "aviary.loss"
    package static let empty = "aviary.empty"
    package static let install = "aviary.install"
    package static let acceptedEpoch = "acceptedEpoch"
    package static let currentEpoch = "currentEpoch"
    package static let epochCopies = ["aviary.epochs.1", "aviary.epochs.2"]
    package static let rebuild = "aviary.rebuild"
    package static let reserve = "aviary.reserve"
    package static let epochEnds = "aviary.ends"
    package static let cluster = "aviary.cluster"
    package static let voters = "aviary.voters"
    package static let zooKeeper: String = "aviary.zookeeper"
    /// Contains the name of the newest log file. So a start notices if this log file is missing.
    package static let begun = "aviary.begun"
    /// Marks restored data. The first start with these data removes the file, or moves it to the
    /// folder of the logs if that folder is separate.
    package static let restored = "aviary.restored"
    /// Contains the path of `dataLogDir`. Exists in the folder of the snapshots if the logs have a
    /// separate folder.
    package static let logFolder = "aviary.logdir"
    /// Exists in a separate folder of the logs. Shows whether this folder is an outdated copy.
    package static let counter = "aviary.counter"
    package static let initialize = "initialize"
    package static let members = "aviary.members"
    package static let myID = "myid"
    static let temporarySuffix = ".tmp"
    /// Beside each folder in `aviary-detached` is a file with the same name and this suffix. It
    /// tells why the files in the folder were set aside.
    static let aboutSuffix = ".about"

    package static func log(_ zxid: Zxid) -> String { "log." + zxid.fileSuffix }

    package static func sidecar(_ zxid: Zxid) -> String { "aviary.log." + zxid.fileSuffix }

    package static func snapshot(_ zxid: Zxid) -> String { "snapshot." + zxid.fileSuffix }

    package static func log(named name: String) -> Zxid? { zxid(in: name, after: "log.") }

    package static func sidecar(named name: String) -> Zxid? {
        zxid(in: name, after: "aviary.log.")
    }

    static func isLogOrSidecar(_ name: String) -> Bool {
        log(named: name) != nil || sidecar(named: name) != nil
    }

    package static func isSnapshot(_ name: String) -> Bool { SnapshotName(fileName: name) != nil }

    /// Whether a file belongs in the folder of the logs only.
    static func belongsToLogs(_ name: String) -> Bool { isLogOrSidecar(name) || name == begun }

    /// Whether a file is a part of the member's data: a snapshot, a log or a sidecar.
    package static func isState(_ name: String) -> Bool { isSnapshot(name) || isLogOrSidecar(name) }

    private static func zxid(in name: String, after prefix: String) -> Zxid? {
        guard name.hasPrefix(prefix) else { return nil }
        return zxid(suffix: name.dropFirst(prefix.count))
    }

    static func zxid(suffix: Substring) -> Zxid? {
        // Accepts only the form that ZooKeeper writes, not "+1" or "01".
        guard let value = UInt64(suffix, radix: 16),
            String(value, radix: 16) == suffix.lowercased()
        else { return nil }
        return Zxid(rawValue: Int64(bitPattern: value))
    }
}

/// The name of a snapshot file, and the information in this name.
package struct SnapshotName: Hashable, Sendable {
    package enum Compression: String, Sendable {
        case none = ""
        case gzip = "gz"
        case snappy
    }

    /// The snapshot contains every transaction up to this zxid.
    package var zxid: Zxid
    package var compression: Compression
    /// The name in `version-2`.
    package var fileName: String

    package init(_ zxid: Zxid) {
        self.zxid = zxid
        compression = .none
        fileName = FileNames.snapshot(zxid)
    }

    /// - Returns: Nil for other files, including snapshots that are still being written.
    package init?(fileName: String) {
        guard fileName.hasPrefix("snapshot.") else { return nil }
        let parts = fileName.split(separator: ".", omittingEmptySubsequences: false)
        guard (2...3).contains(parts.count),
            let zxid = FileNames.zxid(suffix: parts[1])
        else { return nil }
        let suffix = parts.count == 3 ? String(parts[2]) : ""
        guard parts.count == 2 || !suffix.isEmpty,
            let compression = Compression(rawValue: suffix)
        else { return nil }
        self.zxid = zxid
        self.compression = compression
        self.fileName = fileName
    }
}

import Jute

/// Judges by the names of files whether `dataDir` and `dataLogDir` are where the data are. A wrong
/// folder would otherwise give an empty or an old tree. Changes nothing.
package struct DataLocation: Sendable {
    /// Why a node must not start.
    package private(set) var problems: [String] = []
    /// What may be a mistake.
    package private(set) var warnings: [String] = []
    /// Whether it is certain that there is neither a snapshot nor a log.
    package private(set) var isEmpty = true
    /// Why one of the node's own folders cannot be listed. It is the only problem then.
    package private(set) var listingError: DiskError?

    private let disk: any Disk
    /// The `version-2` folders of the snapshots and of the logs.
    private let folders: (snapshots: String, logs: String)

    /// A folder with more entries is not searched for data one level down.
    private static let maxEntries = 32

    package init(_ configuration: DataDirectory.Configuration, on disk: any Disk) {
        self.disk = disk
        let data = Self.withoutLastSlash(configuration.dataDirectory)
        let logs = configuration.logDirectory.map(Self.withoutLastSlash) ?? data
        folders = (data + "/" + FileNames.version, logs + "/" + FileNames.version)
        listingError = [folders.snapshots, folders.logs].compactMap(errorOfListing).first
        if let listingError {
            isEmpty = false
            problems = [listingError.description]
            return
        }
        isEmpty = !hasData(folders.snapshots) && !hasData(folders.logs)
        search(around: data, key: "dataDir")
        if logs != data { search(around: logs, key: "dataLogDir") }
        if problems.isEmpty { checkIsComplete(mayLackSnapshot: configuration.mayLackSnapshot) }
    }

    private static func withoutLastSlash(_ path: String) -> String {
        String(path.dropLast(path.reversed().prefix { $0 == "/" }.count))
    }

    /// Nil if the folder can be listed, or does not exist.
    private func errorOfListing(_ folder: String) -> DiskError? {
        do throws(StorageError) {
            // A folder without the permission `x` tells its names, but hides its files.
            if let name = try disk.names(in: folder).first {
                _ = try disk.exists(folder + "/" + name)
            }
            return nil
        } catch {
            guard case .disk(let cause) = error else { return nil }
            if [.notFound, .notADirectory].contains(cause.reason) { return nil }
            return DiskError(reason: cause.reason, operation: .list, path: folder)
        }
    }

    private func names(_ folder: String) -> [String] {
        do {
            return try disk.names(in: folder)
        } catch {
            // Most of these places do not exist. The node's own folders have passed `errorOfListing`.
            return []
        }
    }

    private func hasData(_ folder: String) -> Bool {
        names(folder).contains(where: FileNames.isState)
    }

    private func isAviaryFolder(_ folder: String) -> Bool {
        names(folder).contains { $0 == FileNames.identity || $0 == FileNames.restored }
    }

    private func hasOtherData(_ folder: String) -> Bool {
        folder != folders.snapshots && folder != folders.logs && hasData(folder)
    }

    /// Looks for data one level above and below their place.
    private mutating func search(around directory: String, key: String) {
        let own = directory + "/" + FileNames.version
        let isUsed = hasData(own) || isAviaryFolder(own)
        let parent = directory.lastIndex(of: "/").map { String(directory[..<$0]) } ?? "."
        let isTooDeep = directory.split(separator: "/").last == FileNames.version[...]
        for place in [directory, own + "/" + FileNames.version] where hasOtherData(place) {
            let remedy =
                isTooDeep && place == directory
                ? "set \(key)=\(parent)" : "move them there, or elsewhere if they are not needed"
            if isUsed {
                warnings.append("\(key): the files in \(own) are used, not those in \(place)")
            } else {
                problems.append(
                    "\(key): snapshots or logs are in \(place), not in \(own): \(remedy)")
            }
        }
        let entries = names(directory).sorted()
        let near = (entries.count <= Self.maxEntries ? entries : []).map { directory + "/" + $0 }
        guard !isUsed, problems.isEmpty,
            let other = (near + [parent]).first(where: {
                hasOtherData($0 + "/" + FileNames.version)
            })
        else { return }
        let finding =
            "\(key): \(directory) has no data, but \(other) has: to use them, set \(key)=\(other)"
        // Nodes may keep their folders inside each other's, as `aviary local` and `serve` do.
        if entries.contains(FileNames.version) || isAviaryFolder(other + "/" + FileNames.version) {
            warnings.append(finding)
        } else {
            problems.append("\(finding); to begin without them, create \(own)")
        }
    }

    /// ZooKeeper's folders do not record where their other half is.
    private mutating func checkIsComplete(mayLackSnapshot: Bool) {
        if isAviaryFolder(folders.snapshots) || isAviaryFolder(folders.logs) { return }
        if !names(folders.snapshots).contains(where: FileNames.isSnapshot),
            hasData(folders.snapshots),
            names(folders.logs).contains(where: FileNames.isSnapshot)
        {
            return problems.append("dataDir has the logs, and dataLogDir the snapshots: swap them")
        }
        let all = Set(names(folders.snapshots) + names(folders.logs))
        let snapshots = all.compactMap { SnapshotName(fileName: $0)?.zxid }
        let first = all.compactMap(FileNames.log(named:)).min()
        if let first, snapshots.isEmpty, !(mayLackSnapshot && first.counter == 1),
            !all.contains(FileNames.sidecar(first))
        {
            problems.append(Self.missingSnapshotMessage(in: folders.logs, firstLog: first))
        }
        guard first == nil, let newest = snapshots.max() else { return }
        let finding = """
            there are snapshots, but \(folders.logs) has no log, so all writes after \
            \(newest) would be missing: if ZooKeeper had a dataLogDir, name it
            """
        // One snapshot may be a backup. A member, which has epochs, may have got several from leaders.
        if snapshots.count > 1, !all.contains(FileNames.currentEpoch) {
            problems.append(finding + "; to begin with a snapshot, keep only that one")
        } else {
            warnings.append(finding)
        }
    }

    private static func missingSnapshotMessage(in folder: String, firstLog: Zxid) -> String {
        let other =
            firstLog.counter == 1
            ? "; if there never was a snapshot, start a node once with snapshot.trust.empty=true"
            : "; the first transactions are not in these logs"
        return "\(folder) has log files, but there is no snapshot to begin with: "
            + "check dataDir and dataLogDir" + other
    }
}

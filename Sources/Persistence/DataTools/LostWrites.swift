internal import Glibc
import Jute
package import Storage
import ZnodeTree

/// The folders in which a node keeps committed writes that its ensemble may lack.
///
/// - Source: docs/operations/recovery.md, "Writes were lost".
package enum LostWrites {
    /// A file that marks such a folder in `set-aside`.
    package static let markName: String = "newer-writes"

    private static let detached: String = "/\(FileNames.version)/\(FileNames.setAside)/"
    private static let replaced: String = "/set-aside/"

    /// Their paths. Only an administrator deletes them.
    package static func folders(in dataDirectory: String, on disk: any Disk) throws(StorageError)
        -> [String]
    {
        var found: [String] = []
        let version = dataDirectory + "/" + FileNames.version
        for number in try disk.detachments(in: version).sorted() {
            let place = SetAside.folder(number, in: version)
            if [.lostTransactions, .adoptedQuorum].contains(try disk.detachmentCause(of: place)) {
                found.append(place)
            }
        }
        let parent = dataDirectory + replaced
        guard try disk.exists(parent) else { return found }
        for name in try disk.names(in: parent).sorted() where Int(name) != nil {
            if try disk.exists(parent + name + "/" + markName) { found.append(parent + name) }
        }
        return found
    }

    /// Writes the newest state in such a folder as a snapshot.
    ///
    /// - Parameters:
    ///   - folder: Its absolute path.
    ///   - scratch: An empty folder, which the caller removes afterwards.
    /// - Returns: The snapshot's path.
    /// - Throws: `.refused` if the folder has no state, and errors for damaged files.
    package static func writeSnapshot(of folder: String, in scratch: String) throws(StorageError)
        -> String
    {
        let tree = try Restoration(to: nil, from: open(folder, linkedIn: scratch)).tree
        let store = SnapshotStore(on: PosixDisk(), in: scratch)
        return store.path(of: try store.write(tree))
    }

    /// Makes one data directory of a folder's snapshots and logs, with links in the empty folder `scratch`.
    package static func open(_ folder: String, linkedIn scratch: String) throws(StorageError)
        -> DataSource
    {
        let disk = PosixDisk()
        let version = scratch + "/" + FileNames.version
        try disk.makeDirectory(version)
        for part in try parts(of: folder, on: disk) {
            for name in try disk.names(in: part)
            where FileNames.isState(name) || name == FileNames.identity {
                guard symlink(part + "/" + name, version + "/" + name) == 0 || errno == EEXIST
                else {
                    throw .refused("\(version): \(String(cString: strerror(errno)))")
                }
            }
        }
        return try DataSource(scratch, on: disk)
    }

    /// Whether an absolute path lies where a node sets data aside.
    package static func isSetAsideFolder(_ folder: String) -> Bool {
        dataDirectory(of: folder) != nil
    }

    private static func dataDirectory(of folder: String) -> String? {
        (folder.ranges(of: detached).last ?? folder.ranges(of: replaced).last).map {
            String(folder[..<$0.lowerBound])
        }
    }

    /// The folders with the files. A separate `dataLogDir` has the logs at the same relative path.
    private static func parts(of folder: String, on disk: any Disk) throws(StorageError) -> [String]
    {
        let inner = folder + "/" + FileNames.version
        let snapshots = try disk.exists(inner) ? inner : folder
        guard let data = dataDirectory(of: folder),
            let logDirectory = try MarkerFiles(
                .init(dataDirectory: data, logDirectory: nil), on: disk
            )
            .missingLogFolder()
        else { return [snapshots] }
        return [snapshots, logDirectory + snapshots.dropFirst(data.count)]
    }
}

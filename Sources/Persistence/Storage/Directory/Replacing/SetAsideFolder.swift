/// Where a node's old files go when others take their place. Nothing is deleted.
package struct SetAsideFolder {
    private let dataDirectory: String
    private let disk: any Disk
    /// In milliseconds since 1970.
    private let now: Int64

    package init(in directory: DataDirectory.Configuration, now: Int64, on disk: any Disk) {
        dataDirectory = directory.dataDirectory
        self.now = now
        self.disk = disk
    }

    /// It is a data directory itself, so it can be restored.
    package var path: String { path(in: dataDirectory) }

    private func path(in folder: String) -> String { "\(folder)/set-aside/\(now)" }

    /// Moves one file or folder here, if it exists.
    @discardableResult
    package func take(_ name: String, of folder: String? = nil) throws(StorageError) -> Bool {
        let folder = folder ?? dataDirectory
        guard try disk.exists(folder + "/" + name) else { return false }
        try disk.makeDirectory(path(in: folder))
        try disk.rename(folder + "/" + name, to: path(in: folder) + "/" + name)
        for changed in [path(in: folder), folder] { try disk.syncDirectory(changed) }
        return true
    }
}

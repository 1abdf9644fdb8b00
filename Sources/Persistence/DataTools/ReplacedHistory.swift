import History
package import Storage

/// The history of a node whose data were replaced by restored ones.
package enum ReplacedHistory {
    /// Renames its folder before the first start with restored data, which would delete its files. They
    /// are the only record of who has changed what.
    ///
    /// - Returns: The new path; nil if there was nothing to set aside.
    package static func setAside(in directory: String, now: Int64, on disk: any Disk)
        throws(StorageError) -> String?
    {
        let (data, history) = (
            directory + "/" + FileNames.version, directory + "/" + ChangeHistory.folderName
        )
        guard try disk.exists(history), try disk.exists(data + "/" + FileNames.restored),
            try !disk.exists(data + "/" + FileNames.identity)
        else { return nil }
        let place = "\(history).replaced-\(now)"
        try disk.rename(history, to: place)
        try disk.syncDirectory(directory)
        return place
    }
}

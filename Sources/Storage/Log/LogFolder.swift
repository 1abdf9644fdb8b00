import Jute

extension Disk {
    /// The names of the log files in a folder, ascending.
    func logs(in directory: String) throws(StorageError) -> [Zxid] {
        try names(in: directory).compactMap(FileNames.log(named:)).sorted()
    }

    /// The content of a log file's sidecar; nil if there is no sidecar.
    func sidecar(of log: Zxid, in directory: String) throws(StorageError) -> SidecarContent? {
        try content(of: directory + "/" + FileNames.sidecar(log)).map {
            SidecarContent(bytes: $0, log: log)
        }
    }
}

/// The marker file `aviary.begun` contains the name of the newest log file. So a starting node
/// notices if this log file was deleted. Without the marker, the older logs and the snapshot would
/// look complete.
extension Disk {
    /// Writes the name of the newest log file into the marker. On return, both the log file's entry
    /// in the folder and the marker are durable.
    func expectLog(_ newest: Zxid, in directory: String) throws(StorageError) {
        // If the marker were written before this sync, a power failure could leave a marker that
        // names a missing file.
        try syncDirectory(directory)
        if try expectedLog(in: directory) == newest { return }
        try write(values: ["newest": FileNames.log(newest)], as: FileNames.begun, in: directory)
    }

    /// Removes the marker. Durable on return. Called before the log files are removed on purpose,
    /// so that a later start does not report them as lost.
    func expectNoLog(in directory: String) throws(StorageError) {
        try removeIfPresent(directory + "/" + FileNames.begun)
        try syncDirectory(directory)
    }

    /// Creates an empty sidecar if the log file in the marker has none. Without a sidecar, the file
    /// would count as ZooKeeper's, and a damaged end would count as an unfinished write.
    func replaceLostSidecar(in directory: String) throws(StorageError) {
        guard let newest = try expectedLog(in: directory),
            try exists(directory + "/" + FileNames.log(newest))
        else { return }
        let sidecar = directory + "/" + FileNames.sidecar(newest)
        if try !exists(sidecar) { try replaceContent(of: sidecar, with: []) }
    }

    /// The log file whose name is in the marker. If no log file has this name or a higher one, the
    /// newest log file is missing. Nil if there is no marker. `.zero` if the marker is damaged, or
    /// if an earlier version of Aviary has written a marker without a name.
    func expectedLog(in directory: String) throws(StorageError) -> Zxid? {
        try content(of: directory + "/" + FileNames.begun).map {
            ChecksummedText($0)?["newest"].flatMap(FileNames.log(named:)) ?? .zero
        }
    }
}

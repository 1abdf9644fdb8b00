package import Jute

extension Disk {
    /// The names of the log files in a folder, ascending.
    package func logs(in directory: String) throws(StorageError) -> [Zxid] {
        try names(in: directory).compactMap(FileNames.log(named:)).sorted()
    }

    /// The content of a log file's sidecar; nil if there is no sidecar.
    package func sidecar(of log: Zxid, in directory: String) throws(StorageError) -> SidecarContent?
    {
        try content(of: directory + "/" + FileNames.sidecar(log)).map {
            SidecarContent(bytes: $0, log: log)
        }
    }

    /// The last transaction before a log file; nil without an intact header of its sidecar.
    func lastZxid(before log: Zxid, in directory: String) throws(StorageError) -> Zxid? {
        do throws(StorageError) {
            let header = try open(directory + "/" + FileNames.sidecar(log), .read)
                .read(Sidecar.slotSize, at: 0)
            return SidecarContent(bytes: header, log: log).previous
        } catch  where error.reason == .notFound {
            return nil
        }
    }
}

/// The marker file `aviary.begun` contains the name of the newest log file. So a starting node
/// notices if this log file was deleted. Without the marker, the older logs and the snapshot would
/// look complete.
extension Disk {
    /// Writes the name of the newest log file into the marker. On return, both the log file's entry
    /// in the folder and the marker are durable.
    ///
    /// The marker also names the newest log file that ZooKeeper has written. This name changes only
    /// at a start (`isStart`), because ZooKeeper may have used the folder in between.
    func recordExpectedLog(_ newest: Zxid, in directory: String, isStart: Bool = false)
        throws(StorageError)
    {
        // If the marker were written before this sync, a power failure could leave a marker that
        // names a missing file.
        try syncDirectory(directory)
        let marker = try readMarker(in: directory)
        var foreign = marker?["foreign"]
        if isStart || foreign == nil {
            foreign = try logsWithoutSidecar(in: directory).last.map { FileNames.log($0) }
        }
        let values: KeyValuePairs = ["newest": FileNames.log(newest), "foreign": foreign ?? "none"]
        if values.allSatisfy({ marker?[$0.key] == $0.value }) { return }
        try write(values: values, as: FileNames.begun, in: directory)
    }

    /// Removes the marker. Durable on return. Called before the log files are removed on purpose,
    /// so that a later start does not report them as lost.
    func clearExpectedLog(in directory: String) throws(StorageError) {
        try removeIfPresent(directory + "/" + FileNames.begun)
        try syncDirectory(directory)
    }

    /// Creates an empty sidecar for each log file that Aviary has written, but that has none.
    /// Without a sidecar, the file would count as ZooKeeper's. A damaged end would then count as an
    /// unfinished write, also in all earlier files.
    func replaceLostSidecars(in directory: String) throws(StorageError) {
        guard
            let marker = try readMarker(in: directory),
            let newest = marker["newest"].flatMap(FileNames.log(named:)),
            let name = marker["foreign"]
        else { return }
        let foreign = FileNames.log(named: name) ?? .zero
        for log in try logsWithoutSidecar(in: directory) where foreign < log && log <= newest {
            try replaceContent(of: directory + "/" + FileNames.sidecar(log), with: [])
        }
    }

    /// Nil if the marker is missing or damaged.
    private func readMarker(in directory: String) throws(StorageError) -> ChecksummedText? {
        try content(of: directory + "/" + FileNames.begun).flatMap { ChecksummedText($0) }
    }

    func logsWithoutSidecar(in directory: String) throws(StorageError) -> [Zxid] {
        let names = Set(try names(in: directory))
        return names.compactMap(FileNames.log(named:)).filter {
            !names.contains(FileNames.sidecar($0))
        }.sorted()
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

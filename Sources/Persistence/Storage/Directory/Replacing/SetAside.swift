/// Why files were set aside.
package enum DetachmentCause: String, CaseIterable, Codable, Sendable {
    case damagedSnapshot = "damaged-snapshot"
    case damagedLog = "damaged-log"
    /// A leader's TRUNC has removed the transactions in these files.
    case truncation
    /// A leader's state has replaced the files.
    case receivedState = "received-state"
    /// A leader's state has replaced the files. The files contain committed transactions that are
    /// missing in this state.
    case lostTransactions = "lost-transactions"
    /// The member ran alone, and its tree had no znodes that clients had created. Then it became a
    /// member of an ensemble.
    case unused
    /// An administrator has decided to replace the files with the quorum's state.
    case adoptedQuorum = "adopted-quorum"
    /// An administrator has started a new ensemble with restored data.
    case replacedEnsemble = "replaced-ensemble"

    /// Whether an automatic repair has set the files aside. Such files are probably not needed any
    /// more, so old ones can be deleted.
    var isAutomatic: Bool {
        switch self {
        case .damagedSnapshot, .damagedLog, .truncation, .receivedState, .unused: true
        case .lostTransactions, .adoptedQuorum, .replacedEnsemble: false
        }
    }
}

/// Moves files into a numbered folder under `aviary-detached`, such as `0001`. The file
/// `0001.about` beside this folder tells the reason.
///
/// The files of earlier automatic repairs are deleted when a leader's state is installed, and when
/// the disk is nearly full. Some files are kept until an administrator deletes them: files that were
/// replaced because an administrator ordered it, and files with transactions that the quorum lacks.
package struct SetAside {
    private let disk: any Disk
    /// The folder the files come from.
    private let directory: String
    private let cause: DetachmentCause
    /// The numbered folder. It is created when the first file is moved.
    private let folder: String

    /// - Parameters:
    ///   - disk: The disk of the directory.
    ///   - directory: The directory of the files and of `aviary-detached`.
    ///   - cause: Why the files are set aside.
    ///   - number: The number of the new folder; nil for the next free number. After a crash, an
    ///     interrupted move continues with the same number.
    /// - Throws: `.disk`.
    init(
        on disk: any Disk, from directory: String, because cause: DetachmentCause,
        into number: Int? = nil
    ) throws(StorageError) {
        self.disk = disk
        self.directory = directory
        self.cause = cause
        let next = try disk.nextDetachment(in: [directory])
        folder = Self.folder(number ?? next, in: directory)
    }

    package static func folder(_ number: Int, in directory: String) -> String {
        let name = String(number)
        let digits = String(repeating: "0", count: max(0, 4 - name.count)) + name
        return directory + "/" + FileNames.setAside + "/" + digits
    }

    /// Moves a file if it exists. Durable after `finish`.
    func move(_ name: String) throws(StorageError) {
        guard try disk.exists(directory + "/" + name) else { return }
        try makeFolder()
        try disk.rename(directory + "/" + name, to: folder + "/" + name)
    }

    /// Copies a file before it is shortened. Preallocated zeros use no disk space in the copy. If
    /// the disk has too little space for the copy, the incomplete copy is removed.
    func copy(_ name: String) throws(StorageError) {
        guard try disk.exists(directory + "/" + name) else { return }
        try makeFolder()
        let source = try disk.open(directory + "/" + name, .read)
        do throws(StorageError) {
            let copy = try disk.open(folder + "/" + name, .create)
            try source.forEachPiece { piece, offset throws(StorageError) in
                if piece.contains(where: { $0 != 0 }) { try copy.write(piece, at: offset) }
            }
            try copy.resize(to: try source.size())
            try copy.sync()
        } catch {
            if error.isLackOfSpace { try disk.removeIfPresent(folder + "/" + name) }
            throw error
        }
    }

    func finish() throws(StorageError) {
        guard try disk.exists(folder) else { return }
        try disk.syncDirectory(folder)
        try disk.syncDirectory(directory + "/" + FileNames.setAside)
        try disk.syncDirectory(directory)
    }

    private func makeFolder() throws(StorageError) {
        if try disk.exists(folder) { return }
        try disk.makeDirectory(directory + "/" + FileNames.setAside)
        let about = ChecksummedText(["cause": cause.rawValue])
        try disk.replaceContent(of: folder + FileNames.aboutSuffix, with: about.bytes)
        try disk.makeDirectory(folder)
    }
}

extension Disk {
    /// Sets files of a folder aside. Durable on return.
    func setAside(
        _ files: [String], of folder: String, because cause: DetachmentCause,
        into number: Int? = nil
    ) throws(StorageError) {
        let aside = try SetAside(on: self, from: folder, because: cause, into: number)
        for file in files { try aside.move(file) }
        try aside.finish()
    }
}

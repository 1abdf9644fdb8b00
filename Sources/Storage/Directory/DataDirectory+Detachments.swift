import Jute
import Synchronization

/// Files that were set aside together.
package struct Detachment: Codable, Equatable, Sendable {
    /// The number of the folder, from 1.
    package var number: Int
    /// Why the files were set aside; nil if this is not recorded.
    package var cause: DetachmentCause?
    /// When the files were set aside, in milliseconds since 1970; 0 if this is not recorded.
    package var time: Int64
    package var files: [String] = []
    /// The size of all files together.
    package var bytes = 0
}

extension DataDirectory {
    /// All files that were set aside and still exist, the oldest first. If snapshots and logs have
    /// different folders, a detachment may have files in both.
    ///
    /// - Throws: `.disk`.
    package func detachments() throws(StorageError) -> [Detachment] {
        var found: [Int: Detachment] = [:]
        for folder in folders {
            for number in try disk.detachments(in: folder) {
                let place = SetAside.folder(number, in: folder)
                if found[number] == nil {
                    let about = place + FileNames.aboutSuffix
                    let time = try disk.exists(about) ? disk.modificationTime(of: about) : .zero
                    found[number] = Detachment(
                        number: number, cause: try disk.cause(of: place), time: time.milliseconds)
                }
                for file in try disk.names(in: place) {
                    found[number]?.files.append(file)
                    found[number]?.bytes += try disk.size(of: place + "/" + file)
                }
            }
        }
        return found.values.sorted { $0.number < $1.number }
    }

    /// Deletes the files of one detachment, whatever its cause.
    ///
    /// - Returns: False if there is none with this number.
    /// - Throws: `.refused` while the data are being replaced, `.disk`.
    package func removeDetachment(_ number: Int) throws(StorageError) -> Bool {
        var wasFound: Bool?
        try cleanups.pass(with: cleanups.ticket) { () throws(StorageError) in
            wasFound = false
            for folder in folders where try disk.detachments(in: folder).contains(number) {
                try disk.removeDetachment(at: SetAside.folder(number, in: folder))
                wasFound = true
            }
        }
        guard let wasFound else { throw .refused("the data are being replaced; try again") }
        return wasFound
    }

    /// Frees disk space: deletes the files that automatic repairs have set aside, except those of
    /// the newest TRUNC. Does nothing as long as a known loss is not repaired.
    ///
    /// - Parameter hasLeadersState: Whether a leader's state was installed since the start. This
    ///   counts as the repair, because the transactions after it may need the room.
    /// - Throws: `.disk`.
    package func removeCopies(hasLeadersState: Bool = false) throws(StorageError) {
        // If a folder was missing, the loss is stored only together with the new identity.
        guard !lacksIdentity, try storedLoss() == nil || hasLeadersState else { return }
        try removeCopies(keepsNewest: { $0 == .truncation })
    }

    /// Like `removeCopies`, but also during a repair that cannot continue without more room.
    /// The newest damaged files stay, because they may belong to this repair.
    ///
    /// - Parameter forLeadersState: Whether a leader's state did not fit. Then damaged snapshots go
    ///   too: they are as large as this state, and the leader has their content.
    /// - Throws: `.disk`.
    package func removeEarlierCopies(forLeadersState: Bool) throws(StorageError) {
        try removeCopies(keepsNewest: { cause in
            cause != .receivedState && !(forLeadersState && cause == .damagedSnapshot)
        })
    }

    private func removeCopies(keepsNewest: (DetachmentCause) -> Bool) throws(StorageError) {
        try cleanups.pass(with: cleanups.ticket) { () throws(StorageError) in
            try disk.removeCopies(in: folders, keepsNewest: keepsNewest)
        }
    }
}

extension Disk {
    fileprivate func cause(of place: String) throws(StorageError) -> DetachmentCause? {
        try value("cause", in: place + FileNames.aboutSuffix).flatMap(DetachmentCause.init)
    }

    /// The numbers of a folder's detachments.
    fileprivate func detachments(in folder: String) throws(StorageError) -> [Int] {
        let parent = folder + "/" + FileNames.setAside
        return try exists(parent) ? names(in: parent).compactMap { Int($0) } : []
    }

    /// Deletes files that automatic repairs have set aside.
    ///
    /// - Parameters:
    ///   - folders: The folders of snapshots and logs.
    ///   - keepsNewest: Whether to keep the newest detachment of a cause, in each folder.
    /// - Throws: `.disk`.
    func removeCopies(
        in folders: [String], keepsNewest: (DetachmentCause) -> Bool
    ) throws(StorageError) {
        for folder in folders {
            var seen: Set<DetachmentCause> = []
            for number in try detachments(in: folder).sorted(by: >) {
                let place = SetAside.folder(number, in: folder)
                guard let cause = try cause(of: place), cause.isAutomatic else { continue }
                if seen.insert(cause).inserted, keepsNewest(cause) { continue }
                try removeDetachment(at: place)
            }
        }
    }

    fileprivate func removeDetachment(at place: String) throws(StorageError) {
        for name in try names(in: place) { try remove(place + "/" + name) }
        try remove(place)
        try removeIfPresent(place + FileNames.aboutSuffix)
    }

    /// The number for a new detachment. None of the folders uses it yet.
    func nextDetachment(in folders: [String]) throws(StorageError) -> Int {
        let used = try folders.map { folder throws(StorageError) in try detachments(in: folder) }
        return (used.joined().max() ?? 0) + 1
    }
}

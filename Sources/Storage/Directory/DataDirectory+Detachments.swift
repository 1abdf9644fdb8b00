/// Files that were set aside together.
package struct Detachment: Sendable {
    /// The number of the folder, from 1.
    package var number: Int
    /// Why the files were set aside; nil if this is not recorded.
    package var cause: DetachmentCause?
    /// When the files were set aside, as time since 1970; zero if this is not recorded.
    package var time: Duration
    package var files: [(name: String, sizeBytes: Int)] = []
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
                    found[number] = Detachment(
                        number: number, cause: try disk.cause(of: place),
                        time: try disk.exists(about) ? disk.modificationTime(of: about) : .zero)
                }
                for file in try disk.names(in: place) {
                    found[number]?.files.append((file, try disk.size(of: place + "/" + file)))
                }
            }
        }
        return found.values.sorted { $0.number < $1.number }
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

    /// Deletes files that automatic repairs have set aside. In each folder, the newest detachment
    /// of each cause is kept.
    func removeOldCopies(in folders: [String]) throws(StorageError) {
        for folder in folders {
            var kept: Set<DetachmentCause> = []
            for number in try detachments(in: folder).sorted(by: >) {
                let place = SetAside.folder(number, in: folder)
                guard let cause = try cause(of: place), cause.isAutomatic,
                    !kept.insert(cause).inserted
                else { continue }
                for name in try names(in: place) { try remove(place + "/" + name) }
                try remove(place)
                try removeIfPresent(place + FileNames.aboutSuffix)
            }
        }
    }

    /// The number for a new detachment. None of the folders uses it yet.
    func nextDetachment(in folders: [String]) throws(StorageError) -> Int {
        let used = try folders.map { folder throws(StorageError) in try detachments(in: folder) }
        return (used.joined().max() ?? 0) + 1
    }
}

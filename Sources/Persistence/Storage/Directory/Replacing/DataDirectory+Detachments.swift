import Basics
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
        for folder in folders.all {
            for number in try disk.detachments(in: folder) {
                let place = SetAside.folder(number, in: folder)
                if found[number] == nil {
                    let about = place + FileNames.aboutSuffix
                    let time = try disk.exists(about) ? disk.modificationTime(of: about) : .zero
                    found[number] = Detachment(
                        number: number, cause: try disk.detachmentCause(of: place),
                        time: time.milliseconds)
                }
                for file in try disk.names(in: place) {
                    found[number]?.files.append(file)
                    found[number]?.bytes += try disk.size(of: place + "/" + file)
                }
            }
        }
        return found.values.sorted { $0.number < $1.number }
    }

}

extension Disk {
    package func detachmentCause(of place: String) throws(StorageError) -> DetachmentCause? {
        try value("cause", in: place + FileNames.aboutSuffix).flatMap(DetachmentCause.init)
    }

    /// The numbers of a folder's detachments.
    package func detachments(in folder: String) throws(StorageError) -> [Int] {
        let parent = folder + "/" + FileNames.setAside
        return try exists(parent) ? names(in: parent).compactMap { Int($0) } : []
    }

    /// Deletes files that automatic repairs have set aside.
    ///
    /// - Parameters:
    ///   - folders: The folders of snapshots and logs.
    ///   - keepsNewest: Whether to keep the newest detachment of a cause, in each folder.
    /// - Throws: `.disk`.
    func removeDetachments(
        in folders: [String], keepsNewest: (DetachmentCause) -> Bool
    ) throws(StorageError) {
        for folder in folders {
            var seen: Set<DetachmentCause> = []
            for number in try detachments(in: folder).sorted(by: >) {
                let place = SetAside.folder(number, in: folder)
                guard let cause = try detachmentCause(of: place), cause.isAutomatic else {
                    continue
                }
                if seen.insert(cause).inserted, keepsNewest(cause) { continue }
                try removeDetachment(at: place)
            }
        }
    }

    func removeDetachment(at place: String) throws(StorageError) {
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

package import Jute

/// The epochs of a member. `acceptedEpoch` is the newest epoch that the member has promised to
/// follow. `currentEpoch` is the newest epoch whose leader the member has followed.
///
/// Each epoch is in a file with ZooKeeper's name and format. Two other files have copies of both
/// epochs, with a checksum.
///
/// - Source: docs/internals/zookeeper/files.md, "Epoch files";
///   docs/internals/storage.md, "What was lost".
package struct EpochStore: Sendable {
    package private(set) var accepted: Epoch
    package private(set) var current: Epoch
    /// Whether the epochs on the disk could not be used: one of them was lost with all its copies,
    /// or they contradicted each other or the log.
    package let wereLost: Bool

    private let disk: any Disk
    private let directory: String

    /// Reads the epochs, and repairs the files if they differ. They may differ after a crash, or
    /// after ZooKeeper has used the directory.
    ///
    /// - Parameters:
    ///   - disk: The disk of the directory.
    ///   - directory: The `version-2` folder of the snapshots.
    ///   - lastZxid: The last transaction in the log or the snapshot.
    ///   - mayBeMissing: Whether the folder may have no epochs, because it is new, or because a
    ///     version of ZooKeeper before 3.4 has written it.
    ///   - noteLoss: Called before lost epochs are replaced; nil if they must not be replaced.
    /// - Throws: `.epochs` if `noteLoss` is nil and the epochs are lost, or contradict each other
    ///   or the log.
    init(
        on disk: any Disk, in directory: String, lastZxid: Zxid, mayBeMissing: Bool,
        noteLoss: (() throws(StorageError) -> Void)? = nil
    ) throws(StorageError) {
        self.disk = disk
        self.directory = directory
        let files = try EpochFiles(on: disk, in: directory)
        // If ZooKeeper has used the directory, ZooKeeper's files may have higher epochs than the
        // copies. If one of these files was reset to an older version, the copies have higher
        // epochs. In both cases the member has promised the higher epoch.
        let (knownAccepted, knownCurrent) = (files.highestAccepted, files.highestCurrent)
        let contradiction = files.contradiction(lastZxid)
        let isMissing = (knownAccepted == nil || knownCurrent == nil) && !mayBeMissing
        wereLost = isMissing || contradiction != nil
        if wereLost {
            guard let noteLoss else {
                let missing = """
                    the epoch files in \(directory) are lost or damaged, and so are their copies
                    """
                throw .epochs(contradiction ?? missing)
            }
            try noteLoss()
        }
        current = knownCurrent ?? lastZxid.epoch
        accepted = knownAccepted ?? max(lastZxid.epoch, current)
        if contradiction != nil {
            // This member does not count for a quorum until it is synchronized. Until then, its
            // current epoch is the one in the copies, or the log's epoch if there are no copies.
            current = files.copies.map(\.current).max() ?? lastZxid.epoch
            accepted = max(accepted, current, lastZxid.epoch)
        }
        // The saved epoch is too low if the node crashed after it had installed a leader's
        // snapshot, but before it had saved the leader's epoch.
        current = max(current, lastZxid.epoch)
        guard current <= accepted else {
            throw .epochs("the current epoch \(current) is above the accepted one, \(accepted)")
        }
        if files.accepted != accepted { try write(FileNames.acceptedEpoch, accepted) }
        if files.current != current { try write(FileNames.currentEpoch, current) }
        let known: [Epoch?] =
            [files.accepted, files.current] + files.copies.flatMap { [$0.accepted, $0.current] }
        if known != [accepted, current, accepted, current, accepted, current] {
            try writeCopies(accepted: accepted, current: current)
        }
    }

    /// Promises not to follow a leader of a lower epoch. Durable on return.
    ///
    /// - Parameter epoch: The new epoch. It must not be below `accepted`, because a promise is
    ///   final.
    /// - Throws: `.epochs` for a lower epoch, `.disk`. After an error, the member must not send the
    ///   promise.
    package mutating func setAccepted(_ epoch: Epoch) throws(StorageError) {
        guard epoch >= accepted else {
            throw .epochs("epoch \(accepted) was promised, it cannot be lowered to \(epoch)")
        }
        if epoch == accepted { return }
        try writeCopies(accepted: epoch, current: current)
        try write(FileNames.acceptedEpoch, epoch)
        accepted = epoch
    }

    /// Records that this member follows the leader of an epoch. Called after the leader's history
    /// is durable on this member's disk. Durable on return.
    ///
    /// - Parameter epoch: Between `current` and `accepted`.
    /// - Throws: `.epochs` for any other epoch, `.disk`.
    package mutating func setCurrent(_ epoch: Epoch) throws(StorageError) {
        guard epoch >= current, epoch <= accepted else {
            throw .epochs(
                "the current epoch cannot go from \(current) to \(epoch): \(accepted) was promised")
        }
        if epoch == current { return }
        try writeCopies(accepted: accepted, current: epoch)
        try write(FileNames.currentEpoch, epoch)
        current = epoch
    }

    private func write(_ name: String, _ epoch: Epoch) throws(StorageError) {
        try disk.write(Array(String(epoch).utf8), as: name, in: directory)
    }

    /// Writes both copies of the epochs. When an epoch is raised, the copies are written before
    /// ZooKeeper's file. So if ZooKeeper's file has a higher epoch than the copies, ZooKeeper has
    /// raised the epoch, or the file is damaged.
    private func writeCopies(accepted: Epoch, current: Epoch) throws(StorageError) {
        let text = ChecksummedText(["accepted": "\(accepted)", "current": "\(current)"])
        for name in FileNames.epochCopies {
            try disk.replaceContent(of: directory + "/" + name, with: text.bytes)
        }
        try disk.syncDirectory(directory)
    }
}

/// The epochs as they are in the files, without repairs.
package struct EpochFiles {
    /// The epochs in ZooKeeper's two files; nil if a file is missing or cannot be read.
    package private(set) var accepted: Epoch?
    package private(set) var current: Epoch?
    /// The epochs in `aviary.epochs.1` and `.2`, without damaged files.
    package private(set) var copies: [(accepted: Epoch, current: Epoch)] = []
    /// Files that cannot be read.
    package private(set) var damaged: [String] = []

    init(on disk: any Disk, in directory: String) throws(StorageError) {
        for name in [FileNames.acceptedEpoch, FileNames.currentEpoch] + FileNames.epochCopies {
            let path = directory + "/" + name
            if let bytes = try disk.content(of: path), !parseFile(bytes, name) {
                damaged.append(path)
            }
        }
        if isAcceptedImplausible {
            accepted = nil
            damaged.append(directory + "/" + FileNames.acceptedEpoch)
        }
    }

    /// The largest plausible difference between the accepted epoch and the other known epochs. If
    /// the accepted epoch is even higher, its file is damaged. A leader would refuse a member with
    /// such an epoch (`Leader.maxEpochJump`).
    private static let maxIncrease: Epoch = 1 << 16

    /// Whether the epoch in the file `acceptedEpoch` is so high that the file must be damaged.
    /// ZooKeeper raises this epoch in small steps, and soon afterwards raises the current epoch
    /// too.
    private var isAcceptedImplausible: Bool {
        guard let accepted, let copied = copies.map(\.accepted).max() else { return false }
        let known = max(copied, current ?? 0, 0)
        return accepted > known && accepted - known > Self.maxIncrease
    }

    /// - Returns: Whether the file can be read.
    private mutating func parseFile(_ bytes: [UInt8], _ name: String) -> Bool {
        if FileNames.epochCopies.contains(name) {
            guard let text = ChecksummedText(bytes),
                let accepted = text["accepted"].flatMap({ Epoch($0) }),
                let current = text["current"].flatMap({ Epoch($0) })
            else { return false }
            copies.append((accepted, current))
            return true
        }
        let line = bytes.prefix { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") }
        // A zxid has 32 bits for the epoch.
        let epoch = Epoch(String(decoding: line, as: UTF8.self))
            .flatMap { (-1...Epoch(UInt32.max)).contains($0) ? $0 : nil }
        if name == FileNames.acceptedEpoch { accepted = epoch } else { current = epoch }
        return epoch != nil
    }

    package var highestAccepted: Epoch? {
        ([accepted] + copies.map(\.accepted)).compactMap { $0 }.max()
    }

    package var highestCurrent: Epoch? {
        ([current] + copies.map(\.current)).compactMap { $0 }.max()
    }

    /// Describes a contradiction in the epochs; nil if there is none. A contradiction is only
    /// possible if a file is damaged, or older than the other files.
    ///
    /// ZooKeeper's files have no checksum. An accepted epoch that is a little too high does no
    /// harm. But with a current epoch that is too high, a member could win elections against
    /// members that have newer data. ZooKeeper raises the accepted epoch before the current epoch.
    /// So if only the current epoch is higher than in the copies, its file is damaged.
    package func contradiction(_ lastZxid: Zxid) -> String? {
        if let current, let before = copies.map(\.current).max(), current > before,
            accepted ?? .min <= copies.map(\.accepted).max() ?? .min
        {
            return """
                the file currentEpoch has \(current), but its copies have \(before); \
                if you delete this file, the copies are used
                """
        }
        if let promised = highestAccepted, lastZxid.epoch > promised {
            return """
                the last transaction \(lastZxid) has a later epoch than the accepted one, \
                \(promised)
                """
        }
        return nil
    }
}

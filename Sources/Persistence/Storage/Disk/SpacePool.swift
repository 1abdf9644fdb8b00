import Glibc

/// Where a folder gets its free space. Folders with the same pool take space from each other.
///
/// The pool is read from the folder's mount. `st_dev` cannot tell it, because each btrfs subvolume
/// and each ZFS dataset has its own.
package enum SpacePool: Equatable, Sendable {
    /// `device` is the superblock's number, which all subvolumes and bind mounts have in common.
    case fileSystem(type: String, device: String)
    /// Each dataset is a file system. Its name, which begins with the pool's, is the mount's source.
    case zfs(pool: String)
    /// The `st_dev` of a folder whose mount the kernel does not show, as in a chroot.
    case unlisted(device: UInt64)

    /// Nil if the folder cannot be opened.
    package init?(of folder: String) {
        let descriptor = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var status = stat()
        guard fstat(descriptor, &status) == 0 else { return nil }
        self =
            SpacePool(
                fdinfo: Self.text(of: "/proc/self/fdinfo/\(descriptor)"),
                mountinfo: Self.text(of: "/proc/self/mountinfo"))
            ?? .unlisted(device: UInt64(status.st_dev))
    }

    /// The formats are in the kernel's Documentation/filesystems/proc.rst, sections 3.8 and 3.5.
    /// Nil if the texts do not have the descriptor's mount.
    init?(fdinfo: String, mountinfo: String) {
        let details = fdinfo.split(whereSeparator: \.isWhitespace)
        guard let mount = details.drop(while: { $0 != "mnt_id:" }).dropFirst().first,
            let line = mountinfo.split(separator: "\n").first(where: { $0.hasPrefix("\(mount) ") })
        else { return nil }
        let fields = line.split(separator: " ")
        // A hyphen ends the optional fields. The type and the source follow.
        let last = Array(fields.dropFirst(6).drop { $0 != "-" }.dropFirst())
        guard last.count >= 2 else { return nil }
        self =
            last[0] == "zfs"
            ? .zfs(pool: String(last[1].prefix { $0 != "/" }))
            : .fileSystem(type: String(last[0]), device: String(fields[2]))
    }

    /// Whether a write to a folder's file reuses its blocks. The folder need not exist yet.
    package static func overwritesInPlace(in folder: String) -> Bool {
        var path = folder
        while access(path, F_OK) != 0, let slash = path.lastIndex(of: "/") {
            path = slash == path.startIndex ? "/" : String(path[..<slash])
        }
        return (SpacePool(of: path) ?? SpacePool(of: "."))?.overwritesInPlace ?? true
    }

    var overwritesInPlace: Bool {
        switch self {
        case .fileSystem(let type, _): !["bcachefs", "btrfs", "f2fs", "nilfs2"].contains(type)
        case .zfs: false
        case .unlisted: true
        }
    }

    /// Makes the free space of a folder in this pool include the files that were just removed.
    /// btrfs counts them only after its next commit, which can take 30 s. ZFS has no call for that,
    /// but commits every 5 s (`zfs_txg_timeout`).
    package func refreshFreeSpace(_ folder: String) {
        if case .zfs = self { sleep(6) }
        guard case .fileSystem("btrfs", _) = self else { return }
        let descriptor = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        // After a failure, the disk only looks fuller than it is until that commit.
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        // `BTRFS_IOC_SYNC` of linux/btrfs.h.
        let commit: UInt = 0x9408
        _ = ioctl(descriptor, commit)
    }

    /// Empty if the file cannot be read. The kernel reports no size for these files.
    private static func text(of path: String) -> String {
        guard let file = fopen(path, "re") else { return "" }
        defer { fclose(file) }
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 16 << 10)
        while case let count = fread(&piece, 1, 16 << 10, file), count > 0 {
            bytes += piece.prefix(Int(count))
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}

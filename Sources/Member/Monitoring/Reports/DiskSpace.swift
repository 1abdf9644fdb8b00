internal import Glibc
package import JSON

/// Space on the file system of a folder.
package struct DiskSpace: Equatable, Sendable {
    package var totalBytes: Int64
    /// How many bytes this process may still use.
    package var freeBytes: Int64

    /// Whether less than a twentieth of the disk is free, and less than 1 GiB.
    package var isLow: Bool { freeBytes < totalBytes / 20 && freeBytes < 1 << 30 }
}

extension DiskSpace {
    /// Nil if the system reports an error, or no size.
    package init?(of folder: String) {
        var figures = statvfs()
        guard statvfs(folder, &figures) == 0, figures.f_blocks > 0 else { return nil }
        totalBytes = Int64(clamping: UInt64(figures.f_blocks) &* UInt64(figures.f_frsize))
        freeBytes = Int64(clamping: UInt64(figures.f_bavail) &* UInt64(figures.f_frsize))
    }
}

extension DiskSpace: JSONWritable {
    package func write(to json: inout JSONWriter) {
        json.object { json in
            json.member("totalBytes", totalBytes)
            json.member("freeBytes", freeBytes)
        }
    }
}

import Jute

/// The few file operations that storage needs, on a real disk or on a simulated one.
///
/// Paths are absolute or relative to the working directory, with `/` between names. Written bytes
/// are durable only after `DiskFile.sync`, and names of files only after `syncDirectory`. Every
/// failure is a `StorageError.disk`.
package protocol Disk: AnyObject, Sendable {
    /// Creates a directory, and its parent directories if they are missing. Durable on return. Does
    /// nothing if the directory exists. The data may be secret, so other users cannot read new
    /// directories and files.
    func makeDirectory(_ path: String) throws(StorageError)

    /// Removes the permissions of other users from a directory. Earlier versions of Aviary allowed
    /// other users to read the directory. A directory that belongs to another user is not changed.
    func restrictToOwner(_ directory: String) throws(StorageError)

    /// The names in a directory, sorted, without `.` and `..`.
    func names(in directory: String) throws(StorageError) -> [String]

    func exists(_ path: String) throws(StorageError) -> Bool

    func open(_ path: String, _ access: FileAccess) throws(StorageError) -> any DiskFile

    /// Renames a file atomically. A file that already has the new name is replaced.
    func rename(_ path: String, to newPath: String) throws(StorageError)

    /// Removes a file or an empty directory.
    func remove(_ path: String) throws(StorageError)

    /// Makes the names in a directory durable. Do not retry after a failure: the second call may
    /// succeed although the names are not on the disk.
    func syncDirectory(_ path: String) throws(StorageError)

    /// Takes a lock. No other process can take the same lock until the returned object is released.
    ///
    /// - Parameter path: The lock file. It is created if it is missing.
    /// - Returns: The lock.
    /// - Throws: `.disk` with the reason `.locked` if another process has the lock. Does not wait
    ///   for the lock.
    func lock(_ path: String) throws(StorageError) -> any DiskLock

    /// Whether any process, including this one, holds the lock now. Does not create the lock file.
    func isLocked(_ path: String) throws(StorageError) -> Bool

    /// Only for `modificationTime`. A file can state any time.
    func statedModificationTime(of path: String) throws(StorageError) -> Duration

    /// How many bytes this process can still write to the disk of a directory.
    func freeBytes(in directory: String) throws(StorageError) -> Int
}

package enum FileAccess: Sendable {
    /// Reading only.
    case read
    /// Reading and writing a file that exists.
    case update
    /// Reading and writing a new file. Throws `.alreadyExists` if the file exists.
    case create
    /// Reading and writing an empty file. If the file exists, its content is deleted.
    case replace
}

/// An open file. The file is closed when this object is released.
package protocol DiskFile: AnyObject, Sendable {
    func size() throws(StorageError) -> Int

    /// Reads from `offset` on until the buffer is full or the file ends.
    ///
    /// - Parameters:
    ///   - buffer: The buffer to fill.
    ///   - offset: Bytes from the start of the file.
    /// - Returns: How many bytes were read; less than the size of the buffer only at the file's
    ///   end.
    /// - Throws: `.disk`.
    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) throws(StorageError)
        -> Int

    /// Writes all bytes at `offset`. If `offset` is after the file's end, zeros fill the gap.
    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(StorageError)

    /// Shortens the file, or extends it with zeros that use no disk space.
    func resize(to size: Int) throws(StorageError)

    /// Extends the file with bytes that use disk space, and never shortens it. The whole content is
    /// then unspecified.
    func allocate(to size: Int) throws(StorageError)

    /// Frees the space of a removed file in small steps, with pauses. Freeing much at once can stop all
    /// syncs on the disk for over 100 ms.
    ///
    /// Does nothing if the file has another name, or if any program has it open.
    func freeGradually() throws(StorageError)

    /// Makes everything written so far durable (`fdatasync`).
    ///
    /// After a failure the page cache cannot be trusted: the kernel marks the pages as clean, and a
    /// second call would succeed without writing them. So after a failure, every later write and
    /// sync of this file throws.
    func sync() throws(StorageError)
}

/// A lock. It is released when this object is released.
package protocol DiskLock: AnyObject, Sendable {}

extension DiskFile {
    package func write(_ bytes: [UInt8], at offset: Int) throws(StorageError) {
        try bytes.withUnsafeBufferPointer { buffer throws(StorageError) in
            try write(UnsafeRawBufferPointer(buffer), at: offset)
        }
    }

    /// Copies a part of `source` to the same offset in this file. If `source` is this file, the
    /// same content is written again. Durable on return.
    func write(_ range: Range<Int> = 0..<Int.max, of source: any DiskFile) throws(StorageError) {
        if range.isEmpty { return }
        try source.forEachPiece(of: range) { piece, offset throws(StorageError) in
            try write(piece, at: offset)
        }
        try sync()
    }

    /// Reads a part of the file, or all of it, in pieces of 1 MiB.
    func forEachPiece(
        of range: Range<Int> = 0..<Int.max,
        _ body: (_ piece: [UInt8], _ offset: Int) throws(StorageError) -> Void
    ) throws(StorageError) {
        var offset = range.lowerBound
        while offset < range.upperBound {
            let piece = try read(min(1 << 20, range.upperBound - offset), at: offset)
            if piece.isEmpty { return }
            try body(piece, offset)
            offset += piece.count
        }
    }

    /// Up to `count` bytes from `offset` on.
    package func read(_ count: Int, at offset: Int) throws(StorageError) -> [UInt8] {
        try [UInt8](unsafeUninitializedCapacity: count) {
            buffer, initialized throws(StorageError) in
            initialized = try read(into: UnsafeMutableRawBufferPointer(buffer), at: offset)
        }
    }
}

extension Disk {
    package func size(of path: String) throws(StorageError) -> Int { try open(path, .read).size() }

    /// When a file was last written, as a plausible time since 1970.
    package func modificationTime(of path: String) throws(StorageError) -> Duration {
        let stated = try statedModificationTime(of: path)
        return min(max(.zero, stated), .milliseconds(Int64.plausible.upperBound))
    }

    /// The whole content of a small file, or nil if there is no such file.
    package func content(of path: String) throws(StorageError) -> [UInt8]? {
        do throws(StorageError) {
            let file = try open(path, .read)
            return try file.read(try file.size(), at: 0)
        } catch .disk(let error) where error.reason == .notFound {
            return nil
        }
    }

    /// Replaces the content of a file. After a crash, the file has either the old or the new
    /// content. The new content is durable only after `syncDirectory`.
    package func replaceContent(of path: String, with content: [UInt8]) throws(StorageError) {
        let temporary = path + ".tmp"
        let file = try open(temporary, .replace)
        try file.write(content, at: 0)
        try file.sync()
        try rename(temporary, to: path)
    }

    /// Replaces the content of a file. Durable on return.
    package func write(_ content: [UInt8], as name: String, in directory: String)
        throws(StorageError)
    {
        try replaceContent(of: directory + "/" + name, with: content)
        try syncDirectory(directory)
    }

    package func removeIfPresent(_ path: String) throws(StorageError) {
        do throws(StorageError) {
            try remove(path)
        } catch {
            if error.reason != .notFound { throw error }
        }
    }
}

import Foundation

/// Reads the small files that an operator provides.
package enum SavedFile {
    package enum Failure: Error {
        /// With the value of `errno`.
        case system(Int32)
        case tooLarge
    }

    /// The whole content. The file may be a pipe; unless `waits`, it must have its bytes ready.
    package static func content(of path: String, maxBytes: Int, waits: Bool) throws(Failure)
        -> [UInt8]
    {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC | (waits ? 0 : O_NONBLOCK))
        guard descriptor >= 0 else { throw .system(errno) }
        defer { close(descriptor) }
        let content: Data?
        do {
            content = try FileHandle(fileDescriptor: descriptor).read(upToCount: maxBytes + 1)
        } catch {
            let cause = (error as NSError).userInfo[NSUnderlyingErrorKey] as? NSError
            throw .system(cause.map { Int32($0.code) } ?? EIO)
        }
        guard content?.count ?? 0 <= maxBytes else { throw .tooLarge }
        return Array(content ?? Data())
    }
}

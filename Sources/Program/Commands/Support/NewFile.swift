package import AviaryKit
import Foundation

/// A file that replaces another one in one step when it is complete. Otherwise it is removed.
package final class NewFile: Sendable {
    /// In the same folder, and hidden, so that patterns such as `*.conf` do not find it.
    let temporaryPath: String
    private let path: String
    private let descriptor: Int32

    /// The code of the error of `finish` if the old file is a mount point.
    static let mountedCode: String = "mounted-file"

    /// With `keepsPermissions`, the file gets the permissions and, if possible, the owner of the one
    /// that it replaces.
    package init(replacing name: String, permissions: UInt32, keepsPermissions: Bool = true)
        throws(AviaryError)
    {
        let url = try Self.target(of: name)
        var old = stat()
        let exists = stat(name, &old) == 0
        guard !name.hasSuffix("/"), !exists || old.st_mode & S_IFMT == S_IFREG else {
            throw AviaryError(.usage, "\(name) is a folder or a device, not a file")
        }
        let temporary =
            url.deletingLastPathComponent().path
            + "/.\(UInt32.random(in: 0 ... .max)).\(url.lastPathComponent)"
        let descriptor = open(
            temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, exists ? 0o600 : permissions)
        guard descriptor >= 0 else {
            throw AviaryError(.usage, "cannot write in the folder of \(name): \(systemError)")
        }
        path = url.path
        temporaryPath = temporary
        self.descriptor = descriptor
        guard exists, keepsPermissions else { return }
        // Only root can give a file away. Others can at least try to keep its group.
        if fchown(descriptor, old.st_uid, old.st_gid) != 0 {
            _ = fchown(descriptor, .max, old.st_gid)
        }
        try requireSuccess(fchmod(descriptor, old.st_mode & 0o777) == 0)
    }

    deinit {
        close(descriptor)
        unlink(temporaryPath)
    }

    package func append(_ bytes: [UInt8]) throws(AviaryError) {
        try requireSuccess(writeAll(bytes, to: descriptor))
    }

    /// Durable on return.
    package func finish() throws(AviaryError) {
        try requireSuccess(fsync(descriptor) == 0)
        let isRenamed = rename(temporaryPath, path) == 0
        if !isRenamed, errno == EBUSY {
            throw AviaryError(
                .other, code: Self.mountedCode, "\(path) is mounted; mount its folder instead")
        }
        try requireSuccess(isRenamed)
        let folder = open(
            URL(fileURLWithPath: path).deletingLastPathComponent().path, O_RDONLY | O_CLOEXEC)
        defer { close(folder) }
        // Some network file systems cannot sync a folder.
        try requireSuccess(folder < 0 || fsync(folder) == 0 || errno == EINVAL)
    }

    /// Follows links, also to a file that does not exist yet.
    private static func target(of name: String) throws(AviaryError) -> URL {
        var url = URL(fileURLWithPath: name)
        var buffer = [UInt8](repeating: 0, count: Int(PATH_MAX))
        for _ in 0..<40 {
            let count = readlink(url.path, &buffer, buffer.count)
            guard count > 0 else { return url }
            // The kernel may forbid following another user's link in a folder such as /tmp.
            guard access(url.path, F_OK) == 0 || errno == ENOENT else {
                throw AviaryError(.usage, "\(name): \(systemError)")
            }
            let link = String(decoding: buffer[..<count], as: UTF8.self)
            url = URL(
                fileURLWithPath: link.hasPrefix("/")
                    ? link : url.deletingLastPathComponent().path + "/" + link)
        }
        throw AviaryError(.usage, "\(name): too many levels of symbolic links")
    }

    private func requireSuccess(_ hasSucceeded: Bool) throws(AviaryError) {
        if !hasSucceeded { throw AviaryError(.other, "\(path): \(systemError)") }
    }
}

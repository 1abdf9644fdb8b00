import Foundation
package import Settings
import Storage
import Text

extension Configuration {
    /// Why this process cannot list the data, and what to do; nil if it can, or if there are none.
    package var unreadableData: String? {
        guard let error = DataLocation(folders, on: PosixDisk()).listingError else { return nil }
        guard error.reason == .notPermitted else { return error.description }
        let listed: String = absolutePath(error.path)
        let parent: String = URL(fileURLWithPath: listed).deletingLastPathComponent().path
        let folder: String = access(listed, F_OK) == 0 ? listed : parent
        // Without this, the obstacle is a folder further up, which may have other users' files.
        guard access(folder, F_OK) == 0 else {
            return "\(folder): this user may not enter one of the folders above it"
        }
        let user: String =
            getpwuid(geteuid()).map { String(cString: $0.pointee.pw_name) } ?? "\(geteuid())"
        return """
            \(folder): this user may not read it. If the node runs as the user \(user), run \
            `sudo chown -R \(user.quotedForShell) \(folder.quotedForShell)`, and start the node again
            """
    }
}

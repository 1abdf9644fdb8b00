import AviaryKit
import CProcess
import Foundation
import Synchronization

/// Gives a child process a token as a file, because crash reports and logs collect the environment. The
/// file is in this process's memory: only the same user can read it, and it ends with this process.
enum LentToken {
    private static let paths: Mutex<[String: String]> = Mutex([:])

    /// The value of AVIARY_TOKEN for a token, which may be `@FILE` already.
    static func reference(to token: String) throws(AviaryError) -> String {
        if token.hasPrefix("@") { return token }
        if let path = paths.withLock({ $0[token] }) { return "@" + path }
        let descriptor = aviary_memory_file("token")
        // `getpid` would be wrong if /proc belongs to another namespace.
        guard descriptor >= 0, write(descriptor, token, token.utf8.count) == token.utf8.count,
            let process = realpath("/proc/self", nil)
        else { throw AviaryError(.other, "cannot pass the token on: \(systemError)") }
        defer { free(process) }
        let path = "\(String(cString: process))/fd/\(descriptor)"
        paths.withLock { $0[token] = path }
        return "@" + path
    }
}

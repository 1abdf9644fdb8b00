import Foundation

package enum Systemd {
    package static var isRunning: Bool { access("/run/systemd/system", F_OK) == 0 }

    /// Runs `systemctl`, which prints its own errors.
    ///
    /// - Returns: Whether it has succeeded.
    package static func runSystemctl(_ arguments: String...) -> Bool {
        let spawn = SpawnOptions(arguments: (["systemctl"] + arguments).map { Array($0.utf8) })
        guard case .success(let pid) = spawn.start(spawn.arguments[0]) else { return false }
        var status: Int32 = -1
        while waitpid(pid, &status, 0) < 0, errno == EINTR {}
        return status == 0
    }
}

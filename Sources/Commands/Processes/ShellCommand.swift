import AviaryKit
import Foundation
import Synchronization

/// A short command line, such as a check, that may run beside the user's main command.
enum ShellCommand {
    /// The running commands, and their statuses once another thread's `waitpid` has taken them.
    private static let running: Mutex<[pid_t: Int32?]> = Mutex([:])

    static func note(_ pid: pid_t, status: Int32) {
        running.withLock { if $0[pid] != nil { $0[pid] = status } }
    }

    /// - Returns: Why the command has failed; nil if it has succeeded in time.
    static func failure(
        of line: String, adding variables: [String: String] = [:], within limit: Duration
    ) async -> String? {
        var spawn = Spawn(
            arguments: ["/bin/sh", "-c", "exec </dev/null\n" + line].map { Array($0.utf8) },
            hasOwnGroup: true)
        spawn.add(variables)
        let started = running.withLock { all in
            let started = spawn.start(spawn.arguments[0])
            if case .success(let pid) = started { all[pid] = .some(nil) }
            return started
        }
        guard case .success(let pid) = started else { return "/bin/sh cannot be started" }
        defer { running.withLock { _ = $0.removeValue(forKey: pid) } }
        let end = ContinuousClock.now + limit
        while ContinuousClock.now < end, await pause(.milliseconds(10)) {
            var own: Int32 = 0
            guard
                let status = waitpid(pid, &own, WNOHANG) == pid
                    ? own : running.withLock({ $0[pid] ?? nil })
            else { continue }
            return status == 0
                ? nil
                : status & 0x7F == 0 ? "exit status \(status >> 8)" : "signal \(status & 0x7F)"
        }
        kill(-pid, SIGKILL)
        Thread.detachNewThread { waitpid(pid, nil, 0) }
        return "no end in time"
    }
}

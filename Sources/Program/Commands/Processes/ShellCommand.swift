import AviaryKit
import Foundation

/// A short command line, such as a check, that may run beside the user's main command.
enum ShellCommand {
    /// - Returns: Why the command has failed; nil if it has succeeded in time.
    static func runReportingFailure(
        of line: String, adding variables: [String: String] = [:], within limit: Duration
    ) async -> String? {
        var spawn = SpawnOptions(
            arguments: ["/bin/sh", "-c", "exec </dev/null\n" + line].map { Array($0.utf8) },
            hasOwnGroup: true)
        spawn.add(variables)
        let started = Reaper.start(spawn, spawn.arguments[0])
        guard case .success(let pid) = started else { return "/bin/sh cannot be started" }
        defer { Reaper.forget(pid) }
        let end = ContinuousClock.now + limit
        while ContinuousClock.now < end, await pause(.milliseconds(10)) {
            guard let ending = Reaper.exitStatus(of: pid) else { continue }
            if ending.isBySignal { return "signal \(ending.exitStatus - 128)" }
            return ending.exitStatus == 0 ? nil : "exit status \(ending.exitStatus)"
        }
        kill(-pid, SIGKILL)
        return "no end in time"
    }
}

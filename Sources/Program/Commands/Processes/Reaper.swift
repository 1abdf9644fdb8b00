import Foundation
import Synchronization

/// Removes ended children from the process table, and keeps the statuses that are awaited.
///
/// This process also inherits orphans, for example as PID 1. They would otherwise stay as zombies.
enum Reaper {
    private struct State {
        var awaited: Set<pid_t> = []
        var ended: [pid_t: ProcessExit] = [:]
    }

    private static let state: Mutex<State> = Mutex(State())

    /// Starts a process whose status is kept until `forget`.
    static func start(_ spawn: SpawnOptions, _ program: [UInt8]) -> Result<pid_t, POSIXError> {
        // If this signal is ignored, the exit status of a child is lost.
        signal(SIGCHLD, SIG_DFL)
        return state.withLock { state in
            let started = spawn.start(program)
            if case .success(let pid) = started { state.awaited.insert(pid) }
            return started
        }
    }

    static func collect() {
        state.withLock { state in
            var status: Int32 = 0
            while case let pid = waitpid(-1, &status, WNOHANG), pid > 0 {
                if state.awaited.contains(pid) { state.ended[pid] = ProcessExit(status: status) }
            }
        }
    }

    /// Nil while the process runs.
    static func exitStatus(of pid: pid_t) -> ProcessExit? {
        collect()
        return state.withLock { $0.ended[pid] }
    }

    /// Blocks the thread until the process has ended, and forgets it.
    static func wait(for pid: pid_t) -> ProcessExit {
        defer { forget(pid) }
        while true {
            if let ending = exitStatus(of: pid) { return ending }
            var details = siginfo_t()
            waitid(P_PID, id_t(pid), &details, WEXITED | WNOWAIT)
        }
    }

    static func forget(_ pid: pid_t) {
        state.withLock { state in
            state.awaited.remove(pid)
            state.ended[pid] = nil
        }
    }
}

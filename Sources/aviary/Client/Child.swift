import Foundation
import Synchronization

/// The user's command, running as a child process.
///
/// Foundation's `Process` is not used, because it always makes a new process group. A command in
/// such a group cannot read from the terminal.
final class Child: Sendable {
    private let pid: pid_t
    /// The argument of `kill` that reaches the command: its whole process group, if it has its own.
    private let target: pid_t
    /// A pipe to the watchdog; see `startWatchdog`. Nil if there is none, and after `wait`.
    private let watchdog = Mutex<Int32?>(nil)

    /// Starts a command.
    ///
    /// - Parameters:
    ///   - command: The program and its arguments. The program is searched in `PATH`.
    ///   - variables: Added to the environment.
    ///   - input: The standard input; nil for that of this process.
    ///   - isBound: Whether the command must not outlive this process. Unless it may read from a
    ///     terminal, it then gets its own process group, so that signals reach its children too.
    /// - Throws: If the program cannot be started.
    init(
        _ command: [String], adding variables: [String: String], input: [UInt8]? = nil,
        isBound: Bool = false
    ) throws(ClientFailure) {
        let hasGroup = isBound && isatty(STDIN_FILENO) != 1
        let environment = ProcessInfo.processInfo.environment.merging(variables) { $1 }
        let started = try Child.spawn(
            command, environment, hasGroup: hasGroup, hasPipe: input != nil)
        pid = started.pid
        target = hasGroup ? -pid : pid
        if let pipe = started.pipe, let input {
            Thread.detachNewThread {
                // The command need not read its input.
                _ = writeAll(input, to: pipe)
                close(pipe)
            }
        }
        if isBound { try startWatchdog() }
    }

    /// Starts a shell that ends the command if this process is killed. Otherwise the command would
    /// continue when its lock has expired. The shell notices that its input ends without a line.
    private func startWatchdog() throws(ClientFailure) {
        let script = """
            exec >/dev/null 2>&1
            read -r line || { kill -s TERM -- "$0" && sleep 1 && kill -s KILL -- "$0"; }
            """
        do {
            let started = try Child.spawn(
                ["/bin/sh", "-c", script, "\(target)"], ["PATH": "/usr/bin:/bin"], hasGroup: true,
                hasPipe: true)
            watchdog.withLock { $0 = started.pipe }
        } catch {
            send(SIGKILL)
            throw error
        }
    }

    /// Whether the terminal's Ctrl-C reaches the command directly.
    var sharesTerminal: Bool { target == pid }

    func send(_ signal: Int32) {
        kill(target, signal)
    }

    /// Waits until the command has ended. Called once.
    ///
    /// - Returns: Its exit status, or 128 plus the number of the signal that has ended it.
    func wait() async -> Int32 {
        let status = await withCheckedContinuation { continuation in
            Thread.detachNewThread { [pid] in
                var status: Int32 = 0
                while waitpid(pid, &status, 0) < 0, errno == EINTR {}
                continuation.resume(returning: status)
            }
        }
        if let pipe = watchdog.withLock({ $0.take() }) {
            _ = writeAll([0x0A], to: pipe)
            close(pipe)
        }
        return status & 0x7F == 0 ? (status >> 8) & 0xFF : 128 + status & 0x7F
    }

    /// - Returns: The process, and with `hasPipe` a descriptor that writes to its standard input.
    private static func spawn(
        _ command: [String], _ environment: [String: String], hasGroup: Bool, hasPipe: Bool
    ) throws(ClientFailure) -> (pid: pid_t, pipe: Int32?) {
        var (attributes, actions) = (posix_spawnattr_t(), posix_spawn_file_actions_t())
        posix_spawnattr_init(&attributes)
        posix_spawn_file_actions_init(&actions)
        defer {
            posix_spawnattr_destroy(&attributes)
            posix_spawn_file_actions_destroy(&actions)
        }
        // This program ignores SIGPIPE, and its threads block signals. The command must not.
        var signals = sigset_t()
        sigemptyset(&signals)
        posix_spawnattr_setsigmask(&attributes, &signals)
        sigaddset(&signals, SIGPIPE)
        posix_spawnattr_setsigdefault(&attributes, &signals)
        let flags = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF
        posix_spawnattr_setflags(&attributes, Int16(flags | (hasGroup ? POSIX_SPAWN_SETPGROUP : 0)))
        var ends: [Int32] = hasPipe ? [-1, -1] : []
        if hasPipe {
            guard pipe(&ends) == 0 else { throw ClientFailure(.other, "pipe: \(systemError)") }
            for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
            posix_spawn_file_actions_adddup2(&actions, ends[0], STDIN_FILENO)
        }
        let arguments = command.map { strdup($0) } + [nil]
        let variables = environment.map { strdup("\($0)=\($1)") } + [nil]
        defer { for text in arguments + variables { free(text) } }
        var pid: pid_t = 0
        let code = posix_spawnp(&pid, command[0], &actions, &attributes, arguments, variables)
        for end in ends.prefix(code == 0 ? 1 : 2) { close(end) }
        guard code == 0 else {
            throw ClientFailure(.cannotRun, "\(command[0]): \(String(cString: strerror(code)))")
        }
        return (pid, ends.last)
    }
}

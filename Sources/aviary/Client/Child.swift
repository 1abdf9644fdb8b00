import Foundation
import Synchronization

/// The user's command, running as a child process. It does not outlive this process.
///
/// Foundation's `Process` is not used, because it always makes a new process group. A command in
/// such a group cannot read from the terminal, and Ctrl-Z does not stop it.
final class Child: Sendable {
    private let pid: pid_t
    /// Whether the command has its own process group. If this process has a terminal, it has not.
    private let hasGroup: Bool
    /// A shell that ends the command if this process is killed.
    private let watchdog: (pid: pid_t, pipe: Int32?)
    /// Whether the command was told to end.
    private let isInterrupted = Atomic(false)

    /// If this process is killed, the shell's input ends without a line. `$0` is the command's
    /// process. `$1` is its group, or else the same process.
    private static let watchdogScript = """
        exec >/dev/null 2>&1
        read -r line && exit
        family() { echo "$1"; for child in $(cat /proc/"$1"/task/*/children); do family "$child"; done; }
        if [ "$1" = "$0" ]; then all=$(family "$0"); else all=$1; fi
        kill -s TERM -- $all
        sleep 1
        kill -s KILL -- $all
        """

    /// Starts a command.
    ///
    /// - Parameters:
    ///   - command: The last arguments of this process: a program, which is searched in `PATH`, and
    ///     its arguments.
    ///   - variables: Added to the environment.
    ///   - input: The standard input; nil for that of this process.
    /// - Throws: If the program cannot be started.
    init(
        _ command: [String], adding variables: [String: String], input: [UInt8]? = nil
    ) throws(ClientFailure) {
        // If this signal is ignored, the exit status of a child is lost.
        signal(SIGCHLD, SIG_DFL)
        hasGroup = foregroundGroup() == nil
        // Strings cannot hold bytes that are not UTF-8. So the original bytes are passed on.
        let arguments = Array(cStrings(CommandLine.unsafeArgv).suffix(command.count))
        let inherited = cStrings(environ).filter { entry in
            variables[String(decoding: entry.prefix { $0 != UInt8(ascii: "=") }, as: UTF8.self)]
                == nil
        }
        let started = try Child.spawn(
            arguments, inherited + variables.map { Array("\($0)=\($1)".utf8) }, hasGroup: hasGroup,
            hasPipe: input != nil)
        pid = started.pid
        let target = hasGroup ? -pid : pid
        if let pipe = started.pipe, let input {
            Thread.detachNewThread {
                // The command need not read its input.
                _ = writeAll(input, to: pipe)
                close(pipe)
            }
        }
        do {
            let shell = ["/bin/sh", "-c", Self.watchdogScript, "\(pid)", "\(target)"]
            watchdog = try Child.spawn(
                shell.map { Array($0.utf8) }, [Array("PATH=/usr/bin:/bin".utf8)], hasGroup: true,
                hasPipe: true)
        } catch {
            kill(target, SIGKILL)
            throw error
        }
    }

    /// Passes on a signal that this process has received.
    func forward(_ signal: Int32) {
        isInterrupted.store(true, ordering: .relaxed)
        // The terminal sends the signals of its keys to the whole group.
        let isFromTerminal = [SIGINT, SIGQUIT].contains(signal) && foregroundGroup() == getpgrp()
        if !isFromTerminal { send(signal) }
    }

    /// Sends a signal to the command, and to all processes that it has started.
    func send(_ signal: Int32) {
        isInterrupted.store(true, ordering: .relaxed)
        let others = processes.filter { !hasGroup || $0.group != pid }.map(\.pid)
        for target in (hasGroup ? [-pid] : []) + others {
            kill(target, signal)
            // A stopped process would not act on the signal.
            kill(target, SIGCONT)
        }
    }

    /// Waits until the command has ended. If it was interrupted, also waits for the processes that
    /// it has started, because they may still be cleaning up. Called once.
    ///
    /// - Returns: Its exit status, or 128 plus the number of the signal that has ended it.
    func wait() async -> Int32 {
        let status = await withCheckedContinuation { continuation in
            Thread.detachNewThread { [pid] in
                // Adopted processes and earlier watchdogs are children too, and end at any time.
                var status: Int32 = 0
                while waitpid(-1, &status, 0) != pid {}
                continuation.resume(returning: status)
            }
        }
        let signal = status & 0x7F
        if signal != 0 || isInterrupted.load(ordering: .relaxed) {
            while !processes.isEmpty, await pause(.milliseconds(50)) {}
        }
        if let pipe = watchdog.pipe {
            _ = writeAll([0x0A], to: pipe)
            close(pipe)
        }
        return signal == 0 ? (status >> 8) & 0xFF : 128 + signal
    }

    private var processes: [Descendant] { Descendant.all().filter { $0.pid != watchdog.pid } }

    /// - Returns: The process, and with `hasPipe` a descriptor that writes to its standard input.
    private static func spawn(
        _ command: [[UInt8]], _ environment: [[UInt8]], hasGroup: Bool, hasPipe: Bool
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
        defer { if let readingEnd = ends.first { close(readingEnd) } }
        var pid: pid_t = 0
        func start(_ command: [[UInt8]]) -> Int32 {
            let (arguments, variables) = (allocate(command), allocate(environment))
            defer { for text in arguments + variables { free(text) } }
            guard let program = arguments[0] else { return ENOENT }
            return posix_spawnp(&pid, program, &actions, &attributes, arguments, variables)
        }
        var code = start(command)
        if code == ENOEXEC {
            // A shell can also run a script that does not begin with `#!`.
            code = start(["/bin/sh", "-c", #"exec "$0" "$@""#].map { Array($0.utf8) } + command)
        }
        guard code == 0 else {
            if let writingEnd = ends.last { close(writingEnd) }
            let name = String(decoding: command[0], as: UTF8.self)
            throw ClientFailure(.cannotRun, "\(name): \(String(cString: strerror(code)))")
        }
        return (pid, ends.last)
    }

    /// A list of C strings that ends with nil. The caller frees them.
    private static func allocate(_ texts: [[UInt8]]) -> [UnsafeMutablePointer<CChar>?] {
        texts.map { strdup($0.map(CChar.init(truncatingIfNeeded:)) + [0]) } + [nil]
    }
}

/// The bytes of a list of C strings that ends with nil.
func cStrings(_ list: UnsafePointer<UnsafeMutablePointer<CChar>?>) -> [[UInt8]] {
    var texts: [[UInt8]] = []
    while let text = list[texts.count] {
        texts.append(Array(UnsafeRawBufferPointer(start: text, count: strlen(text))))
    }
    return texts
}

/// The process group that may use this process's terminal now. Nil if there is no terminal.
private func foregroundGroup() -> pid_t? {
    let terminal = open("/dev/tty", O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    guard terminal >= 0 else { return nil }
    defer { close(terminal) }
    return tcgetpgrp(terminal)
}

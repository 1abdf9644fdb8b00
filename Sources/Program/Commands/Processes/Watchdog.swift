import AviaryKit
import CProcess
import Foundation
import Synchronization

/// A process between `aviary` and the user's command. If `aviary` is killed, the watchdog ends the
/// command and all its processes. Otherwise they would continue when their lock has expired.
///
/// The watchdog is this program under another name, so that `pkill aviary` does not reach it. Its
/// arguments are the descriptor of a pipe, `inherited`, and the command. Each byte from the pipe is
/// a signal for the command's processes. The watchdog ends with the command's exit status.
final class Watchdog: Sendable {
    static let name = "command-keeper"
    /// Tells the watchdog that the command has got a signal from elsewhere.
    static let noSignal: Int32 = 0
    /// Added to a signal that the command's own processes must not get.
    static let onlyCommand: Int32 = 128

    /// The descriptors that this program was started with. The command gets only these. The filter
    /// removes the descriptor with which the folder was read.
    static let inherited = numbers(in: "/proc/self/fd").filter { fcntl($0, F_GETFD) >= 0 }

    private let command: pid_t
    /// Whether the command has its own process group. It has none if `aviary` has a terminal.
    private let hasGroup = foregroundGroup() == nil
    private let isInterrupted = Atomic(false)
    private let hasEnded = Atomic(false)
    /// The last signal that only the command has got.
    private let lastNotice: Atomic<Int32> = Atomic(0)
    /// Whether the user was told that processes are left.
    private let hasComplained = Atomic(false)

    /// If this process was started as a watchdog, does the watchdog's work and ends the process.
    static func runIfRequested() {
        // `inherited` is lazy, so every process must read it here, before it opens anything.
        let (arguments, descriptors) = (CommandLine.arguments, inherited)
        guard arguments.count > 3, arguments[0] == name, let orders = Int32(arguments[1]) else {
            return
        }
        let wanted = arguments[2].split(separator: ",").compactMap { Int32($0) }
        for descriptor in descriptors where descriptor != orders && !wanted.contains(descriptor) {
            close(descriptor)
        }
        _ = fcntl(orders, F_SETFD, FD_CLOEXEC)
        aviary_name_process(name)
        aviary_adopt_orphans()
        let watchdog = Watchdog(Array(cStrings(CommandLine.unsafeArgv).dropFirst(3)))
        // From now on, signals for the group of `aviary` do not reach the watchdog.
        setpgid(0, 0)
        Thread.detachNewThread { watchdog.relaySignals(orders) }
        exit(watchdog.wait())
    }

    private init(_ arguments: [[UInt8]]) {
        var spawn = SpawnOptions(arguments: arguments, hasOwnGroup: hasGroup)
        var started = spawn.start(arguments[0])
        if case .failure(let error) = started, error.code == .ENOEXEC {
            // A shell can also run a script that does not begin with `#!`.
            spawn.arguments =
                ["/bin/sh", "-c", #"exec "$0" "$@""#].map { Array($0.utf8) } + arguments
            started = spawn.start(spawn.arguments[0])
        }
        do {
            command = try started.get()
        } catch {
            let name = String(decoding: arguments[0], as: UTF8.self)
            printNotice("\(name): \(String(cString: strerror(error.code.rawValue)))")
            exit(AviaryError.cannotRunStatus)
        }
    }

    private func relaySignals(_ orders: Int32) {
        var order: UInt8 = 0
        while read(orders, &order, 1) == 1 {
            if order > Self.onlyCommand {
                if !hasEnded.load(ordering: .relaxed) {
                    lastNotice.store(
                        Int32(order) - Self.onlyCommand, ordering: .sequentiallyConsistent)
                    kill(command, Int32(order) - Self.onlyCommand)
                }
                continue
            }
            // Background processes of a shell script ignore Ctrl-C. So a later one becomes SIGTERM.
            let insists = order == Self.noSignal && hasComplained.load(ordering: .relaxed)
            send(insists ? SIGTERM : Int32(order))
        }
        // `aviary` was killed.
        send(SIGTERM)
        sleep(1)
        send(SIGKILL)
        Descendant.killAll()
    }

    private func send(_ signal: Int32) {
        isInterrupted.store(true, ordering: .relaxed)
        if signal == Self.noSignal { return }
        // An inner `aviary` passes the signal on by itself, when it has removed its registration.
        let others = Descendant.all(leavesKept: signal != SIGKILL).filter {
            (hasGroup ? $0.group : $0.pid) != command
        }
        var targets = others.map(\.pid)
        if hasGroup {
            targets.append(-command)
        } else if !hasEnded.load(ordering: .relaxed) {
            // The command is no `Descendant` if it has begun its own session.
            targets.append(command)
        }
        for target in targets {
            if kill(target, signal) != 0, errno == EPERM, signal != SIGKILL {
                printNotice(
                    "cannot stop process \(abs(target)), because it belongs to another user")
            }
            // A stopped process would not act on the signal.
            kill(target, SIGCONT)
        }
    }

    private func wait() -> Int32 {
        let ending = ProcessExit(of: command)
        hasEnded.store(true, ordering: .relaxed)
        // The command has not survived a signal for it alone. Nothing else would end its workers.
        if ending.isBySignal,
            ending.exitStatus - 128 == lastNotice.load(ordering: .sequentiallyConsistent)
        {
            send(SIGTERM)
        }
        if ending.isBySignal || isInterrupted.load(ordering: .relaxed) {
            let deadline = ContinuousClock.now + .seconds(2)
            while let left = Descendant.all().first {
                if .now > deadline, !hasComplained.exchange(true, ordering: .relaxed) {
                    let hint = hasGroup ? "" : "; Ctrl-C sends it SIGTERM"
                    printNotice("waiting for process \(left.pid) of the command\(hint)")
                }
                usleep(50_000)
            }
        }
        return ending.exitStatus
    }
}

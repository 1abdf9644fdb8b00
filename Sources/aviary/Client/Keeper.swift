import CProcess
import Foundation
import Synchronization

/// A process between `aviary` and the user's command. If `aviary` is killed, the keeper ends the
/// command and all its processes. Otherwise they would continue when their lock has expired.
///
/// The keeper is this program under another name, so that `pkill aviary` does not reach it. Its
/// arguments are the descriptor of a pipe, and the command. Each byte from the pipe is a signal for
/// the command's processes. The keeper ends with the command's exit status.
final class Keeper: Sendable {
    static let name = "command-keeper"
    /// Tells the keeper that the command has got a signal from elsewhere.
    static let noSignal: Int32 = 0

    private let command: pid_t
    /// Whether the command has its own process group. It has none if it may use a terminal.
    private let hasGroup = foregroundGroup() == nil
    private let isInterrupted = Atomic(false)
    private let hasEnded = Atomic(false)
    /// Whether the user was told that processes are left.
    private let hasComplained = Atomic(false)

    /// If this process was started as a keeper, does the keeper's work and ends the process.
    static func runIfRequested() {
        let arguments = CommandLine.arguments
        guard arguments.count > 2, arguments[0] == name, let orders = Int32(arguments[1]) else {
            return
        }
        _ = fcntl(orders, F_SETFD, FD_CLOEXEC)
        aviary_adopt_orphans()
        let keeper = Keeper(Array(cStrings(CommandLine.unsafeArgv).dropFirst(2)))
        // From now on, signals for the group of `aviary` do not reach the keeper.
        setpgid(0, 0)
        Thread.detachNewThread { keeper.obey(orders) }
        exit(keeper.wait())
    }

    private init(_ arguments: [[UInt8]]) {
        var spawn = Spawn(arguments: arguments, hasOwnGroup: hasGroup)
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
            note("\(name): \(String(cString: strerror(error.code.rawValue)))")
            exit(ClientFailure.Status.cannotRun.rawValue)
        }
    }

    private func obey(_ orders: Int32) {
        var order: UInt8 = 0
        while read(orders, &order, 1) == 1 {
            // Background processes of a shell script ignore Ctrl-C.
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
        // The command is named itself, because it is no `Descendant` if it has begun a session.
        let first = hasGroup ? [-command] : hasEnded.load(ordering: .relaxed) ? [] : [command]
        let others = Descendant.all().filter { (hasGroup ? $0.group : $0.pid) != command }
        for target in first + others.map(\.pid) {
            kill(target, signal)
            // A stopped process would not act on the signal.
            kill(target, SIGCONT)
        }
    }

    private func wait() -> Int32 {
        let ending = ProcessExit(of: command)
        hasEnded.store(true, ordering: .relaxed)
        if ending.isBySignal || isInterrupted.load(ordering: .relaxed) {
            let patienceEnds = ContinuousClock.now + .seconds(2)
            while let left = Descendant.all().first {
                if .now > patienceEnds, !hasComplained.exchange(true, ordering: .relaxed) {
                    let hint = hasGroup ? "" : "; Ctrl-C sends it SIGTERM"
                    note("waiting for process \(left.pid) of the command\(hint)")
                }
                usleep(50_000)
            }
        }
        return ending.exitStatus
    }
}

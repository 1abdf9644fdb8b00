import AviaryKit
import CProcess
import Foundation
import Synchronization

/// The user's command, running below a `Watchdog`. So it does not outlive this process.
final class ChildProcess: Sendable {
    private let watchdog: pid_t
    /// The pipe for orders to the watchdog. Nil after `wait`.
    private let orders: Mutex<Int32?>

    /// Starts a command. If its program cannot be started, it ends with the status 127.
    ///
    /// - Parameters:
    ///   - command: The last arguments of this process: a program and its arguments.
    ///   - variables: Added to the environment.
    ///   - input: The standard input; nil for that of this process.
    /// - Throws: If the watchdog cannot be started.
    init(
        _ command: [String], adding variables: [String: String], input: [UInt8]? = nil
    ) throws(AviaryError) {
        aviary_adopt_orphans()
        let pipe = try ChildProcess.makePipe()
        defer { close(pipe.reading) }
        // The watchdog inherits this end.
        _ = fcntl(pipe.reading, F_SETFD, 0)
        let inherited = Watchdog.inherited.map(String.init).joined(separator: ",")
        // Signals for the command must not end the watchdog, so it blocks them from its start.
        var spawn = SpawnOptions(
            arguments: [Watchdog.name, "\(pipe.reading)", inherited].map { Array($0.utf8) }
                + cStrings(CommandLine.unsafeArgv).suffix(command.count),
            blockedSignals: SignalPolicy.endings + SignalPolicy.notices + [SIGTTOU])
        spawn.add(variables)
        if let input { spawn.input = try ChildProcess.reader(of: input) }
        defer { if let reader = spawn.input { close(reader) } }
        do {
            watchdog = try Reaper.start(spawn, Array("/proc/self/exe".utf8)).get()
        } catch {
            throw AviaryError(
                .other, code: .cannotRun,
                "cannot start a process: \(String(cString: strerror(error.code.rawValue)))")
        }
        orders = Mutex(pipe.writing)
    }

    /// Passes on a signal that this process has received.
    func forward(_ signal: Int32) {
        // The terminal sends the signals of its keys to the whole group.
        let isFromTerminal = [SIGINT, SIGQUIT].contains(signal) && foregroundGroup() == getpgrp()
        send(isFromTerminal ? Watchdog.noSignal : signal)
    }

    /// Sends a signal to the command, and to all processes that it has started.
    func send(_ signal: Int32) {
        // If the watchdog has ended, no process is left.
        orders.withLock { if let pipe = $0 { _ = writeAll([UInt8(signal)], to: pipe) } }
    }

    /// Sends a signal to the command alone, which is expected to go on.
    func signalCommandOnly(_ signal: Int32) { send(signal | Watchdog.onlyCommand) }

    /// Waits until the command has ended. If it was interrupted, also waits for the processes that
    /// it has started, because they may still be cleaning up. Called once.
    ///
    /// - Returns: Its exit status, or 128 plus the number of the signal that has ended it.
    func wait() async -> Int32 {
        let ending = await withCheckedContinuation { continuation in
            Thread.detachNewThread { [watchdog] in
                let ending = Reaper.wait(for: watchdog)
                // If the watchdog was killed, its processes now belong to this one.
                if ending.isBySignal { Descendant.killAll() }
                continuation.resume(returning: ending)
            }
        }
        if let pipe = orders.withLock({ $0.take() }) { close(pipe) }
        return ending.exitStatus
    }

    /// Like `wait`, but stops the command after `limit`, or if the task is cancelled.
    ///
    /// - Returns: Nil if the command was stopped.
    func wait(within limit: Duration?) async -> Int32? {
        let timer = Task { while await pause(limit ?? .seconds(3_600)), limit == nil {} }
        let stopping = Task { () -> Bool in
            await timer.value
            if Task.isCancelled { return false }
            send(SIGTERM)
            while await pause(.seconds(1)) { send(SIGKILL) }
            return true
        }
        let status = await withTaskCancellationHandler {
            await wait()
        } onCancel: {
            timer.cancel()
        }
        stopping.cancel()
        timer.cancel()
        return await stopping.value ? nil : status
    }

    /// A descriptor from which these bytes can be read.
    private static func reader(of bytes: [UInt8]) throws(AviaryError) -> Int32 {
        let pipe = try makePipe()
        Thread.detachNewThread {
            // The command need not read its input.
            _ = writeAll(bytes, to: pipe.writing)
            close(pipe.writing)
        }
        return pipe.reading
    }

    private static func makePipe() throws(AviaryError) -> (reading: Int32, writing: Int32) {
        do { return try Commands.makePipe() } catch {
            throw AviaryError(.other, "pipe: \(String(cString: strerror(error.code.rawValue)))")
        }
    }
}

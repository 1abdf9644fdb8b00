import AviaryKit
import Foundation
import JSON
import Jute

extension Candidacy {
    /// Runs a command for as long as this process is the holder, and ends with the command's status.
    func run(
        _ options: SupervisionOptions, _ connection: ConnectionOptions,
        onceIn period: JobPeriod? = nil
    ) async {
        let supervisor = Supervisor()
        await supervisor.run {
            if let period, try await period.isUsed(client) { return skip(period) }
            // The other machines skip the period as soon as this one has the lock.
            if period != nil { try requireStartable(options.command[0]) }
            let lock: AviaryLock
            do throws(AviaryError) { lock = try await win(options, supervisor) } catch {
                guard let period, error.kind == .lockBusy else { throw error }
                if try await period.isUsedSoon(client) { return skip(period) }
                let holder = await client.holder(ofLock: path) ?? "an earlier run"
                printNotice(
                    "warning: this period's job has not started, because \(path) is still held by \(holder)"
                )
                return 0
            }
            if let period, try await !period.claim(client, fence: lock.fence) {
                return skip(period)
            }
            var variables = try connection.childVariables()
            variables["AVIARY_FENCE"] = lock.fence
            variables["AVIARY_LOCK_ZXID"] = lock.zxid
            let child = try supervisor.start(options.command, variables)
            // After an outage, the next holder would wait for the whole timeout of this session.
            supervisor.linger { await lock.session.finishClosing(within: .seconds(30)) }
            return try await supervise(child, lock)
        }
    }

    private func win(_ options: SupervisionOptions, _ supervisor: Supervisor)
        async throws(AviaryError) -> AviaryLock
    {
        do {
            return try await win(sessionTimeout: options.sessionTimeout.value) { session in
                supervisor.beforeExit { await session.close() }
            } onQueue: {
                if isatty(STDERR_FILENO) == 1 {
                    Task { printNotice("waiting for \(path)\(await holderDescription())") }
                }
            }
        } catch  where error.kind == .lockBusy {
            throw AviaryError(.lockBusy, code: error.code, "\(error)\(await holderDescription())")
        }
    }

    /// A further line for a message, or nothing.
    private func holderDescription() async -> String {
        await client.holder(ofLock: path).map { "\n  held by " + $0 } ?? ""
    }

    /// Returns the exit status. cron would mail any output.
    private func skip(_ period: JobPeriod) -> Int32 {
        if isatty(STDERR_FILENO) == 1 {
            printNotice(
                "the job is running, or has run in this period; \(period.mark) has its last start"
            )
        }
        return 0
    }

    /// Waits until the command has ended. Stops it if the lock is lost, or may be lost soon.
    private func supervise(_ child: ChildProcess, _ lock: AviaryLock) async throws(AviaryError)
        -> Int32
    {
        let stopping = Task { () -> String? in
            guard let reason = await lock.waitForLoss() else { return nil }
            child.send(SIGTERM)
            // SIGKILL comes before the session can expire.
            var delay = min(lock.grace, max(.zero, lock.session.remaining - .milliseconds(100)))
            // The task is cancelled when the command and all its processes have ended.
            while await pause(delay) {
                child.send(SIGKILL)
                delay = .milliseconds(50)
            }
            return reason
        }
        let status = await child.wait()
        stopping.cancel()
        guard let reason = await stopping.value else { return status }
        throw AviaryError(.lockLost, "\(path) was lost, so the command was stopped: \(reason)")
    }
}

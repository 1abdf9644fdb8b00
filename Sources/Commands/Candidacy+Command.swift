import AviaryKit
import Foundation

extension Candidacy {
    /// Runs a command for as long as this process is the holder, and ends with the command's status.
    func run(_ options: SupervisionOptions, _ connection: ConnectionOptions) async {
        let supervisor = Supervisor()
        await supervisor.run {
            let lock = try await win(sessionTimeout: options.sessionTimeout.value) { session in
                supervisor.beforeExit { await session.close() }
            } onQueue: {
                if isatty(STDERR_FILENO) == 1 { note("waiting for \(path)") }
            }
            var variables = connection.childVariables
            variables["AVIARY_FENCE"] = lock.fence
            variables["AVIARY_LOCK_ZXID"] = lock.zxid
            return try await supervise(supervisor.start(options.command, variables), lock)
        }
    }

    /// Waits until the command has ended. Stops it if the lock is lost, or may be lost soon.
    private func supervise(_ child: Child, _ lock: AviaryLock) async throws(AviaryError) -> Int32 {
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

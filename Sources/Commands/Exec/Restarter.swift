import AviaryKit
import Foundation

/// Runs the program of `exec`, and carries out what `Rollout` decides.
///
/// - Source: docs/guides/programs.md, "One instance at a time".
actor Restarter {
    /// Why the program has ended.
    private enum Ending { case byItself, duringTrial, unhealthy, forChange }

    private let options: ExecCommand
    private let supervisor: Supervisor
    /// Nil without `--rolling`.
    private let lock: RestartLock?
    private let remember: @Sendable (DocumentState) -> Void
    private var rollout: Rollout
    /// Is cancelled by a change.
    private var sleep: Task<Bool, Never>?

    init(
        _ options: ExecCommand, _ supervisor: Supervisor, _ rollout: Rollout, lock: RestartLock?,
        remember: @escaping @Sendable (DocumentState) -> Void
    ) {
        self.options = options
        self.supervisor = supervisor
        self.rollout = rollout
        self.lock = lock
        self.remember = remember
    }

    func changed(to values: Rollout.Values) {
        if let state = rollout.changed(to: values) { remember(state) }
        sleep?.cancel()
    }

    /// Returns the program's exit status.
    func run() async throws(AviaryError) -> Int32 {
        var isFirst = true
        while true {
            let child = try options.start(rollout.running.variables, supervisor)
            let attending = Task { await attend(child) }
            let status = await child.wait()
            attending.cancel()
            sleep?.cancel()
            let ending = await attending.value
            if supervisor.wasAskedToEnd { return status }
            // A short job has succeeded. But a server that ends after a restart has not.
            if isFirst, status == 0, ending == .byItself || ending == .duringTrial {
                remember(rollout.worked())
                return status
            }
            isFirst = false
            if ending == .forChange {
                rollout.takeNewest()
                continue
            }
            guard ending != .byItself, rollout.canFallBack else { return status }
            let failure =
                ending == .unhealthy
                ? "was not healthy in time" : "has ended with the status \(status)"
            note(
                "warning: \(options.command[0]) \(failure), so the values at \(rollout.running.state.zxid) are not used. It starts with its last good values, until the next change"
            )
            rollout.fallBack()
        }
    }

    /// Runs beside one process of the program, and is cancelled at its end.
    private func attend(_ child: Child) async -> Ending {
        let proof = Task { await prove() }
        defer { proof.cancel() }
        if let lock {
            let isHealthy = await proof.value(within: options.checkDeadline.value)
            if Task.isCancelled { return .duringTrial }
            if isHealthy != true {
                if rollout.canFallBack {
                    proof.cancel()
                    return await stop(child, .unhealthy)
                }
                note(
                    "warning: \(options.command[0]) is not healthy, and has no other values to try")
            }
            await lock.release()
        }
        guard await waitForTurn() else { return .byItself }
        proof.cancel()
        note("\(options.path.path) has changed: restarting \(options.command[0])")
        return await stop(child, .forChange)
    }

    /// Waits until the program is healthy, and then caches its values. False if it is cancelled first.
    private func prove() async -> Bool {
        let health = options.health
        // The pause between two checks also lets `register` and balancers notice the program.
        guard await health.waitUntilHealthy(),
            await pause(options.provingTime),
            await health.waitUntilHealthy(), !Task.isCancelled, !supervisor.wasAskedToEnd
        else { return false }
        remember(rollout.worked())
        return true
    }

    /// Waits for a change, and for the lock. False if the task is cancelled first.
    private func waitForTurn() async -> Bool {
        while !Task.isCancelled {
            guard rollout.needsRestart else {
                sleep = Task { await pause(.seconds(3_600)) }
                _ = await sleep?.value
                continue
            }
            await lock?.acquire()
            // The change may have been undone meanwhile.
            if rollout.needsRestart { return !Task.isCancelled }
            await lock?.release()
        }
        return false
    }

    private func stop(_ child: Child, _ reason: Ending) async -> Ending {
        // The program has got its signal already.
        if supervisor.wasAskedToEnd { return .byItself }
        child.send(SIGTERM)
        if await pause(options.grace.value) { child.send(SIGKILL) }
        return reason
    }
}

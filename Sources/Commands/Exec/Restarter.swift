import AviaryKit
import Foundation

/// Runs the program of `exec`, and carries out what `Rollout` decides.
///
/// - Source: docs/guides/programs.md, "One instance at a time".
actor Restarter {
    /// Why the program has ended.
    private enum Ending { case byItself, duringTrial, unhealthy, forChange }
    private enum Progress { case started, passedOnce, healthy }

    private let options: ExecCommand
    private let supervisor: Supervisor
    /// Nil without `--rolling`.
    private let lock: RestartLock?
    private let remember: @Sendable (DocumentState) -> Void
    private var rollout: Rollout
    private var progress: Progress = .started
    /// Whether a restart has failed. The lock then stays here until the program is healthy, because
    /// the other instances might not come back either.
    private var holdsOthersBack: Bool = false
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
            progress = .started
            let child = try options.start(rollout.running.variables, supervisor)
            let attending = Task { await attend(child) }
            let status = await child.wait()
            attending.cancel()
            sleep?.cancel()
            let ending = await attending.value
            if supervisor.wasAskedToEnd { return status }
            // A short job has succeeded. But a server that ends after a restart has not.
            let isJob = isFirst && status == 0 && !options.health.isWanted
            if isJob, ending == .byItself || ending == .duringTrial {
                remember(rollout.worked())
                return status
            }
            defer { isFirst = false }
            if ending == .byItself { return status }
            let failure =
                ending == .unhealthy
                ? "was not healthy in time" : "has ended with the status \(status)"
            if ending == .forChange {
                rollout.takeNewest()
            } else if rollout.canFallBack {
                note(
                    "warning: \(options.programName) \(failure), so the values at \(rollout.running.state.zxid) are not used. It starts with its last good values, until the next change"
                )
                rollout.fallBack()
                holdsOthersBack = !isFirst
            } else {
                guard holdsOthersBack else { return status }
                note(
                    "warning: \(options.programName) \(failure), also with its last good values. It starts again, and the other instances wait"
                )
                guard await pause(.seconds(2)), !supervisor.wasAskedToEnd else { return status }
                rollout.takeNewest()
            }
        }
    }

    /// Runs beside one process of the program, and is cancelled at its end.
    private func attend(_ child: Child) async -> Ending {
        let proof = Task { await prove() }
        defer { proof.cancel() }
        if let lock {
            let ending = await endOfTrial()
            if Task.isCancelled { return .duringTrial }
            if let ending {
                proof.cancel()
                return await stop(child, ending)
            }
            await lock.release()
        }
        guard await waitForTurn() else { return .byItself }
        proof.cancel()
        return await stop(child, .forChange)
    }

    /// Returns why a new process must be stopped, or nil once the next instance may restart.
    private func endOfTrial() async -> Ending? {
        let deadline = ContinuousClock.now + options.checkDeadline.value
        var hasWarned = false
        while await pause(.milliseconds(100)), progress != .healthy {
            if progress == .started || hasWarned, rollout.hasBetterValues { return .forChange }
            if .now < deadline || hasWarned { continue }
            if rollout.canFallBack { return .unhealthy }
            note(
                "warning: \(options.programName) is not healthy, and has no other values to try"
                    + (holdsOthersBack ? ". The other instances wait" : ""))
            guard holdsOthersBack else { break }
            hasWarned = true
        }
        return nil
    }

    /// Waits until the program is healthy, and then caches its values.
    private func prove() async {
        guard await options.health.waitUntilHealthy(), !Task.isCancelled else { return }
        progress = .passedOnce
        // The pause between two checks also lets `register` and balancers notice the program.
        guard await pause(options.provingTime), await options.health.waitUntilHealthy(),
            !Task.isCancelled, !supervisor.wasAskedToEnd
        else { return }
        progress = .healthy
        holdsOthersBack = false
        remember(rollout.worked())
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
        if reason == .forChange {
            note("\(options.path.path) has changed: restarting \(options.programName)")
        }
        child.send(SIGTERM)
        if await pause(options.grace.value) { child.send(SIGKILL) }
        return reason
    }
}

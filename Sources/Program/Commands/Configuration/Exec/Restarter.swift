import AviaryKit
import Foundation
import Jute

/// Runs the program of `exec`. It has the clock, the process and the lock, and does what
/// `ProgramLifecycle` decides. Slow work runs in tasks, whose results return as events.
final class Restarter {
    /// Any task can report an event here.
    let inbox: AsyncStream<ProgramLifecycle.Event>.Continuation
    private let events: AsyncStream<ProgramLifecycle.Event>
    private let options: ExecCommand
    private let supervisor: Supervisor
    /// Nil without `--rolling`.
    private let lock: RestartLock?
    /// Nil without `--probation`.
    private let instances: InstanceRegistry?
    private let remember: @Sendable (DocumentState) -> Void
    private var life: ProgramLifecycle
    private var child: ChildProcess?
    private var checking: Task<Void, Never>?
    /// The last request about the lock. Each request waits for the one before.
    private var locking: Task<Void, Never>?
    private var publishing: Task<Void, Never>?
    private var timer: Task<Void, Never>?

    init(
        options: ExecCommand, supervisor: Supervisor, rollout: Rollout, lock: RestartLock?,
        instances: InstanceRegistry?,
        remember: @escaping @Sendable (DocumentState) -> Void
    ) {
        self.options = options
        self.supervisor = supervisor
        self.lock = lock
        self.instances = instances
        self.remember = remember
        life = ProgramLifecycle(options.terms, rollout)
        (events, inbox) = AsyncStream.makeStream()
        inbox.yield(.begin)
    }

    /// Returns the program's exit status.
    func run() async throws(AviaryError) -> Int32 {
        let following = Task { [inbox, instances] in
            await instances?.follow { inbox.yield(.lastedElsewhere($0)) }
        }
        defer { following.cancel() }
        let ending: Result<Int32, AviaryError>
        do { ending = .success(try await handleEvents()) } catch { ending = .failure(error) }
        checking?.cancel()
        timer?.cancel()
        // An entry that stayed in the lock's queue would block the others until its session expires.
        await locking?.stop(within: .seconds(5))
        await publishing?.stop(within: .seconds(3))
        await instances?.withdraw()
        return try ending.get()
    }

    private func handleEvents() async throws(AviaryError) -> Int32 {
        let startedAt = ContinuousClock.now
        for await event in events {
            let now = ContinuousClock.now - startedAt
            if case .processEnded = event { checking?.cancel() }
            let ending = supervisor.wasAskedToEnd ? life.step(.askedToEnd, now: now) : []
            for action in ending + life.step(event, now: now) {
                if let status = try perform(action) { return status }
            }
            timer?.cancel()
            timer = life.nextDeadline.map { deadline in
                Task { [inbox] in if await pause(deadline - now) { inbox.yield(.tick) } }
            }
        }
        throw AviaryError(.other, "interrupted")
    }

    /// Returns the exit status after the last action.
    private func perform(_ action: ProgramLifecycle.Action) throws(AviaryError) -> Int32? {
        switch action {
        case .start(let values):
            let started = try options.start(values.variables, supervisor)
            child = started
            Task { [inbox] in inbox.yield(.processEnded(status: await started.wait())) }
        case .check(let process):
            checking = Task { [inbox, health = options.health] in
                if await health.waitUntilHealthy() { inbox.yield(.checkPassed(process: process)) }
            }
        case .watch(let process, let duration):
            checking = Task { [inbox, health = options.health] in
                if await health.waitUntilUnhealthy(after: 3) != nil {
                    inbox.yield(.checkFailed(process: process))
                }
            }
            Task { [checking] in if await pause(duration) { checking?.cancel() } }
        case .terminate:
            checking?.cancel()
            child?.send(SIGTERM)
        case .kill: child?.send(SIGKILL)
        case .acquireLock:
            locking = Task { [inbox, lock, locking] in
                await locking?.value
                await lock?.acquire()
                if !Task.isCancelled { inbox.yield(.lockAcquired) }
            }
        case .releaseLock:
            locking = Task { [lock, locking] in
                await locking?.value
                await lock?.release()
            }
        case .nameHolder: Task { [lock] in await lock?.reportHolder() }
        case .publish(let mark):
            publishing = Task { [instances, publishing] in
                await publishing?.value
                await instances?.publish(mark)
            }
        case .cache(let state): remember(state)
        case .report(let report):
            printNotice(report.text(program: options.programName, path: "\(options.path.path)"))
        case .exit(let status): return status
        }
        return nil
    }
}

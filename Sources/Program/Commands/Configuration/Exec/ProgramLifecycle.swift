/// Decides when the program of `exec` starts, stops and falls back. `Restarter` reports the events and
/// performs the actions. All times come from one steady clock.
///
/// At most one process runs. With `--rolling`, a healthy program is stopped only under the lock.
///
/// - Source: docs/guides/programs.md, "Rolling restarts".
struct ProgramLifecycle {
    private enum Phase: Equatable {
        /// With `--rolling`, a new process must prove itself before the next restart. It must be healthy at
        /// the deadline, which is nil once it has passed.
        case onTrial(deadline: Duration?)
        case running
        /// `killAt` is nil if no SIGKILL is to come.
        case stopping(StopReason, killAt: Duration?)
        /// Between two starts, after a process has ended with this status.
        case pausing(until: Duration, status: Int32)
        case ended
    }

    private enum StopReason: Equatable {
        case change
        case failure(Failure)
        case askedToEnd
    }

    private enum Lock: Equatable {
        case free
        /// The time is nil once the holder was named.
        case requested(nameHolderAt: Duration?)
        case held
    }

    /// Why the present process was started.
    private enum Origin {
        case firstStart
        case change
        /// It has earlier values, and is in nobody's way.
        case fallback
        /// A restart has failed. The lock stays here until the program is healthy, because the other
        /// instances might not come back either.
        case failedRestart
    }

    private let terms: Terms
    private var rollout: Rollout
    private var phase: Phase = .running
    private var lock: Lock = .free
    private var proof: ProbationState = ProbationState(
        process: 0, startedAt: .zero, probation: .zero)
    private var origin: Origin = .firstStart
    /// Until this time, a program that was serving at the last change may not have passed its check yet.
    private var checkAwaitedUntil: Duration?
    private var mark: InstanceMark = InstanceMark()
    private var actions: [Action] = []

    init(_ terms: Terms, _ rollout: Rollout) {
        self.terms = terms
        self.rollout = rollout
    }

    /// When `Event.tick` is due.
    var nextDeadline: Duration? {
        var times: [Duration?] =
            isProving ? [proof.deadline, rollout.retryAt, checkAwaitedUntil] : []
        if case .requested(let time) = lock { times.append(time) }
        switch phase {
        case .onTrial(let time): if !proof.isHealthy { times.append(time) }
        case .stopping(_, let time): times.append(time)
        case .pausing(let time, _): times.append(time)
        case .running, .ended: break
        }
        return times.compactMap(\.self).min()
    }

    mutating func step(_ event: Event, now: Duration) -> [Action] {
        let earlierMark = mark
        switch event {
        case .begin:
            assert(proof.process == 0, "only the first event begins")
            start(now)
        case .changed(let values):
            if let state = rollout.changed(to: values) { markGood(state) }
            if case .onTrial = phase, proof.stage == .unchecked, lock != .held {
                checkAwaitedUntil = checkAwaitedUntil ?? now + terms.provingTime * 2
            }
        case .lastedElsewhere(let document): rollout.lastedElsewhere = document
        case .checkPassed(let process):
            if process == proof.process, isProving { passCheck(now) }
        case .checkFailed(let process):
            if process == proof.process, isProving, proof.stage == .healthy { failCheck(now) }
        case .lockAcquired: lock = .held
        case .askedToEnd: prepareToExit()
        case .processEnded(let status): processEnded(status, now)
        case .tick: break
        }
        advance(now)
        mark.refused = rollout.refusedZxid
        if mark.refused == nil { mark.reason = nil }
        if terms.probation != nil, mark != earlierMark, phase != .ended {
            actions.append(.publish(mark))
        }
        return exchange(&actions, with: [])
    }

    /// Does what the time, the health and the values now call for.
    private mutating func advance(_ now: Duration) {
        while isProving, let stage = proof.advance(now) {
            if stage == .lasted {
                markGood(rollout.markRunningAsGood())
            } else {
                startHealthCheck(now)
            }
        }
        if isProving, let time = rollout.retryAt, now >= time {
            rollout.retry()
            actions.append(.report(.triesAgain))
        }
        if case .requested(let time?) = lock, now >= time {
            lock = .requested(nameHolderAt: nil)
            actions.append(.nameHolder)
        }
        if let time = checkAwaitedUntil, now >= time { checkAwaitedUntil = nil }
        if case .onTrial(let deadline) = phase { evaluateTrial(deadline: deadline, now) }
        switch phase {
        case .running: restartUnderLock(now)
        case .stopping(let reason, let killAt?) where now >= killAt:
            phase = .stopping(reason, killAt: nil)
            actions.append(.kill)
        case .pausing(let end, _) where now >= end:
            rollout.switchToNewest()
            start(now)
        case .onTrial, .stopping, .pausing, .ended: break
        }
    }

    // MARK: A new process

    private mutating func start(_ now: Duration) {
        let probation = rollout.runsGoodValues ? nil : terms.probation
        proof = ProbationState(
            process: proof.process + 1, startedAt: now, probation: probation ?? .zero)
        phase = terms.isRolling ? .onTrial(deadline: now + terms.checkDeadline) : .running
        actions.append(.start(rollout.running))
        startHealthCheck(now)
    }

    /// Whether a process runs that nobody has told to end.
    private var isProving: Bool {
        switch phase {
        case .onTrial, .running: true
        case .stopping, .pausing, .ended: false
        }
    }

    private mutating func startHealthCheck(_ now: Duration) {
        if terms.hasCheck { actions.append(.check(process: proof.process)) } else { passCheck(now) }
    }

    private mutating func passCheck(_ now: Duration) {
        proof.passCheck(now: now, interval: terms.provingTime)
        guard proof.isHealthy else { return }
        if origin == .failedRestart { origin = .fallback }
        if terms.hasCheck, let end = proof.deadline, end > now {
            actions.append(.watch(process: proof.process, for: end - now))
        }
    }

    private mutating func failCheck(_ now: Duration) {
        if rollout.canFallBack { return stop(for: .failure(.sick), now) }
        proof.failCheck()
        startHealthCheck(now)
    }

    private mutating func markGood(_ state: DocumentState) {
        actions.append(.cache(state))
        mark.lasted = state.zxid
    }

    private mutating func evaluateTrial(deadline: Duration?, _ now: Duration) {
        if proof.isHealthy { return evaluateProbation() }
        if proof.stage == .unchecked || deadline == nil, rollout.hasBetterValues,
            checkAwaitedUntil == nil
        {
            return stop(for: .change, now)
        }
        guard let deadline, now >= deadline else { return }
        if rollout.canFallBack { return stop(for: .failure(.unhealthy), now) }
        actions.append(
            .report(.staysUnhealthy(othersWait: origin == .failedRestart && lock == .held)))
        guard origin == .failedRestart else { return releaseLockIfHeld() }
        phase = .onTrial(deadline: nil)
        evaluateTrial(deadline: nil, now)
    }

    private mutating func evaluateProbation() {
        if proof.stage == .lasted || rollout.isProvenElsewhere { return releaseLockIfHeld() }
        // The lock stays here, because the next instance may not have heard of the undo.
        if rollout.isUndone { phase = .running }
    }

    // MARK: The lock

    private mutating func restartUnderLock(_ now: Duration) {
        // A change may be undone while this instance waits for the lock.
        guard rollout.needsRestart else { return releaseLockIfHeld() }
        // Otherwise a failure of the next values would lead back to those before the running ones.
        if proof.stage == .healthy, !rollout.isUndone { return releaseLockIfHeld() }
        if !terms.isRolling || lock == .held { return stop(for: .change, now) }
        guard lock == .free else { return }
        lock = .requested(nameHolderAt: now + .seconds(60) + terms.maxProbation)
        actions.append(.acquireLock)
    }

    private mutating func releaseLockIfHeld() {
        phase = .running
        guard lock == .held else { return }
        lock = .free
        actions.append(.releaseLock)
    }

    // MARK: The end of a process

    private mutating func stop(for reason: StopReason, _ now: Duration) {
        assert(isProving, "a process is stopped once")
        if reason == .change {
            actions.append(.report(.restarting(changes: rollout.pendingChanges)))
        }
        phase = .stopping(reason, killAt: now + terms.grace)
        actions.append(.terminate)
    }

    /// The program has got the user's signal already.
    private mutating func prepareToExit() {
        switch phase {
        case .onTrial, .running: phase = .stopping(.askedToEnd, killAt: nil)
        case .stopping(_, let killAt): phase = .stopping(.askedToEnd, killAt: killAt)
        case .pausing(_, let status): exit(status)
        case .ended: break
        }
    }

    private mutating func processEnded(_ status: Int32, _ now: Duration) {
        // A short job has succeeded. But a server that ends after a restart has not.
        if isProving, origin == .firstStart, status == 0, !terms.hasCheck {
            actions.append(.cache(rollout.markRunningAsGood()))
            return exit(status)
        }
        switch phase {
        case .stopping(.askedToEnd, _): exit(status)
        case .running where proof.stage == .healthy:
            recover(from: .ended(status), status: status, now)
        case .running:
            if terms.probation == nil, origin == .change, status != 0,
                now - proof.startedAt < .seconds(60)
            {
                actions.append(.report(.failedAfterChange(zxid: rollout.running.state.zxid)))
            }
            exit(status)
        case .onTrial: recover(from: .ended(status), status: status, now)
        case .stopping(.failure(let failure), _): recover(from: failure, status: status, now)
        case .stopping(.change, _):
            if origin != .failedRestart { origin = .change }
            rollout.switchToNewest()
            start(now)
        case .pausing, .ended: preconditionFailure("no process was running")
        }
    }

    private mutating func recover(from failure: Failure, status: Int32, _ now: Duration) {
        if rollout.canFallBack {
            actions.append(.report(.fallsBack(failure, refused: rollout.running.state.zxid)))
            rollout.fallBack(now: now)
            mark.reason = "\(failure)"
            origin = origin == .firstStart ? .fallback : .failedRestart
            start(now)
        } else if origin == .failedRestart {
            actions.append(.report(.startsAgain(failure, othersWait: lock == .held)))
            phase = .pausing(until: now + .seconds(2), status: status)
        } else {
            exit(status)
        }
    }

    private mutating func exit(_ status: Int32) {
        phase = .ended
        actions.append(.exit(status))
    }
}

/// How far one process of the program has proved itself. Being healthy and having lasted are two
/// steps. In a rolling restart, the first process with new values is the canary for the others.
struct ProbationState {
    enum Stage: Equatable {
        case unchecked
        /// The pause between two checks also lets `register` and balancers notice the program.
        case passedOnce(checkAgainAt: Duration)
        case checkingAgain
        /// Its probation is not over.
        case healthy
        case lasted
    }

    /// The number of the process, from 1.
    let process: Int
    let startedAt: Duration
    /// Zero without `--probation`, and for values that have lasted before.
    let probation: Duration
    private(set) var stage: Stage = .unchecked
    /// The start of the probation, once the process is healthy.
    private(set) var servingSince: Duration = .zero

    var isHealthy: Bool { stage == .healthy || stage == .lasted }

    /// When the time alone ends the present stage.
    var deadline: Duration? {
        switch stage {
        case .passedOnce(let time): time
        case .healthy: servingSince + probation
        case .unchecked, .checkingAgain, .lasted: nil
        }
    }

    /// The probation begins with the first of the two checks. The wait for the second one to pass does
    /// not count, because the process may not have served in that time.
    mutating func passCheck(now: Duration, interval: Duration) {
        assert(stage == .unchecked || stage == .checkingAgain, "each check passes once")
        if stage == .unchecked {
            stage = .passedOnce(checkAgainAt: now + interval)
        } else {
            stage = .healthy
            servingSince = now - interval
        }
    }

    mutating func failCheck() {
        assert(stage == .healthy, "only a process on probation is watched")
        stage = .unchecked
    }

    /// Returns the new stage, if the deadline has passed.
    mutating func advance(_ now: Duration) -> Stage? {
        guard let deadline, now >= deadline else { return nil }
        stage = stage == .healthy ? .lasted : .checkingAgain
        return stage
    }
}

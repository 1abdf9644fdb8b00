import JSON

// What `ProgramLifecycle` is told, and what it answers.
extension ProgramLifecycle {
    /// The options of `exec` that affect a decision.
    struct Terms {
        let isRolling: Bool
        let hasCheck: Bool
        /// For how long a program must live, or pass its check, to be healthy.
        let provingTime: Duration
        let checkDeadline: Duration
        /// The time between SIGTERM and SIGKILL.
        let grace: Duration
        /// For how long a program must serve with new values before they are good.
        var probation: Duration?

        /// The time from a start to the latest end of its probation; zero without a probation.
        var maxProbation: Duration {
            probation.map { hasCheck ? checkDeadline + $0 : $0 } ?? .zero
        }
    }

    enum Event: Sendable {
        /// The first event.
        case begin
        case changed(Rollout.Values)
        case checkPassed(process: Int)
        case checkFailed(process: Int)
        /// The newest document with which another instance has lasted.
        case lastedElsewhere(Document?)
        case lockAcquired
        /// The user has sent SIGINT or SIGTERM. This event may be repeated.
        case askedToEnd
        case processEnded(status: Int32)
        case tick
    }

    enum Action {
        /// Answered by `processEnded`.
        case start(Rollout.Values)
        /// Repeat the check until it passes. Answered by `checkPassed`.
        case check(process: Int)
        /// Repeat the check for this time. Answered by `checkFailed` after three failures in a row.
        case watch(process: Int, for: Duration)
        case terminate
        case kill
        /// Answered by `lockAcquired`.
        case acquireLock
        case releaseLock
        case nameHolder
        case publish(InstanceMark)
        case cache(DocumentState)
        case report(Report)
        /// The last action.
        case exit(Int32)
    }

    enum Failure: Equatable, CustomStringConvertible {
        case unhealthy
        case sick
        case ended(Int32)

        var description: String {
            switch self {
            case .unhealthy: "was not healthy in time (--check-deadline)"
            case .sick: "has failed its check during its probation"
            case .ended(let status): "has ended with the status \(status)"
            }
        }
    }

    /// A line for standard error.
    enum Report {
        case restarting(changes: String)
        case fallsBack(Failure, refused: String)
        case triesAgain
        case failedAfterChange(zxid: String)
        case startsAgain(Failure, othersWait: Bool)
        case staysUnhealthy(othersWait: Bool)

        func text(program: String, path: String) -> String {
            switch self {
            case .restarting(let changes):
                "\(path) has changed: restarting \(program)\(changes)"
            case .fallsBack(let failure, let zxid):
                "warning: \(program) \(failure), so the values at \(zxid) are not used. It starts with its last good values"
            case .triesAgain:
                "another instance has lasted with the newest values, so \(program) tries them again"
            case .failedAfterChange(let zxid):
                "warning: \(program) has failed within a minute of the change of \(path) at \(zxid). With --rolling LOCK --probation 60s, it would return to its earlier values"
            case .startsAgain(let failure, let othersWait):
                "warning: \(program) \(failure), also with its last good values. It starts again"
                    + (othersWait ? ", and the other instances wait" : "")
            case .staysUnhealthy(let othersWait):
                "warning: \(program) is not healthy, and has no other values to try"
                    + (othersWait ? ". The other instances wait" : "")
            }
        }
    }
}

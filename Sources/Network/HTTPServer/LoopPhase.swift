/// How far an event loop has come with its stop. A loop passes the phases in this order, and never
/// returns to an earlier one. Times are nanoseconds of the monotonic clock.
enum LoopPhase {
    case running
    /// New connections are refused. Requests are still served.
    case draining(until: UInt64)
    /// New requests are refused. Writes that have begun may still get their answers.
    case stopping(until: UInt64)
    /// The time for these writes is over.
    case overdue

    /// Whether each answer ends its connection.
    var endsConnections: Bool {
        if case .running = self { false } else { true }
    }

    var refusesRequests: Bool {
        switch self {
        case .running, .draining: false
        case .stopping, .overdue: true
        }
    }

    /// When the loop must wake to see whether this phase is over.
    func nextCheckTime(_ now: UInt64) -> UInt64 {
        switch self {
        case .running: .max
        case .draining: now + 10_000_000
        case .stopping(let end): end
        case .overdue: now
        }
    }
}

import SetUp

/// The life of one `aviary serve`: which state follows an event, and what the process must do then.
///
/// The process runs at most one bootstrap or one member at a time. After `stop`, it begins neither.
struct MemberLifecycle: Equatable {
    enum State: Equatable {
        /// Waits until the DNS knows the node's own names.
        case resolving
        /// A declared node finds its place in the ensemble.
        case bootstrapping
        case serving
        /// The member stops. It starts again, unless it was dismissed.
        case restarting
        /// Waits for an operator, and serves no clients. After an exit, a service would only start
        /// again.
        case onStandby
        case stopped
    }

    enum Event: Equatable {
        /// SIGHUP.
        case reload
        case stop
        /// The member asks to be stopped: for a rebuild, because a full disk has space again, or
        /// because the ensemble no longer wants it.
        case restart
        /// A managed node lacks the files or the settings that make it a member.
        case foundNoData(reason: String)
        case resolved
        case bootstrapped
        /// The member has stopped, or was dismissed before it could start.
        case memberEnded(RemovalReason?)
        /// The process has run for a while. Whatever it still waits for may never come.
        case startIsOverdue
    }

    enum Action: Equatable {
        case bootstrap(isRemoved: Bool)
        case startMember
        case reloadMember
        case stopMember
        case standBy(reason: String)
        /// Tell systemd that the start is over, so that `systemctl start` returns.
        case notifySystemd
        /// Stop whatever runs, and return.
        case end
    }

    /// Whether the node has `cluster.declared`, and so sets itself up.
    private let isDeclared: Bool
    private(set) var state: State

    init(isDeclared: Bool, state: State = .resolving) {
        self.isDeclared = isDeclared
        self.state = state
    }

    /// Nil if the event means nothing in this state, as with a late request of an earlier member.
    mutating func step(_ event: Event) -> Action? {
        guard let (next, action) = transition(for: event) else { return nil }
        state = next
        return action
    }

    private func transition(for event: Event) -> (State, Action)? {
        switch (state, event) {
        case (.stopped, _): nil
        case (_, .stop): (.stopped, .end)
        case (_, .startIsOverdue): (state, .notifySystemd)
        case (.resolving, .foundNoData(let reason)): (.onStandby, .standBy(reason: reason))
        case (.resolving, .resolved): initialTransition(after: nil)
        case (.bootstrapping, .bootstrapped): (.serving, .startMember)
        case (.serving, .reload): (.serving, .reloadMember)
        case (.serving, .restart): (.restarting, .stopMember)
        case (.serving, .memberEnded(let removal)), (.restarting, .memberEnded(let removal)):
            initialTransition(after: removal)
        case (.resolving, _), (.bootstrapping, _), (.serving, _), (.restarting, _), (.onStandby, _):
            nil
        }
    }

    private func initialTransition(after removal: RemovalReason?) -> (State, Action) {
        if isDeclared, removal != .copy {
            return (.bootstrapping, .bootstrap(isRemoved: removal != nil))
        }
        guard let removal else { return (.serving, .startMember) }
        return (.onStandby, .standBy(reason: removal.description))
    }
}

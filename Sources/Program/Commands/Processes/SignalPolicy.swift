import Glibc

/// What a `Supervisor` does with each signal.
enum SignalPolicy: Sendable {
    /// `lock` and `elect`.
    case holder
    /// `exec` and `register`.
    case server
    /// `render`, which has no lasting program.
    case renderer(isFollowing: Bool)

    enum Action: Sendable {
        case ignore, reload
        /// Clean up, and end this process.
        case end
        /// Pass the signal to the program alone.
        case notify
        /// Pass the signal to the program and all its processes.
        case forward
        /// Like `forward`, after the action of `Supervisor.beforeStop`.
        case stop
    }

    static let endings: [Int32] = [SIGINT, SIGTERM, SIGQUIT]
    static let notices: [Int32] = [SIGHUP, SIGUSR1, SIGUSR2, SIGWINCH]

    func action(for signal: Int32, hasProgram: Bool) -> Action {
        switch (signal, self) {
        case (SIGHUP, .renderer(isFollowing: true)): .reload
        case (SIGHUP, .server): hasProgram ? .notify : .end
        // A JVM prints its threads after SIGQUIT, and goes on.
        case (SIGHUP, _), (SIGQUIT, _): hasProgram ? .forward : .end
        case (SIGINT, _), (SIGTERM, _): hasProgram ? .stop : .end
        default: hasProgram ? .notify : .ignore
        }
    }
}

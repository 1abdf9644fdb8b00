import AviaryKit
import CProcess
import Foundation
import Synchronization

/// Ends a command that runs another command: passes signals on, and cleans up before the exit.
final class Supervisor: Sendable {
    private struct State {
        var child: ChildProcess?
        var cleanUp: (@Sendable () async -> Void)?
        var prepareStop: (@Sendable () async -> Void)?
        var linger: (@Sendable () async -> Void)?
        /// The exit status, while the process lingers.
        var lingeringStatus: Int32?
        var isEnding = false
        var received: Set<Int32> = []

        var wasAskedToEnd: Bool { !received.isDisjoint(with: [SIGINT, SIGTERM]) }
    }

    private let state = Mutex(State())
    private let signals: Signals
    private let policy: SignalPolicy
    private let reload: @Sendable () -> Void

    init(_ policy: SignalPolicy = .holder, reload: @escaping @Sendable () -> Void = {}) {
        self.policy = policy
        self.reload = reload
        // After `nohup`, SIGHUP must stay ignored, here and in the command.
        signals = Signals(
            SignalPolicy.endings + SignalPolicy.notices.filter { !aviary_is_signal_ignored($0) })
    }

    /// Whether SIGINT or SIGTERM has come. A program may survive SIGQUIT, as Java does.
    var wasAskedToEnd: Bool { state.withLock { $0.wasAskedToEnd } }

    /// Sets the action that gives up whatever this process holds in the ensemble.
    func beforeExit(_ cleanUp: @escaping @Sendable () async -> Void) {
        state.withLock { $0.cleanUp = cleanUp }
    }

    /// Sets an action that runs after the one of `beforeExit`, and that a signal cuts short.
    func linger(_ action: @escaping @Sendable () async -> Void) {
        state.withLock { $0.linger = action }
    }

    /// Sets the action that runs once, before the command gets SIGTERM or SIGINT.
    func beforeStop(_ prepare: @escaping @Sendable () async -> Void) {
        state.withLock { $0.prepareStop = prepare }
    }

    /// Starts the user's command. From now on, signals go to it, and no longer end this process.
    func start(_ command: [String], _ variables: [String: String]) throws(AviaryError)
        -> ChildProcess
    {
        try state.withLock { state throws(AviaryError) in
            guard !state.isEnding, !state.wasAskedToEnd else {
                throw AviaryError(.other, "interrupted")
            }
            let child = try ChildProcess(command, adding: variables)
            state.child = child
            return child
        }
    }

    /// Runs `body`, cleans up, and ends the process with the status that `body` has returned.
    ///
    /// The result is not `Never`, because the optimizer of Swift 6.3 can drop such an asynchronous call.
    func run(_ body: () async throws -> Int32) async {
        let listening = Task {
            while let number = await signals.next() { await handleSignal(number) }
        }
        Task { while await pause(.seconds(1)) { Reaper.collect() } }
        let status: Int32
        var failure: (any Error)?
        do {
            status = try await body()
        } catch {
            status = ((error as? AviaryError)?.exitStatus ?? AviaryError.Kind.other.exitStatus)
            failure = error
        }
        // If a signal is already ending the process, the failure is only its consequence.
        let wasEnding = state.withLock { exchange(&$0.isEnding, with: true) }
        if wasEnding { await listening.value }
        if let failure { printNotice("\(failure)") }
        await end(status)
    }

    private func handleSignal(_ number: Int32) async {
        let (action, child) = state.withLock { state -> (SignalPolicy.Action, ChildProcess?) in
            state.received.insert(number)
            if let status = state.lingeringStatus, SignalPolicy.endings.contains(number) {
                exit(status)
            }
            if state.isEnding { return (.ignore, nil) }
            let action = policy.action(for: number, hasProgram: state.child != nil)
            state.isEnding = action == .end
            return (action, state.child)
        }
        switch action {
        case .ignore: break
        case .reload: reload()
        case .end: await end(128 + number)
        case .notify: child?.signalCommandOnly(number)
        case .forward: child?.forward(number)
        case .stop:
            await state.withLock { $0.prepareStop.take() }?()
            child?.forward(number)
        }
    }

    private func end(_ status: Int32) async {
        await state.withLock { $0.cleanUp }?()
        let linger = state.withLock { state in
            if !state.wasAskedToEnd, state.linger != nil { state.lingeringStatus = status }
            return state.wasAskedToEnd ? nil : state.linger
        }
        await linger?()
        // A shell stops its script after Ctrl-C only if the signal has ended the command.
        // And systemd counts an end by SIGTERM as clean, but not the status 143.
        let raised: [Int32] =
            if case .renderer = policy { [SIGINT, SIGTERM, SIGHUP] } else { [SIGINT] }
        let number = status - 128
        if raised.contains(number), state.withLock({ $0.received.contains(number) }) {
            var all = sigset_t()
            sigfillset(&all)
            signal(number, SIG_DFL)
            pthread_sigmask(SIG_UNBLOCK, &all, nil)
            raise(number)
        }
        exit(status)
    }
}

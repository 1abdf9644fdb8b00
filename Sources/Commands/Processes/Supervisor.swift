import AviaryKit
import CProcess
import Foundation
import Synchronization

/// Ends a command that runs another command: passes signals on, and cleans up before the exit.
final class Supervisor: Sendable {
    private struct State {
        var child: Child?
        var cleanUp: (@Sendable () async -> Void)?
        var isEnding = false
        var hasGotSIGINT = false
        var wasAskedToEnd = false
    }

    private let state = Mutex(State())
    private let signals: Signals

    init() {
        // After `nohup`, SIGHUP must stay ignored, here and in the command.
        let hangup = aviary_is_signal_ignored(SIGHUP) ? [] : [SIGHUP]
        signals = Signals([SIGINT, SIGTERM, SIGQUIT] + hangup)
    }

    /// Whether a signal has come that is not SIGHUP, which many commands survive.
    var wasAskedToEnd: Bool { state.withLock { $0.wasAskedToEnd } }

    /// Sets the action that gives up whatever this process holds in the ensemble.
    func beforeExit(_ cleanUp: @escaping @Sendable () async -> Void) {
        state.withLock { $0.cleanUp = cleanUp }
    }

    /// Starts the user's command. From now on, signals go to it, and no longer end this process.
    func start(_ command: [String], _ variables: [String: String]) throws(AviaryError) -> Child {
        try state.withLock { state throws(AviaryError) in
            guard !state.isEnding, !state.wasAskedToEnd else {
                throw AviaryError(.other, "interrupted")
            }
            let child = try Child(command, adding: variables)
            state.child = child
            return child
        }
    }

    /// Runs `body`, cleans up, and ends the process with the status that `body` has returned.
    ///
    /// The result is not `Never`, because the optimizer of Swift 6.3 can drop such an asynchronous call.
    func run(_ body: () async throws -> Int32) async {
        let listening = Task { while let number = await signals.next() { await take(number) } }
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
        if let failure { note("\(failure)") }
        await end(status)
    }

    private func take(_ number: Int32) async {
        let mustEnd = state.withLock { state in
            if number == SIGINT { state.hasGotSIGINT = true }
            if number != SIGHUP { state.wasAskedToEnd = true }
            if state.isEnding { return false }
            state.child?.forward(number)
            state.isEnding = state.child == nil
            return state.isEnding
        }
        if mustEnd { await end(128 + number) }
    }

    private func end(_ status: Int32) async {
        await state.withLock { $0.cleanUp }?()
        // A shell stops its script after Ctrl-C only if the signal has ended the command.
        if status == 128 + SIGINT, state.withLock({ $0.hasGotSIGINT }) {
            var all = sigset_t()
            sigfillset(&all)
            signal(SIGINT, SIG_DFL)
            pthread_sigmask(SIG_UNBLOCK, &all, nil)
            raise(SIGINT)
        }
        exit(status)
    }
}

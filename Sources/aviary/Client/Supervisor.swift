import Foundation
import Synchronization

/// Ends a command that runs another command: passes signals on, and cleans up before the exit.
final class Supervisor: Sendable {
    private struct State {
        var child: Child?
        var cleanUp: (@Sendable () async -> Void)?
        var isEnding = false
    }

    private let state = Mutex(State())
    private let signals = Signals(SIGINT, SIGTERM, SIGHUP, SIGQUIT)

    /// Sets the action that gives up whatever this process holds in the ensemble.
    func beforeExit(_ cleanUp: @escaping @Sendable () async -> Void) {
        state.withLock { $0.cleanUp = cleanUp }
    }

    /// Starts the user's command. From now on, signals go to it, and no longer end this process.
    func start(_ command: [String], _ variables: [String: String]) throws(ClientFailure) -> Child {
        try state.withLock { state throws(ClientFailure) in
            guard !state.isEnding else { throw ClientFailure(.other, "interrupted") }
            let child = try Child(command, adding: variables, isBound: true)
            state.child = child
            return child
        }
    }

    /// Runs `body`, cleans up, and ends the process with the status that `body` has returned.
    func run(_ body: () async throws -> Int32) async -> Never {
        Task { while let number = await signals.next() { await take(number) } }
        let status: Int32
        var failure: (any Error)?
        do {
            status = try await body()
        } catch {
            status = ((error as? ClientFailure)?.status ?? .other).rawValue
            failure = error
        }
        // A signal may already be ending the process. The failure is then only its consequence.
        while state.withLock({ exchange(&$0.isEnding, with: true) }) {
            _ = await pause(.seconds(1))
        }
        if let failure { note("\(failure)") }
        await end(status)
    }

    private func take(_ number: Int32) async {
        let (child, wasEnding) = state.withLock { state in
            (state.child, exchange(&state.isEnding, with: state.isEnding || state.child == nil))
        }
        guard let child else {
            if !wasEnding { await end(128 + number) }
            return
        }
        // The terminal has sent its signals to the command too.
        let isFromTerminal =
            (number == SIGINT || number == SIGQUIT) && tcgetpgrp(STDIN_FILENO) == getpgrp()
        if !wasEnding, !(isFromTerminal && child.sharesTerminal) { child.send(number) }
    }

    private func end(_ status: Int32) async -> Never {
        await state.withLock { $0.cleanUp }?()
        exit(status)
    }
}

import AviaryKit
import Foundation
import PeerTransport
import Synchronization

extension LocalEnsemble {
    /// Runs all members until `stop` returns, or until all members have ended.
    ///
    /// If a member ends before the ensemble is ready for clients, the other members are stopped. If
    /// a member ends later, the user sees a message, and the other members continue.
    ///
    /// - Parameters:
    ///   - executable: The path of `aviary`.
    ///   - timeout: If a member takes longer than this to stop, it is killed.
    ///   - quietStart: If the start takes longer than this, the user sees the members' logs.
    ///   - stop: Returns when the ensemble must stop. Cancelled if all members have already ended.
    ///   - show: Gets each complete line for the user. Called on any thread.
    /// - Returns: Whether all members started, ran until the stop, and then ended without an error.
    /// - Throws: `LocalEnsembleError` if a member cannot be started. The others are stopped first.
    func run(
        executable: String, timeout: Duration = .seconds(10), quietStart: Duration = .seconds(10),
        until stop: @escaping @Sendable () async -> Void,
        show: @escaping @Sendable (String) -> Void
    ) async throws -> Bool {
        let processes = ProcessIDs()
        let screen = LogPrinter(show: show)
        return try await withThrowingTaskGroup(of: Event.self) { group in
            for member in members {
                group.addTask {
                    let process = MemberProcess(
                        executable: executable,
                        arguments: member.arguments + ["--until-end-of-input"], timeout: timeout,
                        onStart: { pid in processes.byMember.withLock { $0[member.id] = pid } })
                    let ending = try await process.run { line in
                        screen.update { $0.add(line, of: member.id) }
                    }
                    return .ended(member, ending)
                }
            }
            group.addTask {
                await stop()
                return .stopRequested
            }
            group.addTask { await waitUntilReady() ? .ready : .stopRequested }
            group.addTask { await pause(quietStart) ? .startIsSlow : .stopRequested }
            return try await supervise(&group, processes, executable: executable, screen: screen)
        }
    }

    /// Handles the events of the members until all members have ended.
    private func supervise(
        _ group: inout ThrowingTaskGroup<Event, any Error>, _ processes: ProcessIDs,
        executable: String, screen: LogPrinter
    ) async throws -> Bool {
        func show(_ line: String) { screen.update { $0.release() + [line] } }
        var running = members.count
        var (isReady, isStopping, isClean) = (false, false, true)
        for try await event in group {
            var mustStop = false
            switch event {
            case .ready:
                isReady = true
                let greeting = welcomeText(pids: processes.byMember.withLock { $0 })
                if !isStopping { screen.update { $0.greet(greeting) } }
            case .startIsSlow:
                screen.update { $0.release() }
            case .stopRequested:
                if !isStopping { show("Stopping.") }
                mustStop = true
            case .ended(let member, let ending):
                running -= 1
                if !ending.isClean || !isStopping {
                    isClean = false
                    show("[\(member.id)] \(ending)")
                }
                mustStop = !isReady || running == 0
                if !mustStop, !isStopping {
                    let command = member.command(
                        executable, in: FileManager.default.currentDirectoryPath)
                    show("Start it again, in another terminal:\n\n  \(command)\n")
                }
            }
            if mustStop, !isStopping {
                isStopping = true
                group.cancelAll()
            }
        }
        return isClean
    }

    /// Waits until every member reports that it is in the quorum and synchronized.
    ///
    /// - Returns: True when all members are ready; false if the task is cancelled first.
    private func waitUntilReady() async -> Bool {
        for member in members {
            while await PeerRequest("/readyz").send(to: member.url).map(\.status) != .success(200) {
                guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { return false }
            }
        }
        return true
    }
}

private enum Event: Sendable {
    case ready
    case startIsSlow
    case stopRequested
    case ended(LocalEnsemble.Member, MemberExit)
}

/// Shows lines in the order in which `StartLog` has returned them.
private final class LogPrinter: Sendable {
    private let log: Mutex<StartLog> = Mutex(StartLog())
    private let show: @Sendable (String) -> Void

    init(show: @escaping @Sendable (String) -> Void) { self.show = show }

    func update(_ change: (inout StartLog) -> [String]) {
        log.withLock { change(&$0).forEach(show) }
    }
}

private final class ProcessIDs: Sendable {
    let byMember: Mutex<[Int: Int32]> = Mutex([:])
}

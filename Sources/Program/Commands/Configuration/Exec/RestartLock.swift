import AviaryKit
import Foundation
import JSON
import Jute

/// The lock of `exec --rolling`. It only orders restarts, so its loss has no consequence.
actor RestartLock {
    private let candidacy: Candidacy
    private let supervisor: Supervisor
    private var held: AviaryLock?

    init(client: EnsembleClient, path: WrittenPath, supervisor: Supervisor) {
        let request = Request(.POST, "/v1/locks", path.path).with { json in
            json.member("value", "\(machineName()), process \(getpid())")
        }
        candidacy = Candidacy(client: client, path: path.text, request: request, wait: nil)
        self.supervisor = supervisor
    }

    /// Waits through outages and refusals, until it has the lock or the task is cancelled.
    func acquire() async {
        var reported = ""
        repeat {
            do {
                held = try await waitForLock()
                return
            } catch {
                if !Task.isCancelled, exchange(&reported, with: "\(error)") != reported {
                    printNotice("the restart must wait: \(error)")
                }
            }
        } while await pause(.seconds(2))
    }

    private nonisolated func waitForLock() async throws(AviaryError) -> AviaryLock {
        try await candidacy.win(sessionTimeout: .seconds(20), outlastsOutages: true) { session in
            supervisor.beforeExit { await session.close() }
        }
    }

    func reportHolder() async {
        guard let holder = await candidacy.client.holder(ofLock: candidacy.path), held == nil else {
            return
        }
        printNotice("the restart still waits for \(candidacy.path), which is held by \(holder)")
    }

    func release() async { await held.take()?.session.close() }
}

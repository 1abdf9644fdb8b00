import Foundation
import JSON
import Jute
import NIOHTTP1

/// Gets a lock or wins an election, and runs a command for as long as it is the holder.
struct Contender: Sendable {
    private let client: EnsembleClient
    private let path: ZnodePath
    /// Asks for the lock. If the same session repeats it, there is still only one entry.
    private let request: Request
    /// Nil waits for ever.
    private let wait: Duration?

    init(_ client: EnsembleClient, _ path: ZnodePath, _ request: Request, wait: Duration?) {
        self.client = client
        self.path = path
        self.request = request.repeatable()
        self.wait = wait
    }

    /// Ends the process, with the status of the command.
    func run(_ options: SupervisionOptions, _ connection: ConnectionOptions) async -> Never {
        let supervisor = Supervisor()
        let deadline = wait.map { ContinuousClock.now + $0 }
        await supervisor.run {
            var hadSession = false
            while true {
                // A contender that waits for ever also waits for the end of a later outage.
                let session = try await ClientSession(
                    client, timeout: options.sessionTimeout.value,
                    isPatient: deadline == nil && hadSession)
                hadSession = true
                supervisor.beforeExit { await session.close() }
                let renewal = Task { await session.keepAlive() }
                defer { renewal.cancel() }
                guard let entry = try await acquire(session, until: deadline) else { continue }
                var variables = connection.childVariables
                variables["AVIARY_FENCE"] = Request.escaped(path.bytes) + ";" + entry[cell: "token"]
                variables["AVIARY_LOCK_ZXID"] = entry[cell: "zxid"]
                let child = try supervisor.start(options.command, variables)
                return try await supervise(child, entry, session, renewal)
            }
        }
    }

    /// - Returns: The entry that holds the lock. Nil if the session has expired in the queue.
    private func acquire(
        _ session: ClientSession, until deadline: ContinuousClock.Instant?
    ) async throws(ClientFailure) -> JSONValue? {
        var (wait, hasWaited) = (Duration.zero, false)
        do throws(ClientFailure) {
            while true {
                let request = session.own(self.request.waiting(wait))
                let answer =
                    deadline == nil
                    ? try await client.persist(request) : try await client.send(request)
                if !hasWaited, let warning = try answer.json()["warning"]?.string {
                    note("warning: \(warning)")
                }
                if answer.status == 201 {
                    // This process may have been paused since the node has answered.
                    while session.remaining < session.timeout / 2 { try await session.renew() }
                    return try answer.json()
                }
                guard nextWait(until: deadline) > .zero else {
                    throw ClientFailure(.lockBusy, "\(path): another client holds the lock")
                }
                if !exchange(&hasWaited, with: true), isatty(STDERR_FILENO) == 1 {
                    note("waiting for \(path)")
                }
                await waitForTurn(try answer.json(), until: deadline)
                wait = nextWait(until: deadline)
            }
        } catch  where error.code == "session-expired" {
            return nil
        }
    }

    private func nextWait(until deadline: ContinuousClock.Instant?) -> Duration {
        max(.zero, min(deadline.map { $0 - .now } ?? .seconds(10), .seconds(10)))
    }

    /// Reads an entry until it is first. Asking for the lock again would be a write.
    private func waitForTurn(_ entry: JSONValue, until deadline: ContinuousClock.Instant?) async {
        let read = Request(.GET, "/v1/locks", path.appending(Array(entry[cell: "token"].utf8)))
            .with(header: "Aviary-Min-Zxid", entry[cell: "zxid"])
        do throws(ClientFailure) {
            while case let wait = nextWait(until: deadline), wait > .zero {
                if try await client.send(read.waiting(wait)).json()["position"] == nil { return }
            }
        } catch {
            // The entry is gone, no node answers, or the node is too old for this read. The next
            // request for the lock deals with each of these.
        }
    }

    /// Waits until the command has ended. Stops it if the lock is lost, or may be lost soon.
    private func supervise(
        _ child: Child, _ entry: JSONValue, _ session: ClientSession,
        _ renewal: Task<ClientFailure, Never>
    ) async throws(ClientFailure) -> Int32 {
        let (losses, lost) = AsyncStream.makeStream(of: String.self)
        // The time between SIGTERM and SIGKILL.
        let grace = session.timeout / 6
        // SIGKILL comes at least this long before the session can expire.
        let margin = Duration.milliseconds(100)
        let znode = path.appending(Array(entry[cell: "token"].utf8))
        let observers = [
            Task { _ = lost.yield("its session cannot be renewed: \(await renewal.value)") },
            Task {
                // The read can be refused for a while, for example by a proxy.
                while await !client.isDeleted(znode, after: entry[cell: "zxid"]) {
                    guard await pause(.seconds(1)) else { return }
                }
                lost.yield("its entry was deleted or has expired")
            },
            Task {
                let step = Duration.milliseconds(100)
                while session.remaining > grace + margin + step {
                    guard await pause(step) else { return }
                }
                lost.yield("no leader has renewed its session in time")
            },
        ]
        let stopping = Task { () -> String? in
            guard let reason = await losses.first(where: { _ in true }) else { return nil }
            child.send(SIGTERM)
            // The task is cancelled when the command and all its processes have ended.
            var delay = min(grace, max(.zero, session.remaining - margin))
            while await pause(delay) {
                child.send(SIGKILL)
                delay = .milliseconds(50)
            }
            return reason
        }
        let status = await child.wait()
        lost.finish()
        for observer in observers { observer.cancel() }
        stopping.cancel()
        guard let reason = await stopping.value else { return status }
        throw ClientFailure(.lockLost, "\(path) was lost, so the command was stopped: \(reason)")
    }
}

extension EnsembleClient {
    /// Waits until a znode is deleted that has existed at this zxid. Returns false if the task is
    /// cancelled first, or if the znode cannot be read.
    func isDeleted(_ znode: ZnodePath, after zxid: String?) async -> Bool {
        let request = Request(.GET, "/v1/znodes", znode, ["until": "deleted"])
            .with(header: "Aviary-Min-Zxid", zxid).waiting()
        while !Task.isCancelled {
            do {
                _ = try await persist(request, isQuiet: true)
            } catch {
                return error.code == "no-node"
            }
        }
        return false
    }
}

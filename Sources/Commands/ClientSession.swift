import JSON
import Jute
import NIOHTTP1
import Synchronization

/// A session of a client command.
final class ClientSession: Sendable {
    /// The timeout that the node has granted.
    let timeout: Duration
    private let id: String
    private let token: String
    private let client: EnsembleClient
    /// When the last renewal that the leader has confirmed was sent. The session exists for at
    /// least `timeout` after this time.
    private let renewedAt: Mutex<ContinuousClock.Instant>

    /// Opens a session. If the request is repeated, the unused sessions expire by themselves.
    /// With `isPatient`, waits for the end of an outage.
    init(_ client: EnsembleClient, timeout: Duration, isPatient: Bool = false)
        async throws(ClientFailure)
    {
        let request = Request(.POST, "/v1/sessions").repeatable().with { json in
            json.member("timeout", "\(timeout.milliseconds)ms")
        }
        renewedAt = Mutex(.now)
        let opened = try await (isPatient ? client.persist(request) : client.send(request)).json()
        self.client = client
        self.timeout = .milliseconds(opened["timeoutMs"]?.integer ?? 0)
        if self.timeout < timeout {
            note(
                "the ensemble has shortened the session timeout to \(self.timeout.components.seconds) s"
            )
        }
        (id, token) = (opened[cell: "id"], opened[cell: "token"])
    }

    /// Makes a request a part of this session.
    func own(_ request: Request) -> Request { request.with(header: "Aviary-Session", token) }

    /// The time until the session could expire.
    var remaining: Duration { timeout - (.now - renewedAt.withLock { $0 }) }

    /// Renews the session once.
    ///
    /// - Throws: `lockLost` if the session has ended, and `unavailable` if no node could renew it.
    func renew() async throws(ClientFailure) {
        var request = own(Request(.POST, "/v1/sessions/\(id)/keepalive")).repeatable()
        request.patience = timeout / 8
        let sentAt = ContinuousClock.now
        _ = try await client.send(request, within: timeout / 3)
        renewedAt.withLock { $0 = max($0, sentAt) }
    }

    /// Renews the session until it has ended, or the task is cancelled.
    ///
    /// - Returns: Why the session cannot be renewed.
    func keepAlive() async -> ClientFailure {
        var delay = timeout / 6
        while await pause(delay) {
            do {
                try await renew()
                delay = timeout / 6
            } catch {
                guard error.status == .unavailable else { return error }
                delay = .zero
            }
        }
        return ClientFailure(.other, "cancelled")
    }

    /// Ends the session, and so deletes its ephemerals and releases its locks.
    func close() async {
        var request = own(Request(.DELETE, "/v1/sessions/\(id)")).repeatable()
        request.patience = .seconds(1)
        do {
            _ = try await client.send(request, within: .seconds(3))
        } catch  where error.code != "session-expired" {
            note(
                "the session could not be closed; it expires after \(timeout.components.seconds) s")
        } catch {}
    }
}

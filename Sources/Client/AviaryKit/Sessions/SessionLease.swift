import Synchronization

/// A session as the ensemble knows it. It renews itself until it is closed.
final class SessionLease: Sendable {
    private struct Opened: Decodable {
        let id: String
        let token: String
        let timeoutMs: Int
    }

    private struct State {
        /// When the last renewal that the leader has confirmed was sent.
        var renewedAt: ContinuousClock.Instant
        var plan: RenewalPlan
        var renewal: Task<Void, Never>?
        var ending: AviaryError?
        /// Goes on closing the session during an outage.
        var lateClosing: Task<Void, Never>?
    }

    /// A new leader gives each session its whole timeout again, so no outage is sure to end one.
    private static let maxLateClosing: Duration = .seconds(3_600)

    let id: String
    /// The timeout that the node has granted.
    let timeout: Duration
    let requestedTimeout: Duration
    private let token: String
    private let client: EnsembleClient
    private let state: Mutex<State>

    /// Opens a session. If the request is repeated, the unused sessions expire by themselves.
    /// With `outlastsOutages`, waits for the end of an outage.
    init(
        _ client: EnsembleClient, timeout: Duration, outlastsOutages: Bool = false,
        deadline: ContinuousClock.Instant? = nil
    )
        async throws(AviaryError)
    {
        let request = try Request(.POST, "/v1/sessions").repeatable().with(encoded: [
            "timeout": timeout.text
        ]).ending(at: deadline)
        let sentAt = ContinuousClock.now
        let answer: Answer
        let opened: Opened
        do {
            answer =
                try await
                (outlastsOutages ? client.sendUntilAnswered(request) : client.send(request))
            opened = try answer.decoded()
        } catch var error {
            // A session whose token has not arrived can own nothing.
            error.outcome = .notApplied
            throw error
        }
        self.client = client
        id = opened.id
        token = opened.token
        self.timeout = .milliseconds(opened.timeoutMs)
        requestedTimeout = timeout
        // In this order, the plan notices a list that changes in between.
        let known = client.knownNodes
        let plan = RenewalPlan(
            client.spreadEndpoints, of: known, openedAt: answer.endpoint, timeout: self.timeout)
        state = Mutex(State(renewedAt: sentAt, plan: plan))
        if self.timeout < timeout {
            client.report(
                "the ensemble has shortened the session timeout to \(self.timeout.components.seconds) s"
            )
        }
        state.withLock { $0.renewal = Task { await self.keepAlive() } }
    }

    /// Makes a request a part of this session.
    func own(_ request: AviaryRequest) -> AviaryRequest {
        request.with(header: "Aviary-Session", token)
    }

    /// The time until the session could expire.
    var remaining: Duration { timeout - age }

    private var age: Duration { .now - state.withLock { $0.renewedAt } }

    private var renewalRequest: Request {
        own(Request(.POST, "/v1/sessions/\(id)/keepalive")).repeatable()
    }

    /// Why the session is no longer renewed.
    var ending: AviaryError? { state.withLock { $0.ending } }

    var isClosed: Bool { state.withLock { $0.renewal == nil } }

    /// Lets the session expire, unless it is closed first.
    func stopRenewing() { state.withLock { $0.renewal }?.cancel() }

    /// Renews the session once.
    ///
    /// - Throws: `lockLost` if the session has ended, and `unavailable` if no node could renew it.
    func renew(until deadline: ContinuousClock.Instant? = nil) async throws(AviaryError) {
        var request = renewalRequest
        request.patience = timeout / 8
        request.backoff.maxPause = min(request.backoff.maxPause, timeout / 12)
        let sentAt = ContinuousClock.now
        _ = try await client.send(request.ending(at: deadline), within: timeout / 3)
        state.withLock { $0.renewedAt = max($0.renewedAt, sentAt) }
    }

    private func keepAlive() async {
        await withDiscardingTaskGroup { attempts in
            while ending == nil, !Task.isCancelled {
                let age = age
                guard age >= timeout / 6 else {
                    _ = await pause(timeout / 6 - age)
                    continue
                }
                let known = client.knownNodes
                let attempt = state.withLock { state in
                    state.plan.follow(known)
                    return state.plan.next(age: age)
                }
                let silence = Task { await pause(attempt.headStart) }
                attempts.addTask {
                    await self.attemptRenewal(attempt)
                    silence.cancel()
                }
                if await !silence.value, self.age >= timeout / 6 {
                    _ = await pause(state.withLock { $0.plan.pauseAfterFailure() })
                }
            }
            attempts.cancelAll()
        }
    }

    private func attemptRenewal(_ attempt: RenewalPlan.Attempt) async {
        var request = renewalRequest
        request.patience = attempt.attemptTimeout
        let sentAt = ContinuousClock.now
        do {
            _ = try await client.only(attempt.node).send(request, within: .zero)
            state.withLock { state in
                state.renewedAt = max(state.renewedAt, sentAt)
                state.plan.confirmed(by: attempt.node)
            }
        } catch {
            let age = age
            state.withLock { state in
                let isFinal = state.plan.isFinal(
                    error, from: attempt.node, age: age, hasTokenFile: client.hasTokenFile)
                if isFinal { state.ending = state.ending ?? error }
            }
        }
    }

    /// Ends the session, and so deletes its ephemerals and releases its locks. If no node confirms that
    /// within the limit, it goes on in the background. The work under the locks must have stopped.
    func close(within limit: Duration = EnsembleClient.allowance) async {
        let renewal = state.withLock { state in
            state.ending = state.ending ?? .sessionClosed
            return state.renewal.take()
        }
        guard let renewal else { return }
        renewal.cancel()
        // A cancelled task can send nothing.
        guard let error = await Task(operation: { await self.delete(within: limit) }).value else {
            return
        }
        client.report(
            "the session could not be closed; it expires after \(timeout.components.seconds) s")
        guard error.kind == .unavailable else { return }
        state.withLock {
            $0.lateClosing = Task { _ = await self.delete(within: Self.maxLateClosing) }
        }
    }

    /// Waits for a `close` that goes on in the background, and ends it after the limit.
    func finishClosing(within limit: Duration) async {
        guard let closing = state.withLock({ $0.lateClosing }) else { return }
        let timer = Task { if await pause(limit) { closing.cancel() } }
        await closing.value
        timer.cancel()
    }

    /// Nil if the session has ended.
    private func delete(within limit: Duration) async -> AviaryError? {
        var request = own(Request(.DELETE, "/v1/sessions/\(id)")).repeatable()
        (request.patience, request.backoff.maxPause) = (.seconds(1), .seconds(1))
        do {
            _ = try await client.send(request.ending(at: .now + limit), within: limit)
            return nil
        } catch {
            return error.knownCode == .sessionExpired ? nil : error
        }
    }
}

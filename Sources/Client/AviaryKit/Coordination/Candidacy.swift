/// The way through the queue of a lock or an election.
package struct Candidacy: Sendable {
    struct Entry: Decodable {
        let token: String
        let zxid: String
        let position: Int?
        let warning: String?
    }

    /// For how long the first request waits for its turn. A node asks a quorum before it grants the
    /// lock after a wait, so a short turn needs no further request.
    private static let firstWait: Duration = .seconds(1)

    package let client: EnsembleClient
    package let path: String
    /// Asks for the lock. If the same session repeats it, there is still only one entry.
    private let request: Request
    /// Nil waits for ever.
    private let deadline: ContinuousClock.Instant?
    /// The end of all requests. It outlasts one frozen node, and leaves a moment to leave the queue.
    private let cutoff: ContinuousClock.Instant?

    package init(client: EnsembleClient, path: String, request: Request, wait: Duration?) {
        self.client = client
        self.path = path
        self.request = request.repeatable()
        deadline = wait.map { .now + $0 }
        // A contender that does not queue makes an ordinary call.
        cutoff = wait.map { .now + ($0 > .zero ? $0 : client.timeout) + .milliseconds(2_500) }
    }

    /// Waits for the lock. The caller releases it, or closes its session. Unless `outlastsOutages`, an
    /// outage at the start ends the call after the client's timeout.
    package func win(
        sessionTimeout: Duration, outlastsOutages: Bool = false,
        onSession: (AviarySession) -> Void = { _ in },
        onQueue: () -> Void = {}
    ) async throws(AviaryError) -> AviaryLock {
        var outlastsOutages = outlastsOutages
        while true {
            let idle = client.idleSessions.take(timeout: sessionTimeout)
            let lease =
                if let idle { idle } else {
                    try await openSession(sessionTimeout, outlastsOutages: outlastsOutages)
                }
            let session = AviarySession(lease)
            outlastsOutages = true
            onSession(session)
            do {
                return AviaryLock(
                    client: client, path: path, entry: try await acquire(session, onQueue),
                    session: session)
            } catch {
                // Only an expiry is a reason to queue again, and not a `close` by the caller.
                let hasExpired = error.knownCode == .sessionExpired && !lease.isClosed
                // An idle session may date from before a change of the credentials.
                let mayRetry = hasExpired || idle != nil && [.denied, .usage].contains(error.kind)
                let left = cutoff.map { max(.zero, $0 - .now) } ?? EnsembleClient.allowance
                await lease.close(
                    within: min(left + .milliseconds(500), EnsembleClient.allowance))
                if !mayRetry { throw error }
            }
        }
    }

    /// The wait after a restore is one for the lock, which an old client may still hold.
    private func openSession(_ timeout: Duration, outlastsOutages: Bool) async throws(AviaryError)
        -> SessionLease
    {
        while true {
            do {
                return try await SessionLease(
                    client, timeout: timeout, outlastsOutages: outlastsOutages, deadline: cutoff)
            } catch  where error.knownCode == .justRestored && deadline.map({ .now < $0 }) != false
            {
                guard await pause(.milliseconds(250)) else { throw .cancelled }
            }
        }
    }

    private func acquire(_ session: AviarySession, _ onQueue: () -> Void) async throws(AviaryError)
        -> Entry
    {
        var hasWaited = false
        var hasLostCopy = false
        // After a frozen node, there must be time for the next one.
        var firstWait = nextWait > Self.firstWait * 2 ? Self.firstWait : nil
        while true {
            var request = session.lease.own(request.waiting(hasWaited ? nextWait : .zero))
            request.firstWait = firstWait.take()
            let answer: Answer
            do {
                answer = try await client.sendUntilAnswered(request.ending(at: cutoff))
            } catch  where hasWaited && error.kind == .unavailable && !Task.isCancelled {
                throw busy
            } catch  where request.firstWait != nil && error.knownCode == .noNode {
                // The entry was deleted during the wait, perhaps after a lost copy.
                session.forbidReuse()
                hasLostCopy = true
                continue
            }
            // The lost copy could create an entry after the release.
            if answer.followsLostCopy {
                session.forbidReuse()
                hasLostCopy = true
            }
            let entry: Entry = try answer.decoded()
            if !hasWaited, let warning = entry.warning { client.report("warning: \(warning)") }
            if answer.status == 201 {
                try await renewSessionIfStale(session)
                return entry
            }
            guard nextWait > .zero else { throw busy }
            if !exchange(&hasWaited, with: true) { onQueue() }
            // A node may still withdraw the entry for a lost copy. Only a write rules that out.
            if await waitForTurn(entry), !hasLostCopy {
                try await renewSessionIfStale(session)
                return entry
            }
        }
    }

    /// This process may have been paused since the node has granted the lock.
    private func renewSessionIfStale(_ session: AviarySession) async throws(AviaryError) {
        while session.remaining < session.timeout / 2 {
            do { try await session.lease.renew(until: cutoff) } catch {
                guard error.kind == .unavailable, nextWait > .zero, !Task.isCancelled else {
                    throw error
                }
            }
        }
    }

    private var busy: AviaryError {
        AviaryError(.lockBusy, code: .held, "\(path): another client holds the lock")
    }

    private var nextWait: Duration {
        max(.zero, min(deadline.map { $0 - .now } ?? .seconds(10), .seconds(10)))
    }

    /// Reads an entry until it is the first, and returns whether that has happened. Asking for the lock
    /// again would be a write.
    private func waitForTurn(_ entry: Entry) async -> Bool {
        do throws(AviaryError) {
            // A local read proves nothing: a lagging node may call a deleted entry the first.
            let read = try Request(
                .GET, "locks", at: path + "/" + entry.token, ["consistency": "linearizable"]
            )
            .with(header: "Aviary-Min-Zxid", entry.zxid)
            .ending(at: deadline.map { $0 + .milliseconds(500) })
            while case let wait = nextWait, wait > .zero {
                if try await client.send(read.waiting(wait)).decoded(as: Entry.self).position == nil
                {
                    return true
                }
            }
        } catch {
            // The entry is gone, or no node with a leader answers. The next request for the lock deals
            // with both.
        }
        return false
    }
}

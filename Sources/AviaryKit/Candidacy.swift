/// The way through the queue of a lock or an election.
package struct Candidacy: Sendable {
    struct Entry: Decodable {
        let token: String
        let zxid: String
        let position: Int?
        let warning: String?
    }

    private let client: EnsembleClient
    package let path: String
    /// Asks for the lock. If the same session repeats it, there is still only one entry.
    private let request: Request
    /// Nil waits for ever.
    private let deadline: ContinuousClock.Instant?

    package init(_ client: EnsembleClient, _ path: String, _ request: Request, wait: Duration?) {
        (self.client, self.path, self.request) = (client, path, request.repeatable())
        deadline = wait.map { .now + $0 }
    }

    /// Waits for the lock. The caller releases it by closing its session.
    package func win(
        sessionTimeout: Duration, onSession: (AviarySession) -> Void = { _ in },
        onQueue: () -> Void = {}
    ) async throws(AviaryError) -> AviaryLock {
        var isPatient = false
        while true {
            let session = try await AviarySession(
                client, timeout: sessionTimeout, isPatient: isPatient)
            // A contender that waits for ever also waits for the end of a later outage.
            isPatient = deadline == nil
            onSession(session)
            do {
                return AviaryLock(client, path, try await acquire(session, onQueue), session)
            } catch {
                // Only an expiry is a reason to queue again, and not a `close` by the caller.
                let mayRetry = error.code == "session-expired" && !session.isClosed
                await session.close()
                if !mayRetry { throw error }
            }
        }
    }

    private func acquire(_ session: AviarySession, _ onQueue: () -> Void) async throws(AviaryError)
        -> Entry
    {
        var hasWaited = false
        while true {
            let request = session.own(request.waiting(hasWaited ? nextWait : .zero))
            let answer =
                deadline == nil ? try await client.persist(request) : try await client.send(request)
            let entry: Entry = try answer.decoded()
            if !hasWaited, let warning = entry.warning { client.report("warning: \(warning)") }
            if answer.status == 201 {
                // This process may have been paused since the node has answered.
                while session.remaining < session.timeout / 2 { try await session.renew() }
                return entry
            }
            guard nextWait > .zero else {
                throw AviaryError(.lockBusy, code: "held", "\(path): another client holds the lock")
            }
            if !exchange(&hasWaited, with: true) { onQueue() }
            await waitForTurn(entry)
        }
    }

    private var nextWait: Duration {
        max(.zero, min(deadline.map { $0 - .now } ?? .seconds(10), .seconds(10)))
    }

    /// Reads an entry until it is first. Asking for the lock again would be a write.
    private func waitForTurn(_ entry: Entry) async {
        do throws(AviaryError) {
            let read = try Request(.GET, "locks", at: path + "/" + entry.token).with(
                header: "Aviary-Min-Zxid", entry.zxid)
            while case let wait = nextWait, wait > .zero {
                if try await client.send(read.waiting(wait)).decoded(as: Entry.self).position == nil
                {
                    return
                }
            }
        } catch {
            // The entry is gone, no node answers, or the node is too old for this read. The next
            // request for the lock deals with each of these.
        }
    }
}

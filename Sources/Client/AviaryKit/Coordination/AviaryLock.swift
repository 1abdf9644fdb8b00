import Synchronization

/// A lock that is held, or the leadership in an election.
public final class AviaryLock: Sendable {
    /// Lets a write succeed only while the lock is held.
    public let fence: String
    /// Is higher for each new holder.
    public let zxid: String
    public let session: AviarySession
    private let client: EnsembleClient
    private let znode: String
    private let reason: Mutex<String?> = Mutex(nil)

    init(
        client: EnsembleClient, path: String, entry: Candidacy.Entry, session: AviarySession
    ) {
        self.client = client
        self.session = session
        zxid = entry.zxid
        znode = (path == "/" ? "" : path) + "/" + entry.token
        fence = Request.escaped(path.utf8) + ";" + entry.token
    }

    /// True only if no other client can have got the lock by an expiry.
    public var isHeld: Bool { loss == nil }

    /// The lock counts as lost at least this long before its session can expire.
    public var grace: Duration { session.timeout / 6 }

    var loss: String? {
        let isLate = session.remaining <= grace + .milliseconds(200)
        let found =
            session.ending.map { "its session cannot be renewed: \($0)" }
            ?? (isLate ? "no leader has renewed its session in time" : nil)
        return reason.withLock { reason in
            reason = reason ?? found
            return reason
        }
    }

    /// Waits until the lock is lost, and returns why. Nil if the task is cancelled first.
    package func waitForLoss() async -> String? {
        let watcher = Task {
            // The read can be refused for a while, for example by a proxy.
            while await !client.isDeleted(znode, after: zxid) {
                guard await pause(.seconds(1)) else { return }
            }
            reason.withLock { $0 = $0 ?? "its entry was deleted or has expired" }
        }
        defer {
            // A release ends the read by itself. Cancelling it first would close its connection.
            Task {
                _ = await pause(EnsembleClient.allowance)
                watcher.cancel()
            }
        }
        while isHeld {
            guard await pause(.milliseconds(100)) else { return nil }
        }
        session.stopRenewing()
        return loss
    }

    /// Releases the lock. Keeps the session for the next contender if it certainly owns nothing.
    func release() async {
        guard isHeld, session.detachForReuse() else { return await session.close() }
        let end = ContinuousClock.now + EnsembleClient.allowance
        // A cancelled task can send nothing.
        let isDeleted = await Task { await self.deleteEntry() }.value
        if isDeleted, client.idleSessions.add(session.lease) { return }
        await session.lease.close(within: max(end - .now, .seconds(1)))
    }

    private func deleteEntry() async -> Bool {
        do throws(AviaryError) {
            var request = try Request(.DELETE, "locks", at: znode).repeatable()
            (request.patience, request.hasOneAttempt) = (.seconds(1), true)
            _ = try await client.send(session.lease.own(request))
            return true
        } catch {
            // Closing the session deletes the entry too.
            return false
        }
    }
}

extension EnsembleClient {
    /// Waits until a znode is deleted that has existed at this zxid. Returns false if the task is
    /// cancelled first, or if the znode cannot be read.
    func isDeleted(_ znode: String, after zxid: String?) async -> Bool {
        do throws(AviaryError) {
            let request = try Request(
                .GET, "znodes", at: znode, ["until": "deleted", "consistency": "local"]
            ).with(
                header: "Aviary-Min-Zxid", zxid
            ).waiting()
            while !Task.isCancelled { _ = try await sendUntilAnswered(request, isQuiet: true) }
            return false
        } catch {
            return error.knownCode == .noNode
        }
    }
}

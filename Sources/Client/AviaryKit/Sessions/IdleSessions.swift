import Synchronization

/// The sessions of released locks. Each owns nothing, and waits briefly for the next contender.
final class IdleSessions: Sendable {
    private static let capacity: Int = 8
    private static let lifetime: Duration = .seconds(5)

    /// The newest comes last.
    private let idle: Mutex<[(lease: SessionLease, expiry: Task<Void, Never>)]> = Mutex([])

    /// False if the pool is full.
    func add(_ lease: SessionLease) -> Bool {
        idle.withLock { idle in
            guard idle.count < Self.capacity else { return false }
            let expiry = Task {
                guard await pause(Self.lifetime) else { return }
                await self.remove { $0 === lease }?.close()
            }
            idle.append((lease, expiry))
            return true
        }
    }

    func take(timeout: Duration) -> SessionLease? {
        remove {
            $0.requestedTimeout == timeout && $0.ending == nil && $0.remaining > $0.timeout / 2
        }
    }

    private func remove(where fits: (SessionLease) -> Bool) -> SessionLease? {
        let found = idle.withLock { idle in
            idle.lastIndex { fits($0.lease) }.map { idle.remove(at: $0) }
        }
        found?.expiry.cancel()
        return found?.lease
    }
}

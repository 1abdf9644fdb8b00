import Basics
package import Jute
import Synchronization

/// Accepts each request of another member only once, and only for a short time.
package final class ReplayGuard: Sendable {
    /// How many milliseconds the time of a request may differ from this node's time.
    private static let tolerance: Int64 = 30_000

    /// The times of the requests, by nonce, and the size at which old entries are removed.
    private let state = Mutex<(times: [UInt128: Int64], maxEntries: Int)>(([:], 1_024))

    private let startedAt: ContinuousClock.Instant

    /// - Parameter startedAt: Earlier requests are refused, because an earlier process may have
    ///   accepted them.
    package init(startedAt: ContinuousClock.Instant = .now) { self.startedAt = startedAt }

    /// Whether the request is recent, and was not accepted before.
    package func accept(_ proof: PeerProof, now: Int64) -> Bool {
        let age = min(ReplayGuard.tolerance, (ContinuousClock.now - startedAt).milliseconds)
        let recent = now - age...now + ReplayGuard.tolerance
        guard recent.contains(proof.time) else { return false }
        return state.withLock { state in
            if state.times.count >= state.maxEntries {
                state.times = state.times.filter { $0.value >= recent.lowerBound }
                state.maxEntries = max(1_024, 2 * state.times.count)
            }
            return state.times.updateValue(proof.time, forKey: proof.nonce) == nil
        }
    }
}

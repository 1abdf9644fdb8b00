package import Jute
import Synchronization

/// Keeps the digests of the tree at some zxids. All members choose the same zxids, so that they can
/// compare their digests while writes continue.
///
/// - Source: docs/internals/recovery.md, "Digests".
package final class DigestLog: Sendable {
    private struct State {
        var digests: [(zxid: Zxid, digest: UInt64)] = []
        var exactAfter: Zxid
    }

    private let state: Mutex<State>

    private static let stride: UInt32 = 128
    /// How many digests are kept. Two members can be compared only if both still have a digest of
    /// the same zxid.
    private static let depth = 64

    /// - Parameter exactAfter: Digests up to this zxid are not compared, because the state came
    ///   from a fuzzy snapshot.
    init(exactAfter: Zxid) {
        state = Mutex(State(exactAfter: exactAfter))
    }

    static func keepsDigest(at zxid: Zxid) -> Bool { zxid.counter.isMultiple(of: stride) }

    func add(_ zxid: Zxid, _ digest: UInt64) {
        state.withLock { state in
            state.digests.append((zxid, digest))
            if state.digests.count > DigestLog.depth { state.digests.removeFirst() }
        }
    }

    /// Removes all digests, because another state has replaced the served state.
    func removeAll() {
        // The new state is exact: a leader's state is served only when it is complete.
        state.withLock { $0 = State(exactAfter: .zero) }
    }

    package var recent: [(zxid: Zxid, digest: UInt64)] { state.withLock { $0.digests } }

    package func digests(with present: (zxid: Zxid, digest: UInt64)) -> [Zxid: UInt64] {
        state.withLock { state in
            let exact = (state.digests + [present]).filter { $0.zxid > state.exactAfter }
            return Dictionary(exact.map { ($0.zxid, $0.digest) }) { _, new in new }
        }
    }
}

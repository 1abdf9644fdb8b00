package import Jute

/// Creates session ids in ZooKeeper's form: the server's id, 40 bits of a clock, and a counter.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "Sessions".
package struct SessionIDGenerator: Sendable {
    private var next: Int64

    /// Begins a sequence of ids.
    ///
    /// - Parameters:
    ///   - serverID: Only the lowest 8 bits are used. They must not be 255, because the ids would
    ///     look like TTLs.
    ///   - clockMs: The time at the start. Only the lowest 40 bits are used.
    package init(serverID: PeerID, clockMs: Int64) {
        next = serverID << 56 | (clockMs & 0xFF_FFFF_FFFF) << 16
    }

    /// The next unused id.
    ///
    /// - Parameters:
    ///   - isSigned: See `SessionID.isSigned`.
    ///   - isTaken: Whether a session with this id exists. This can happen if the clock was set
    ///     back.
    /// - Returns: An id that has not been returned before.
    package mutating func next(isSigned: Bool = true, isTaken: (SessionID) -> Bool) -> SessionID {
        while true {
            let session = SessionID(rawValue: isSigned ? next | signedBit : next & ~signedBit)
            next &+= 1
            if session != .none, !isTaken(session) { return session }
        }
    }
}

/// The highest bit of the clock. ZooKeeper's clock is the uptime of its machine, so it would set
/// this bit only after 17 years.
private let signedBit: Int64 = 1 << 55

extension SessionID {
    /// Whether a client needs this session's `signature` to use it. True for sessions that were
    /// opened over HTTP, and for the nodes' own sessions. Sessions of ZooKeeper's clients have
    /// ZooKeeper's password instead, which anybody can compute from the id.
    package var isSigned: Bool { rawValue & signedBit != 0 }

    /// 16 bytes that only members can compute: the first half of an HMAC-SHA256. `key` is the
    /// ensemble's secret.
    package func signature(key: [UInt8]) -> [UInt8] {
        Array(Digest.hmac(of: Array("aviary session \(self)".utf8), key: key).bytes.prefix(16))
    }
}

/// A transaction id: the leader's epoch in the upper 32 bits, a counter in the lower 32.
///
/// Zxids are compared as signed 64-bit numbers, as in ZooKeeper. So `.untrusted` is below every
/// real zxid. Comparing is only meaningful for two zxids of the same history.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "Zxids".
@usableFromInline
package struct Zxid: Hashable, Sendable, RawRepresentable {
    @usableFromInline package var rawValue: Int64

    @inlinable
    package init(rawValue: Int64) {
        self.rawValue = rawValue
    }

    @inlinable
    package init(epoch: Epoch, counter: UInt32) {
        rawValue = epoch << 32 | Int64(counter)
    }

    /// The zxid before the first transaction.
    package static let zero = Zxid(rawValue: 0)

    /// The zxid that a server sends if it must not lead, because its data may be incomplete
    /// (docs/internals/zab.md, "Integrity").
    package static let untrusted = Zxid(rawValue: -1)

    /// The zxid with which a learner asks a ZooKeeper leader for its whole state
    /// (docs/internals/zookeeper/quorum-protocol.md, "Discovery").
    package static let belowUntrusted = Zxid(rawValue: -2)

    /// The epoch of `.untrusted` is -1, as in ZooKeeper.
    @inlinable
    package var epoch: Epoch { rawValue >> 32 }

    @inlinable
    package var counter: UInt32 { UInt32(truncatingIfNeeded: rawValue) }

    /// Whether the counter is 0. No transaction has such a zxid. It stands for the beginning of its
    /// epoch.
    @inlinable
    package var beginsEpoch: Bool { counter == 0 }

    /// The zxid that follows in the same epoch.
    ///
    /// Zxids may come from clients, other servers and files, so `next` and `previous` never
    /// overflow: the largest zxid is its own `next`, and the smallest zxid is its own `previous`.
    @inlinable
    package var next: Zxid { Zxid(rawValue: min(rawValue, .max - 1) + 1) }

    /// The zxid directly below this one.
    @inlinable
    package var previous: Zxid { Zxid(rawValue: max(rawValue, .min + 1) - 1) }

    /// Whether a transaction with this zxid can directly follow the transaction `previous`. It must
    /// have the next counter of the same epoch, or counter 1 of a later epoch.
    @inlinable
    package func directlyFollows(_ previous: Zxid) -> Bool {
        (self > previous && self == previous.next) || (counter == 1 && epoch > previous.epoch)
    }
}

extension Zxid: Comparable {
    @inlinable
    package static func < (left: Zxid, right: Zxid) -> Bool { left.rawValue < right.rawValue }

    // Other targets would call the standard versions of these operators, and not inline them.
    @inlinable
    package static func == (left: Zxid, right: Zxid) -> Bool { left.rawValue == right.rawValue }
    @inlinable
    package static func <= (left: Zxid, right: Zxid) -> Bool { left.rawValue <= right.rawValue }
    @inlinable
    package static func > (left: Zxid, right: Zxid) -> Bool { left.rawValue > right.rawValue }
    @inlinable
    package static func >= (left: Zxid, right: Zxid) -> Bool { left.rawValue >= right.rawValue }
}

extension Zxid: CustomStringConvertible {
    /// 16 lower-case hex digits, as in the HTTP interface. Sorted as text, they are in the order of
    /// the zxids.
    @usableFromInline package var description: String { hexadecimal(UInt64(bitPattern: rawValue)) }

    /// The suffix of log and snapshot file names: lower-case hex without leading zeros.
    package var fileSuffix: String { String(UInt64(bitPattern: rawValue), radix: 16) }
}

/// The number of a leader's epoch. In a message, -1 means that the sender does not count for a
/// quorum.
@usableFromInline
package typealias Epoch = Int64

/// A server id (`myid`). A leader assigns negative ids to observers that are not configured.
package typealias PeerID = Int64

/// A session id. Its highest byte is the id of the server that created the session. The other bytes
/// are a clock and a counter.
@usableFromInline
package struct SessionID: Hashable, Sendable, RawRepresentable, Comparable {
    @usableFromInline package var rawValue: Int64

    @inlinable
    package init(rawValue: Int64) {
        self.rawValue = rawValue
    }

    /// No session: the owner of a znode that is not ephemeral.
    package static let none = SessionID(rawValue: 0)

    @inlinable
    package static func < (left: SessionID, right: SessionID) -> Bool {
        left.rawValue < right.rawValue
    }
}

extension SessionID: CustomStringConvertible {
    @usableFromInline package var description: String { hexadecimal(UInt64(bitPattern: rawValue)) }
}

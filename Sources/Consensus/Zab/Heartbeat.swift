import Jute

/// A packet that an Aviary leader and each of its Aviary learners send each other several times
/// within `Timing.silenceLimit`. It gets no answer. Only the time of a failover depends on
/// heartbeats, not the safety of the protocol.
///
/// - Source: docs/internals/zab.md, "Heartbeats".
struct Heartbeat: Equatable {
    /// For how long the sender may be silent from now on: its `silenceLimit`, or more if it expects
    /// a delay. Only learners read the fields of a heartbeat.
    var limit: Milliseconds
    /// For how long the sender has received nothing on this connection.
    var silence: Milliseconds
    /// The low bits of the sender's clock, if `limit` is raised only because a transfer may fill the
    /// network. The sender itself then expects no pause, and `QueueDelay` shows how full it is.
    var transferClock: Int32?

    /// The time between two heartbeats.
    static func interval(for limit: Milliseconds) -> Milliseconds { max(1, limit / 5) }

    var packet: QuorumPacket {
        var data = JuteWriter(reserving: 12)
        data.write(int: Int32(clamping: limit))
        data.write(int: Int32(clamping: silence))
        if let transferClock { data.write(int: transferClock) }
        return QuorumPacket(.heartbeat, zxid: .zero, data: data.bytes)
    }
}

extension Heartbeat {
    init(_ packet: QuorumPacket) throws(JuteError) {
        var reader = JuteReader(packet.data ?? [])
        limit = Milliseconds(try reader.readInt())
        silence = Milliseconds(try reader.readInt())
        if reader.remaining > 0 { transferClock = try reader.readInt() }
        guard limit > 0 else { throw .badLength(Int32(limit)) }
    }
}

/// Tells when this server's next heartbeat is due, and notices if this server itself was paused.
/// While it is paused, it hears nothing, so this time must not count as the silence of others.
struct HeartbeatClock: Sendable {
    let interval: Milliseconds
    private(set) var nextHeartbeat: Milliseconds
    /// The length of all pauses before the last heartbeat.
    private var paused: Milliseconds = 0

    init(limit: Milliseconds, now: Milliseconds) {
        interval = Heartbeat.interval(for: limit)
        nextHeartbeat = now
    }

    /// Returns whether a heartbeat is due. The caller must then send it.
    mutating func takeDueHeartbeat(_ now: Milliseconds) -> Bool {
        guard now >= nextHeartbeat else { return false }
        paused += pauseDuration(now)
        nextHeartbeat = now + interval
        return true
    }

    /// The time of a clock that stops while this server is paused. Silence is measured with it.
    func timeExcludingPauses(_ now: Milliseconds) -> Milliseconds {
        now - paused - pauseDuration(now)
    }

    /// A heartbeat that is a little late shows no pause.
    private func pauseDuration(_ now: Milliseconds) -> Milliseconds {
        max(0, now - nextHeartbeat - interval / 2)
    }
}

/// The longest recent gap between two messages from each leader. After long gaps, a learner waits
/// longer before it gives up that leader. So a slow network or a busy machine does not cause one
/// election after another. The next leader may be faulty too, and gets no extra time from them.
struct HeartbeatGaps: Sendable {
    private struct Gap {
        var length: Milliseconds = 0
        var seenAt: Milliseconds = 0

        /// After each such time, a gap counts half as much.
        private static let halfLife: Milliseconds = 10_000

        func decayed(_ now: Milliseconds) -> Milliseconds {
            length >> max(0, (now - seenAt) / Self.halfLife)
        }
    }

    private var leader: PeerID?
    private var longest: Gap = Gap()
    private var ofEarlierLeaders: [PeerID: Gap] = [:]
    private var notedAt: Milliseconds = 0

    mutating func note(gap: Milliseconds, _ now: Milliseconds) {
        if gap > longest.decayed(now) { longest = Gap(length: gap, seenAt: now) }
        notedAt = now
    }

    /// Called when there is a leader again, which may be this server. The time without one does not make
    /// a gap older. On a slow network, it would otherwise be forgotten before the next attempt.
    /// With `inherits`, the last leader's gaps count for the next one, because their cause remains.
    mutating func resume(with next: PeerID, inherits: Bool, _ now: Milliseconds) {
        if let leader { ofEarlierLeaders[inherits ? next : leader] = longest }
        ofEarlierLeaders = ofEarlierLeaders.filter { $1.decayed(notedAt) > 0 }.mapValues {
            Gap(length: $0.length, seenAt: $0.seenAt + now - notedAt)
        }
        longest = ofEarlierLeaders.removeValue(forKey: next) ?? Gap()
        (leader, notedAt) = (next, now)
    }

    /// For how long the present leader may be silent.
    func timeout(atLeast limit: Milliseconds, _ now: Milliseconds) -> Milliseconds {
        max(limit, 2 * longest.decayed(now))
    }
}

package import Jute

/// How another member has failed, as far as this node knows.
package enum PeerFailure: String, CaseIterable, Sendable {
    /// The member's connections are closed, and no process listens at its address. So its process
    /// has ended.
    case gone
    /// This node receives nothing from the member, and no other member is known to receive anything
    /// from it. The member's process hangs, or the network between the member and all others is
    /// broken.
    case silent
    /// This node receives nothing from the member, but another member does. So the network between
    /// the member and this node is broken.
    case cut
    /// Between the member and this node, messages arrive in one direction only.
    case oneWay = "one-way"

    /// Text for the log.
    package var explanation: String {
        switch self {
        case .gone: "its process has ended"
        case .silent: "it does not respond"
        case .cut: "this node cannot hear it, but others can"
        case .oneWay: "messages arrive in one direction only"
        }
    }
}

/// What is known about another member at one moment.
package struct PeerEvidence: Sendable {
    /// When this node last received anything from the member.
    package var heardAt: ContinuousClock.Instant?
    /// Whether no process listens at the member's HTTP address.
    package var isRefused: Bool
    /// Whether the member has an HTTP address. ZooKeeper servers have none.
    var hasAddress: Bool
    /// Whether this node has an open election connection to the member.
    package var isConnected: Bool
    /// When this node last gave up the member as its leader, because heartbeats were lost.
    var givenUpAt: ContinuousClock.Instant?
    /// When another member last received anything from the member.
    package var heardByOthersAt: ContinuousClock.Instant?
    /// When the member last received anything from this node, as other members report.
    package var heardUsAt: ContinuousClock.Instant?
    /// Whether the member reports that it receives nothing from this node.
    package var isDeaf: Bool

    package init(
        heardAt: ContinuousClock.Instant? = nil, isRefused: Bool = false, hasAddress: Bool = false,
        isConnected: Bool = false, givenUpAt: ContinuousClock.Instant? = nil,
        heardByOthersAt: ContinuousClock.Instant? = nil, heardUsAt: ContinuousClock.Instant? = nil,
        isDeaf: Bool = false
    ) {
        self.heardAt = heardAt
        self.isRefused = isRefused
        self.hasAddress = hasAddress
        self.isConnected = isConnected
        self.givenUpAt = givenUpAt
        self.heardByOthersAt = heardByOthersAt
        self.heardUsAt = heardUsAt
        self.isDeaf = isDeaf
    }
}

package struct PeerHealth: Equatable, Sendable {
    package var isUp = false
    /// Nil if no failure is known. A member that is up can have the failure `oneWay`: it receives
    /// nothing from this node.
    package var failure: PeerFailure?
    package var heardAt: ContinuousClock.Instant?
}

/// Finds out which members have failed, and how. It has no clock and no sockets.
///
/// The protocol does not use the results. They are for operators and their programs.
package struct FailureDetector: Sendable {
    private struct Memory {
        /// Since this time, the server is a member. Earlier silence does not count.
        let knownSince: ContinuousClock.Instant
        var health = PeerHealth()
        /// The time when the member began to report that it receives nothing from this node.
        var deafSince: ContinuousClock.Instant?
        var disconnectedSince: ContinuousClock.Instant?
        var failedAt: ContinuousClock.Instant?
        var counts: [PeerFailure: Int] = [:]
    }

    /// A change of a member's health, which is reported once.
    package struct HealthChange: Equatable, Sendable {
        package var peer: PeerID
        /// Nil if the member works again.
        package var failure: PeerFailure?
        /// The time since the last message that arrived before the failure.
        package var after: Duration
    }

    /// `syncLimit` ticks. Every failure is detected within this time.
    let timeout: Duration
    private var lastLook: ContinuousClock.Instant
    /// Silence before this time does not count: this node itself was paused then, or had not
    /// started yet.
    private var listeningSince: ContinuousClock.Instant
    /// The same for `silence`, which also leaves out short pauses.
    private var awakeSince: ContinuousClock.Instant
    private var memories: [PeerID: Memory] = [:]

    package init(timeout: Duration, now: ContinuousClock.Instant) {
        self.timeout = timeout
        lastLook = now
        listeningSince = now
        awakeSince = now
    }

    package func health(of peer: PeerID) -> PeerHealth { memories[peer]?.health ?? PeerHealth() }

    /// For how long this node has listened to a member in vain. Its own pauses do not count.
    package func silence(of peer: PeerID) -> Duration {
        guard let memory = memories[peer] else { return .zero }
        return lastLook - max(memory.health.heardAt ?? memory.knownSince, awakeSince)
    }

    /// How often each kind of failure has begun.
    package func failureCounts(of peer: PeerID) -> [PeerFailure: Int] {
        memories[peer]?.counts ?? [:]
    }

    /// Whether a member has been silent for so long that the members should be polled more often.
    package var suspectsFailure: Bool {
        memories.values.contains { memory in
            memory.health.isUp
                && lastLook - (memory.health.heardAt ?? memory.knownSince) > timeout / 2
        }
    }

    /// Updates the health of the members. Must be called several times within `timeout`.
    ///
    /// - Parameters:
    ///   - evidence: What is known about each of the other members.
    ///   - now: The time. Never decreases.
    /// - Returns: What has changed.
    package mutating func updateHealth(
        at evidence: [PeerID: PeerEvidence], now: ContinuousClock.Instant
    ) -> [HealthChange] {
        // If this node itself was paused, the silence of the other members is counted from now on.
        if now - lastLook > timeout / 2 { listeningSince = now }
        if now - lastLook > min(timeout / 2, .seconds(1)) { awakeSince = now }
        let knownSince = lastLook
        lastLook = now
        memories = memories.filter { evidence[$0.key] != nil }
        var changes: [HealthChange] = []
        for (peer, found) in evidence.sorted(by: { $0.key < $1.key }) {
            var memory = memories[peer] ?? Memory(knownSince: knownSince)
            let before = memory.health
            memory.health = assessHealth(found, memory: &memory, now: now)
            memory.health.heardAt = found.heardAt
            let failure = memory.health.failure
            if failure != before.failure {
                if let failure {
                    memory.counts[failure, default: 0] += 1
                    if before.failure == nil {
                        memory.failedAt = found.heardAt ?? memory.knownSince
                    }
                }
                let since = memory.failedAt ?? now
                changes.append(HealthChange(peer: peer, failure: failure, after: now - since))
                if failure == nil { memory.failedAt = nil }
            }
            memories[peer] = memory
        }
        return changes
    }

    /// Whether the member's process has ended. A lost connection alone does not prove this, because
    /// a new connection may replace it.
    private func isGone(
        _ found: PeerEvidence, memory: Memory, now: ContinuousClock.Instant
    ) -> Bool {
        guard let disconnectedSince = memory.disconnectedSince else { return false }
        if found.hasAddress { return found.isRefused }
        return now - disconnectedSince >= timeout / 4
    }

    private func assessHealth(
        _ found: PeerEvidence, memory: inout Memory, now: ContinuousClock.Instant
    ) -> PeerHealth {
        memory.deafSince = found.isDeaf ? memory.deafSince ?? now : nil
        memory.disconnectedSince =
            found.isConnected ? nil : memory.disconnectedSince ?? now
        let silence = now - max(found.heardAt ?? memory.knownSince, listeningSince)
        if isGone(found, memory: memory, now: now), found.heardAt != nil || silence >= timeout {
            return PeerHealth(failure: .gone)
        }
        // Members are polled four times within `timeout`. After three missing answers, a member
        // counts as failed. A leader fails much earlier, when its heartbeats stop.
        let heard = found.heardAt ?? memory.knownSince
        if silence >= timeout * 3 / 4 || found.givenUpAt.map({ $0 >= heard }) == true {
            // The silent member still runs if another member has heard it much more recently than
            // this node has. A small difference shows nothing, because the members poll at
            // different moments.
            func isLater(_ time: ContinuousClock.Instant?) -> Bool {
                time.map { $0 - heard > timeout / 3 } ?? false
            }
            if isLater(found.heardUsAt) { return PeerHealth(failure: .oneWay) }
            return PeerHealth(failure: isLater(found.heardByOthersAt) ? .cut : .silent)
        }
        guard found.heardAt != nil else {
            return PeerHealth(failure: memory.health.failure)
        }
        if let deafSince = memory.deafSince, now - deafSince >= timeout / 2 {
            return PeerHealth(isUp: true, failure: .oneWay)
        }
        return PeerHealth(isUp: true)
    }
}

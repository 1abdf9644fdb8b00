package import Jute
package import Zab

/// Decides when a member gives up a state that is wrong. It has no clock and no sockets, so a node
/// and the simulation use the same code.
///
/// - Source: docs/internals/recovery.md, "Digests".
package struct StateRepairPolicy: Sendable {
    /// What another member has published.
    package struct Report: Sendable {
        let digests: [Zxid: UInt64]
        let isSynchronized: Bool

        package init(digests: [Zxid: UInt64], isSynchronized: Bool) {
            self.digests = digests
            self.isSynchronized = isSynchronized
        }
    }

    package enum Action: Equatable, Sendable {
        /// Replace the state with the leader's state. A leader gives up its role first.
        case takeLeadersState(reason: String)
        /// Restart with the state on the disk. This state is right, because a state that is damaged
        /// in memory is never saved.
        case restart(reason: String)
    }

    /// The result of the last comparison.
    package private(set) var verdict = DigestVerdict.same
    /// Whether the state in memory was found damaged, and no repair has started yet.
    package var isMemoryDamaged = false

    private let id: PeerID
    private var pausesUntil = Milliseconds.min

    /// The shortest time between two repairs. Without it, a repair that does not help would be
    /// repeated all the time.
    private static let pause: Milliseconds = 60_000

    package init(id: PeerID) { self.id = id }

    /// Compares the digests of a synchronized member with those of the other members.
    ///
    /// - Parameters:
    ///   - own: This member's digests, by zxid.
    ///   - others: The reports of the members that this member can reach.
    ///   - quorum: The quorum of the members.
    ///   - now: The time.
    /// - Returns: The repair that must begin now; nil if there is none.
    @export(interface)
    package mutating func compare(
        _ own: [Zxid: UInt64], with others: [PeerID: Report], quorum: QuorumVerifier,
        now: Milliseconds
    ) -> Action? {
        verdict = DigestVerdict(
            own: own, others: others.mapValues(\.digests), id: id, quorum: quorum)
        guard now >= pausesUntil else { return nil }
        // This member must not give up its state if the other members alone are not a quorum. There
        // would be no leader, and a wrong state is better than no leader.
        let isDispensable = quorum.isQuorum(Set(others.filter(\.value.isSynchronized).keys))
        let action: Action
        if case .outvoted(let zxid, _) = verdict, isDispensable {
            action = .takeLeadersState(reason: "a quorum has a different state at \(zxid)")
        } else if isMemoryDamaged {
            let reason = "the state in memory is damaged"
            action = isDispensable ? .takeLeadersState(reason: reason) : .restart(reason: reason)
        } else {
            return nil
        }
        pausesUntil = now + StateRepairPolicy.pause
        isMemoryDamaged = false
        return action
    }
}
